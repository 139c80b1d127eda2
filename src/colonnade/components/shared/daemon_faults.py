"""What can be done to any daemon that systemd runs: killed, frozen, stopped, short of memory."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.model.fault import Fault


@dataclass(frozen=True, slots=True)
class Daemon:
    """One unit on one server."""

    component: str
    unit: str
    server: str
    suffix: str = ""
    """Of its faults' names, where the component has another daemon whose faults have none: `-sentinel`."""

    @property
    def runs(self) -> str:
        return f"systemctl is-active --quiet {self.unit} || {{ echo {self.unit} does not run; false; }}"

    @property
    def start(self) -> str:
        """Does not wait: a member of a cluster is started once enough of the others are. A unit with an unmet condition
        stays as it was."""
        return f"systemctl reset-failed {self.unit} 2>/dev/null; systemctl start --no-block {self.unit}"

    def unless_gone(self, command: str) -> str:
        """In whatever state a reload or a restart has brought the unit meanwhile; one that is gone is no failure."""
        return f"case $(systemctl show -P ActiveState {self.unit}) in inactive|failed) ;; *) {command} ;; esac"

    @property
    def resume(self) -> str:
        return self.unless_gone(signal("CONT", "all", self.unit))


def daemon_faults(daemon: Daemon) -> tuple[Fault, ...]:
    """Of a daemon whose main process serves."""
    return killed(daemon), frozen(daemon), stopped(daemon)


def killed(daemon: Daemon) -> Fault:
    text = f"SIGKILL to the main process of {daemon.unit}"
    return _fault(daemon, "kill", text, signal("KILL", "main", daemon.unit), daemon.start, safe=True)


def workers_killed(daemon: Daemon) -> Fault:
    """For a daemon whose main process only watches over those that serve."""
    main = f"main=$(systemctl show -P MainPID {daemon.unit})"
    inject = f"{main}; kill -KILL $(cat /proc/$main/task/$main/children)"
    return _fault(daemon, "kill", f"SIGKILL to the workers of {daemon.unit}", inject, daemon.start, safe=True)


def frozen(daemon: Daemon, *, safe: bool = True) -> Fault:
    text = f"SIGSTOP to every process of {daemon.unit}"
    return _fault(daemon, "freeze", text, signal("STOP", "all", daemon.unit), daemon.resume, safe)


def stopped(daemon: Daemon) -> Fault:
    text = f"{daemon.unit} is stopped, as by hand"
    return _fault(daemon, "stop", text, f"systemctl stop --no-block {daemon.unit}", daemon.start, safe=True)


def starved(daemon: Daemon) -> Fault:
    """MemoryHigh slows a daemon down and takes its cache; unlike MemoryMax it kills nothing."""
    used = f"$(systemctl show -P MemoryCurrent {daemon.unit})"
    limit = f"systemctl set-property --runtime {daemon.unit} MemoryHigh="
    is_measured = f"[ {used} -gt 0 ] 2>/dev/null || {{ echo 'systemd has no memory controller here'; false; }}"
    return Fault(
        daemon.component,
        f"squeeze-memory{daemon.suffix}",
        daemon.server,
        f"{daemon.unit} may keep a quarter of the memory that it has now",
        inject=f"{limit}$(({used} / 4))",
        undo=f"{limit}infinity",
        needs=is_measured,
    )


def slowed(daemon: Daemon) -> Fault:
    """As on a server whose processor others take: it runs for 50 ms between pauses of 0.2 to 0.8 s.

    Of different lengths: a check that comes every second would meet the same moment of even ones.
    """
    runner = f"colonnade-drill-slow-{daemon.component}"
    stop, resume = signal("STOP", "all", daemon.unit), signal("CONT", "all", daemon.unit)
    # systemd makes one $ of two.
    pulses = f"while :; do {stop}; sleep 0.$$((RANDOM % 600 + 200)); {resume}; sleep 0.05; done"
    inject = f"systemd-run --quiet --collect --unit={runner} /bin/bash -c '{pulses}'"
    undo = f"systemctl stop {runner} 2>/dev/null; {daemon.resume}"
    text = f"{daemon.unit} is frozen 90% of the time"
    return _fault(daemon, "slow", text, inject, undo, safe=True)


def signal(name: str, whom: str, unit: str) -> str:
    return f"systemctl kill -s {name} --kill-whom={whom} {unit}"


def _fault(daemon: Daemon, name: str, text: str, inject: str, undo: str, safe: bool) -> Fault:
    return Fault(daemon.component, name + daemon.suffix, daemon.server, text, inject, undo, daemon.runs, safe=safe)
