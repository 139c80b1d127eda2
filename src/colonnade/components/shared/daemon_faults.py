"""Faults for any daemon that systemd runs: killed, frozen, stopped, short of memory."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.model.fault import Fault
from colonnade.onhost.lib.transient_units import unit_prefix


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
        """Returns a shell test that the unit is active. If it is not, the test prints so."""
        return f"systemctl is-active --quiet {self.unit} || {{ echo {self.unit} does not run; false; }}"

    @property
    def start(self) -> str:
        """Returns a shell command that starts the unit without waiting.

        A member of a cluster finishes starting only once enough other members have. A unit with an unmet condition
        stays as it was.
        """
        return f"systemctl reset-failed {self.unit} 2>/dev/null; systemctl start --no-block {self.unit}"

    def unless_gone(self, command: str) -> str:
        """Wraps a shell command so that it is skipped if the unit is inactive or has failed.

        It runs in any other state that a reload or a restart has caused meanwhile.
        """
        return f"case $(systemctl show -P ActiveState {self.unit}) in inactive|failed) ;; *) {command} ;; esac"

    @property
    def resume(self) -> str:
        """Returns a shell command that sends SIGCONT to the unit's processes."""
        return self.unless_gone(signal("CONT", "all", self.unit))


def daemon_faults(daemon: Daemon) -> tuple[Fault, ...]:
    """Returns the faults for a daemon whose main process serves: killed, frozen and stopped."""
    return killed(daemon), frozen(daemon), stopped(daemon)


def killed(daemon: Daemon) -> Fault:
    """Returns the fault that sends SIGKILL to the daemon's main process."""
    text = f"SIGKILL to the main process of {daemon.unit}"
    return _fault(daemon, "kill", text, signal("KILL", "main", daemon.unit), daemon.start, safe=True)


def workers_killed(daemon: Daemon) -> Fault:
    """Returns the fault that kills the workers of a daemon whose main process only supervises them."""
    main = f"main=$(systemctl show -P MainPID {daemon.unit})"
    inject = f"{main}; kill -KILL $(cat /proc/$main/task/$main/children)"
    return _fault(daemon, "kill", f"SIGKILL to the workers of {daemon.unit}", inject, daemon.start, safe=True)


def frozen(daemon: Daemon, *, safe: bool = True) -> Fault:
    """Returns the fault that sends SIGSTOP to all of the daemon's processes."""
    text = f"SIGSTOP to every process of {daemon.unit}"
    return _fault(daemon, "freeze", text, signal("STOP", "all", daemon.unit), daemon.resume, safe)


def stopped(daemon: Daemon) -> Fault:
    """Returns the fault that stops the daemon's unit."""
    text = f"{daemon.unit} is stopped, as by hand"
    return _fault(daemon, "stop", text, f"systemctl stop --no-block {daemon.unit}", daemon.start, safe=True)


def starved(daemon: Daemon) -> Fault:
    """Returns the fault that leaves the daemon a quarter of its memory.

    MemoryHigh slows a daemon down and takes its cache; unlike MemoryMax it kills nothing.
    """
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
    """Returns the fault that lets the daemon run for 50 ms between pauses of 0.2 to 0.8 s.

    This is like a server whose processor others take. The pauses differ in length, because a check that comes every
    second would always meet the same moment of equal pauses.
    """
    runner = f"colonnade-drill-slow-{daemon.component}"
    stop, resume = signal("STOP", "all", daemon.unit), signal("CONT", "all", daemon.unit)
    # systemd makes one $ of two.
    pulses = f"while :; do {stop}; sleep 0.$$((RANDOM % 600 + 200)); {resume}; sleep 0.05; done"
    inject = f"{unit_prefix(runner)} /bin/bash -c '{pulses}'"
    undo = f"systemctl stop {runner} 2>/dev/null; {daemon.resume}"
    text = f"{daemon.unit} is frozen 90% of the time"
    return _fault(daemon, "slow", text, inject, undo, safe=True)


def signal(name: str, whom: str, unit: str) -> str:
    """Returns a shell command that sends a signal to the unit's processes."""
    return f"systemctl kill -s {name} --kill-whom={whom} {unit}"


def _fault(daemon: Daemon, name: str, text: str, inject: str, undo: str, safe: bool) -> Fault:
    """Returns a fault of this daemon, which needs the daemon to be running."""
    return Fault(daemon.component, name + daemon.suffix, daemon.server, text, inject, undo, daemon.runs, safe=safe)
