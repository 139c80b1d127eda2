"""What a generation's settings say about a process, for the steps that start it and for the server's watcher."""

from __future__ import annotations

from typing import TYPE_CHECKING

from colonnade.components.app.app_servers import release_command
from colonnade.components.app.sandbox import environment_path, unit_properties
from colonnade.model.app import App, Process
from colonnade.model.site import Server

if TYPE_CHECKING:
    from colonnade.onhost.steps.app_settings import ProcessIndex

# Seconds. On a busy server, `celery inspect ping` needs many of them to import the app.
HEALTH_LIMIT = 60


def process_index(app: App, process: Process, server: Server) -> ProcessIndex:
    """Returns the process's entry in a generation's index: its count, its overlap and its health command."""
    index: ProcessIndex = {"count": process.count, "overlap": process.overlap}
    if restarts_after_failover(app, process):
        index["restart_after_failover"] = True
    if process.health:
        index["health"] = [*_health_options(app, process, server), "--", *release_command(app, process.health)]
    return index


def restarts_after_failover(app: App, process: Process) -> bool:
    return app.restart_after_failover if process.restart_after_failover is None else process.restart_after_failover


def has_watched_process(app: App) -> bool:
    return any(process.health or restarts_after_failover(app, process) for process in app.processes)


def restart_settings(app: App, process: Process) -> tuple[object, ...]:
    """Returns how a process is stopped and restarted. Empty for the defaults, so that older fingerprints stay."""
    settings = (process.stop_signal, restarts_after_failover(app, process), process.health)
    return () if settings == ("SIGTERM", False, None) else settings


def _health_options(app: App, process: Process, server: Server) -> list[str]:
    """Returns the systemd-run options of the unit that runs the process's health command."""
    properties = (
        f"Description={app.name}, health of {process.name}",
        f"Environment=COLONNADE_PROCESS={process.name} COLONNADE_SERVER={server.name}",
        f"EnvironmentFile={environment_path(app)}",
        *unit_properties(app, "current", secrets=False),
        f"RuntimeMaxSec={HEALTH_LIMIT}",
        "TimeoutStopSec=5",
        # The journal gets its errors, and no line for a run that passes.
        *("StandardOutput=null", "StandardError=journal", "SyslogLevel=notice", "LogLevelMax=notice"),
    )
    return [f"--property={value}" for value in properties]
