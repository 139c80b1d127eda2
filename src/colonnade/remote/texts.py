"""Runs scripts that only read, with one SSH command on each server."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.remote.fleet import Fleet

SEPARATOR = "--next-script--"


async def read_texts(fleet: Fleet, scripts: Mapping[str, str]) -> dict[str, str]:
    """Runs each server's script, and returns its output. Leaves out the servers that do not answer."""
    names = [name for name in scripts if name in fleet.remotes]
    results, _ = await fleet.run_on(lambda remote: remote.run(scripts[remote.server.name]), names)
    return {name: result.text for name, result in results.items()}


async def read_together(
    fleet: Fleet, first: Mapping[str, str], second: Mapping[str, str]
) -> tuple[dict[str, str], dict[str, str]]:
    """Returns the same as two calls of `read_texts`, and saves each server a session."""
    scripts = {name: f"{first.get(name, '')}\necho {SEPARATOR}\n{second.get(name, '')}" for name in {**first, **second}}
    parts = {name: text.partition(SEPARATOR) for name, text in (await read_texts(fleet, scripts)).items()}
    return (
        {name: parts[name][0].strip() for name in first if name in parts},
        {name: parts[name][2].strip() for name in second if name in parts},
    )
