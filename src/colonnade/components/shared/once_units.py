"""Regular expressions for the units of a process with `once`, in any generation. They leave out `.service`."""

from __future__ import annotations

from colonnade.components.shared.generations import either
from colonnade.model.app import App, Process
from colonnade.onhost.steps.background import SUPERVISED

ANY_PROGRAM = f".+@[0-9]+[b-z]?{SUPERVISED}"


def supervisor_pattern(app: App, process: Process) -> str:
    """Return the pattern of the unit that waits for the lease on each of the process's servers."""
    return either(f"colonnade-{app.name}-{process.name}@1")


def program_pattern(app: App, process: Process) -> str:
    """Return the pattern of the unit that exists only on the server with the lease."""
    return supervisor_pattern(app, process) + SUPERVISED
