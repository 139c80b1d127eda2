"""The commands of `exec --detach` in words and as JSON, for `exec` and `status`."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from colonnade.cli.output.terminal_text import visible
from colonnade.model.durations import describe_length
from colonnade.observe.detached import DetachedCommands
from colonnade.onhost.steps.detached import Detached


def state_text(command: Detached) -> str:
    """Returns how the command is doing, such as `ended with exit status 3 after 2 h 5 min`."""
    if command["state"] == "interrupted":
        return "was interrupted by a crash of its server"
    if command["state"] == "unknown":
        return "has ended, and its exit status was not recorded"
    length = describe_length(command["seconds"] or 0)
    if command["state"] == "running":
        return f"has run for {length}" + (f", and is being stopped by {who}" if (who := command["stopped_by"]) else "")
    if command["state"] == "out of memory":
        return f"ran out of memory after {length}"
    how = f"by signal {command['signal']}" if command["signal"] else f"with exit status {command['exit_status']}"
    return f"ended {how} after {length}" + (f", stopped by {who}" if (who := command["stopped_by"]) else "")


def status_text(listed: DetachedCommands) -> str:
    """Returns the paragraph that follows a status, or an empty string."""
    lines = list(_lines(listed))
    return "\n".join(["", "", "Detached commands:", *lines]) if lines else ""


def _lines(listed: DetachedCommands) -> Iterator[str]:
    """Yields the lines of each detached command, and of each server that could not be asked."""
    for server, command in listed.commands:
        has_finished = command["exit_status"] == 0 and not command["stopped_by"]
        sign = "…" if command["state"] == "running" else "✓" if has_finished else "✗"
        started = f"{datetime.fromtimestamp(command['started'], UTC).astimezone():%Y-%m-%d %H:%M}"
        yield f"{sign} {command['name']} on {server} {state_text(command)}"
        yield visible(f"    {command['command']} (release {command['release']}, started {started} by {command['who']})")
    yield from (f"? {failure.where}: {failure.problem}" for failure in listed.failures)


def as_documents(listed: DetachedCommands) -> list[dict[str, Any]]:
    """Returns the commands for the JSON of `status`."""
    return [
        {
            "name": command["name"],
            "server": server,
            "app": command["app"],
            "release": command["release"],
            "command": command["command"],
            "who": command["who"],
            "state": command["state"],
            "exit_status": command["exit_status"],
            "signal": command["signal"],
            "stopped_by": command["stopped_by"],
            "started": iso_time(command["started"]),
            "ended": iso_time(command["ended"]),
        }
        for server, command in listed.commands
    ]


def iso_time(seconds: float | None) -> str | None:
    return None if seconds is None else datetime.fromtimestamp(seconds, UTC).isoformat(timespec="seconds")
