"""What a takeover does otherwise if the standby has a newer PostgreSQL than its partner: docs/next-debian.md."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from time import perf_counter

from colonnade.components.pgbackrest.api import CONVERT
from colonnade.errors import UserError
from colonnade.model.scripts import durable_write
from colonnade.onhost.lib.postgres import RECORD
from colonnade.onhost.lib.standby_paths import CONVERTED, REHEARSED
from colonnade.operations.serving_site import require_partner
from colonnade.operations.standby.choices import most_advanced
from colonnade.operations.standby.conversion import convert
from colonnade.operations.standby.following import LOGS, await_any_follower
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.standby.texts import Converted
from colonnade.remote.connection import Remote


async def _read(servers: SiteServers, path: str) -> dict[str, str]:
    """Returns the text of a file on each database server that has it."""
    answers = await servers.databases.require(f"cat {path} 2>/dev/null || true", "cannot be asked")
    return {name: answer.decode().strip() for name, answer in answers.items() if answer}


async def with_older_data(servers: SiteServers) -> list[str]:
    """Returns the database servers whose data has another version than the site."""
    postgres = servers.layout.postgres
    versions = await _read(servers, f"{postgres.data}/PG_VERSION")
    return [name for name, version in versions.items() if version != postgres.version]


async def converted_server(servers: SiteServers) -> str | None:
    """Returns the server with a finished conversion that has not replaced its follower's data yet."""
    return next(iter(await _read(servers, f"{CONVERTED}/PG_VERSION")), None)


async def require_can_follow(servers: SiteServers, partner: SiteServers) -> None:
    """Raises UserError if the partner says that it has a newer PostgreSQL. A restore would refuse its backup too."""
    answers, _ = await partner.databases.run_on(lambda remote: remote.run(f"cat {RECORD} 2>/dev/null || true"))
    own = servers.layout.postgres.version
    for version in (answer.text.strip() for answer in answers.values()):
        if version and int(version) > int(own):
            problem = f"has PostgreSQL {own}, which cannot follow the PostgreSQL {version} of {partner.site.name}"
            hint = f"install the Debian of {partner.site.name} on these servers, and apply; or turn them off"
            raise UserError(servers.site.name, f"{problem}; nothing was changed", hint)


async def require_rehearsed(servers: SiteServers, releases: Iterable[str]) -> None:
    """Raises UserError unless these releases have run on a converted copy."""
    if " ".join(sorted(releases)) not in (await _read(servers, REHEARSED)).values():
        problem = f"the live releases have not been rehearsed on PostgreSQL {servers.layout.postgres.version}"
        raise UserError(servers.site.name, f"{problem}; nothing was changed", "colonnade take-over --rehearse")


async def note_rehearsed(remote: Remote, releases: Iterable[str]) -> None:
    line = f"{' '.join(sorted(releases))}\n".encode()
    await remote.require(durable_write(REHEARSED), "cannot record the rehearsal", line)


async def discard_conversion(servers: SiteServers) -> None:
    """Removes what a conversion has left, if these servers have an older PostgreSQL's data."""
    if await with_older_data(servers):
        await servers.databases.require(f"{CONVERT} stop", "an earlier conversion cannot be removed")


async def _convert(servers: SiteServers, name: str | None) -> tuple[Remote, float]:
    """Converts on this server, or else on the server that has replayed most. Removes any earlier conversion.

    Returns the server, and the seconds of its replay.
    """
    await discard_conversion(servers)
    followers = await await_any_follower(servers, require_partner(servers.session).name)
    name = name or most_advanced(followers)
    if name not in followers:
        raise UserError(name, "its follower does not answer", LOGS)
    return servers.databases.remotes[name], await convert(servers, name, followers[name])


async def convert_for_takeover(servers: SiteServers, name: str | None = None) -> None:
    """Leaves the converted database on one server, ready to replace its follower's data."""
    remote, _ = await _convert(servers, name)
    await remote.require(f"{CONVERT} finish", "the converted database cannot be kept")
    version = servers.layout.postgres.version
    servers.session.log(f"PostgreSQL {version} has the same rows, sequences, privileges and large objects")


@asynccontextmanager
async def converted_copy(servers: SiteServers) -> AsyncIterator[tuple[Remote, Converted]]:
    """Runs a converted copy of the database for a rehearsal, during the block."""
    began = perf_counter()
    try:
        remote, replay = await _convert(servers, None)
        seconds = perf_counter() - began - replay
        room = int(await remote.require(f"{CONVERT} size", "cannot measure the conversion"))
        yield remote, Converted(servers.layout.postgres.version, seconds, room, replay)
    finally:
        await servers.databases.run_on(lambda remote: remote.run(f"{CONVERT} stop"))
