"""Asks the servers which version of colonnade they run, and whether their site stands by."""

from __future__ import annotations

import json
from collections.abc import Mapping
from weakref import WeakKeyDictionary

from colonnade.components.standby.api import PARTNER
from colonnade.model.site_version import ServerVersion
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.programs.deploy_keys.grant import Hello
from colonnade.onhost.steps.site_identity import Identity, read_identity
from colonnade.remote.agent import ask, exchange
from colonnade.remote.connection import KeyRemote, Remote
from colonnade.remote.fleet import Fleet

_greetings: WeakKeyDictionary[Remote, Hello] = WeakKeyDictionary()


async def read_identities(fleet: Fleet, seconds: float | None = None) -> dict[str, Identity]:
    """Returns the answer of each server that answers within the time."""
    answers, _ = await fleet.run_on(lambda remote: wait_at_most(_identity(remote), seconds))
    return answers


def server_versions(identities: Mapping[str, Identity]) -> dict[str, ServerVersion]:
    """Returns the versions of the servers that have been set up."""
    return {name: ServerVersion(*versions) for name, answer in identities.items() if (versions := answer["versions"])}


async def greet(remote: Remote) -> Hello:
    """Returns what the server tells a deploy key or a developer first. Asks once for each connection."""
    if remote not in _greetings:
        _greetings[remote] = json.loads(await exchange(remote, "hello", {"verb": "hello"}))
    return _greetings[remote]


async def _identity(remote: Remote) -> Identity:
    """Returns a server's answer. A key learns of a partner later, from a database server."""
    if not isinstance(remote, KeyRemote):
        return await ask(remote, read_identity, PARTNER)
    protocol = (await greet(remote))["protocol"]
    version = protocol if isinstance(protocol, str) else ""
    return {"versions": (version, version), "partner": "", "postgres": ""}
