"""Every fault that can be made of a site, from its components."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components import discover
from colonnade.components.shared.daemon_faults import signal
from colonnade.model.app import App
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout
from colonnade.model.site import Server, Site
from colonnade.onhost.lib.unit_names import AppUnit

# As a kernel that panics: no process gets a signal, nothing is flushed.
REBOOT = "echo 1 >/proc/sys/kernel/sysrq && echo b >/proc/sysrq-trigger"
CAN_REBOOT = (
    "! systemd-detect-virt --quiet --container && [ -w /proc/sysrq-trigger ] || "
    "{ echo 'a container has no kernel of its own'; false; }"
)


def available_faults(layout: Layout) -> tuple[Fault, ...]:
    """Of every component on every server that has it, in the order of the spec."""
    return tuple(fault for server in layout.site.servers for fault in _on(layout, server))


def _on(layout: Layout, server: Server) -> Iterable[Fault]:
    for component in discover().values():
        if component.on(server):
            yield from component.faults(layout, server)


def hung_workers(site: Site, app: App) -> tuple[Fault, ...]:
    """All workers of the app on each of its servers frozen, as by a deadlock."""
    units, text = f"'{AppUnit(app.name, instance='*').service}'", f"SIGSTOP to all workers of {app.spec_name}"
    # A worker that is being replaced has no process to resume.
    stop, resume = signal("STOP", "all", units), f"{signal('CONT', 'all', units)} || true"
    return tuple(Fault("app", "hang", server.name, text, stop, resume, app=app.name) for server in site.servers_of(app))


def reboots(servers: Iterable[Server]) -> tuple[Fault, ...]:
    """Each server lost without a word. It comes back when it has booted."""
    text = "it is reset without a shutdown"
    return tuple(
        Fault("server", "lose", server.name, text, REBOOT, "true", CAN_REBOOT, isolates=True) for server in servers
    )


def power_cuts(servers: Iterable[Server]) -> tuple[Fault, ...]:
    """Each server of a lab lost. Made on this computer, by in_lab.py; the commands say how by hand."""
    return tuple(_power_cut(server.name) for server in servers)


def _power_cut(name: str) -> Fault:
    stop, start = (f"colonnade lab {verb} {name}" for verb in ("stop", "start"))
    return Fault("server", "lose", name, "it crashes", stop, start, isolates=True)


def pauses(servers: Iterable[Server]) -> tuple[Fault, ...]:
    """Each server of a lab paused, as a virtual machine that its host stops for a while."""
    return tuple(_pause(server.name) for server in servers)


def _pause(name: str) -> Fault:
    pause, start = (f"colonnade lab {verb} {name}" for verb in ("pause", "start"))
    return Fault("server", "pause", name, "it freezes, like a paused virtual machine", pause, start, isolates=True)
