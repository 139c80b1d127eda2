"""What a deploy key may ask of a server, as `apply` writes it, and what the server tells the key first."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple, NotRequired, TypedDict

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.steps import (
    collect,
    migrate,
)
from colonnade.onhost.steps.live_command import CommandUnit

# In a grant: the places of what the request brings.
RELEASE, ARGUMENT = "@RELEASE@", "@ARGUMENT@"
# In the pattern of a script's argument: the place of the developer's name.
DEVELOPER = "@DEVELOPER@"


class Hello(TypedDict):
    """What a server tells a key first. Only app servers send `ca_certs`."""

    protocol: str
    """The version of colonnade that has applied the server. Keys of every release compare this field first."""
    terms: Document
    python: str
    machine: str
    runtime: str | None
    ca_certs: NotRequired[str]


class Workers(TypedDict):
    """The workers of one slot."""

    names: Sequence[str]
    units: Sequence[str]
    end: Sequence[str]


class ReleaseGrant(TypedDict):
    generations: Sequence[Workers]
    group: str
    runtime: str


class MigrateGrant(migrate.MigrateUnit):
    limit: int


class PagesGrant(TypedDict):
    host: str
    paths: Sequence[str]
    passwords: dict[str, str]
    """By the header that begins with the password. A key never learns them."""


Scripts = dict[str, tuple[str, str]]
"""By name: a script, and the pattern of its argument."""


class Grant(TypedDict):
    """What a key may ask of one server, by verb. `apply` writes it. None and False refuse the verb."""

    app: str
    hello: Document
    event: bool
    lock: bool
    number: bool
    release: ReleaseGrant | None
    migrate: MigrateGrant | None
    collect: collect.CollectUnit | None
    pages: PagesGrant | None
    step: Scripts


class LogsGrant(TypedDict):
    journal: str
    """The namespace of the app's own journal."""
    jobs: Sequence[str]
    readers: Mapping[str, Sequence[str]]


class DeveloperGrant(TypedDict):
    """What the app's developers may ask of one server beyond the `Grant`. A deploy key gets nothing from it."""

    names: Mapping[str, str]
    """By the fingerprint of the developer's key."""
    exec: CommandUnit | None
    jobs: Mapping[str, CommandUnit]
    logs: LogsGrant
    step: Scripts


class Person(NamedTuple):
    """The developer who has logged in. sshd has chosen the fingerprint, and the grant has the name."""

    name: str
    key: str
