"""Hands the terminal to a command on a server."""

from __future__ import annotations

from colonnade.cli.common.session import log
from colonnade.cli.output.at_work import end_at_work
from colonnade.remote.connection import Remote
from colonnade.remote.terminal import on_terminal, run_in_terminal


async def attach(remote: Remote, command: str) -> int:
    """Names the server, runs the command there with this program's input and output, and returns its exit status."""
    end_at_work()
    log(f"on {remote.server.name}")
    return await run_in_terminal(remote, command, terminal=on_terminal())
