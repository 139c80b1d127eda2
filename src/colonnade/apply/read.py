"""Reads every server's Actual."""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path

from colonnade.apply.facts import known_facts
from colonnade.errors import UserError
from colonnade.model.actual import Actual, from_answer
from colonnade.model.document_versions import read_document
from colonnade.model.postgres import first_postgres
from colonnade.model.recovery import MARKERS
from colonnade.model.site import Site
from colonnade.onhost.steps.read import ServerState, read_server
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


async def read(fleet: Fleet) -> tuple[dict[str, Actual], dict[str, UserError]]:
    """Reads the state of each server in one round trip. Returns the states, and the errors of the other servers."""

    async def read_one(remote: Remote) -> ServerState:
        server = remote.server
        return await ask(remote, read_server, address=server.address, public=server.public, markers=MARKERS)

    answers, failed = await fleet.run_on(read_one)
    # Not above: a failure there means that the server is away, and an apply may go on without it.
    for name, answer in answers.items():
        answer["manifest"] = read_document(name, "manifest.json", answer["manifest"])
    actual = {name: from_answer(answer) for name, answer in answers.items()}
    return actual, {**fleet.failures, **failed}


async def learn_postgres(site: Site, state: Path, fleet: Fleet, records: Collection[str]) -> None:
    """Measures the site anew if its servers record another PostgreSQL than this computer remembers, as in CI."""
    known = known_facts(state, {})
    remembered = first_postgres(known[name].postgres_version for name in site.by_name if name in known)
    is_of_site = all(remote.server in site.servers for remote in fleet.remotes.values())
    if is_of_site and any(records) and first_postgres(records) != remembered:
        known_facts(state, (await read(fleet))[0])
