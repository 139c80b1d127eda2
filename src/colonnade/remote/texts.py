"""Runs scripts that only read, with one SSH command on each server."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.remote.fleet import Fleet


async def read_texts(fleet: Fleet, scripts: Mapping[str, str]) -> dict[str, str]:
    """Runs each server's script, and returns its output. Leaves out the servers that do not answer."""
    names = [name for name in scripts if name in fleet.remotes]
    results, _ = await fleet.run_on(lambda remote: remote.run(scripts[remote.server.name]), names)
    return {name: result.text for name, result in results.items()}
