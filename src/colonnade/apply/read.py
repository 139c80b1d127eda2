"""Reads every server's Actual."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.actual import Actual, from_answer
from colonnade.model.document_versions import read_document
from colonnade.model.recovery import MARKERS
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
