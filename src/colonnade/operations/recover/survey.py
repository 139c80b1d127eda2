"""Reads how far the WAL of the survivors and of the archive goes. It changes nothing, and needs no running daemon."""

from __future__ import annotations

import json
import re
import shlex
from base64 import b64decode
from collections.abc import Awaitable, Callable, Collection, Iterable
from dataclasses import dataclass
from functools import partial
from typing import Any

from colonnade.components.pgbackrest.api import CONFIG, STANZA
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.postgres import Postgres
from colonnade.model.scripts import shell_script
from colonnade.model.step_programs import step_command
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.wal import Lineage, history_name, number_of, parse_position, start_of, timeline_of
from colonnade.onhost.steps.fetch_archived import FAILED, MISSING, fetch_archived
from colonnade.onhost.steps.list_archived import SEARCHED, list_archived
from colonnade.operations.recover.promotion import (
    Archive,
    Backup,
    Promotion,
    Survivor,
    best_route,
    best_survivor,
    plan_promotion,
)
from colonnade.operations.recover.wal_end import WalEnd
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

SECONDS = 600
# A restored backup needs room for the WAL that it replays between two restartpoints.
WAL_ROOM = 512 << 20
BUCKET = "the bucket"
ARCHIVED_FILE = re.compile(r"^([0-9A-F]{24}(?:\.partial)?(?=-)|[0-9A-F]{8}\.history$)", re.MULTILINE)
WITHOUT_ARCHIVE = "to give up the commits that only the archive has, add --without-archive"
Ask = Callable[[Remote, str], Awaitable[str]]


def fetch_script(repositories: Iterable[int]) -> str:
    """Returns a script that copies the archived file $1 to $2. It is PostgreSQL's restore_command too.

    Status 1 means that no repository has the file. Any other failure, also of Python, is 255 and ends the recovery.
    """
    fetch = f"{step_command(fetch_archived)} {shlex.join([STANZA, ' '.join(map(str, repositories))])}"
    return f'{fetch} "$1" "$2" || exit $(($? == {MISSING} ? 1 : {FAILED}))'


@dataclass(frozen=True)
class Survey:
    postgres: Postgres
    fleet: Fleet
    survivors: Collection[str]
    """The database servers that have data, and are not given up."""
    places: Collection[str]
    """Where the archive is to be read: BUCKET, or the servers that still have their repository."""

    async def promotion(self) -> Promotion:
        """Returns the promotion that loses least. Raises UserError if a repository does not answer."""
        survivors = (await self.fleet.run_or_raise(partial(_read_survivor, self.postgres), self.survivors)).values()
        chosen = best_survivor(survivors)
        promotion = await self._plan(survivors, chosen, chosen.newest_segment)
        if promotion.has_gap:
            # An older backup may lead further.
            promotion = await self._plan(survivors, chosen, "")
        if promotion.backup and (needed := promotion.backup.size + WAL_ROOM) > chosen.free_bytes:
            problem = (
                f"needs {format_size(needed)} for a backup beside its own data, and has "
                f"{format_size(chosen.free_bytes)} free; only a backup leads to the newer commits in the archive"
            )
            raise UserError(chosen.name, problem, f"make its disk larger; {WITHOUT_ARCHIVE}")
        return promotion

    async def _plan(self, survivors: Collection[Survivor], chosen: Survivor, reached: str) -> Promotion:
        """Plans with the archive since the segment `reached` and since the newest backup, or with the whole archive."""
        remote = self.fleet.remotes[chosen.name]
        archive = await _read_archive(remote, chosen, self.places, reached)
        if not archive.segments:
            return plan_promotion(survivors, chosen, archive, None, None)
        fetch = fetch_script(archive.repositories)
        lineage = await _read_lineage(remote, timeline_of(archive.newest_segment), fetch)
        route = best_route(chosen, archive, lineage)
        reach = None
        if route:
            names = lineage.back_from(route.segments[-1], archive.segments, SEARCHED)
            reach = await _read_end(self.postgres, remote, lineage, names, fetch, _ask_archive)
        return plan_promotion(survivors, chosen, archive, route, reach)


async def _read_survivor(postgres: Postgres, remote: Remote) -> Survivor:
    script = shell_script("operations/recover", "own-wal", DATA=postgres.data, BIN=postgres.bin, ARCHIVE_CONFIG=CONFIG)
    text = await _ask_server(remote, script)
    facts: dict[str, list[list[str]]] = {"system": [], "free": [], "segment": [], "history": [], "repository": []}
    for kind, *words in map(str.split, text.splitlines()):
        facts[kind].append(words)
    # A file that waits for its reuse has a new name, but still its old position.
    segments = {name for name, *position in facts["segment"] if _begins_at(name, position)}
    if not segments:
        raise UserError(remote.server.name, "has a database without WAL", _give_up(remote))
    histories = {timeline_of(name): b64decode("".join(content)).decode() for name, *content in facts["history"]}
    newest = max(segments)
    lineage = Lineage.parse(timeline_of(newest), histories.get(timeline_of(newest), ""))
    copy = f'cp {postgres.data}/pg_wal/"$1" "$2"'
    names = lineage.back_from(number_of(newest), segments, SEARCHED)
    end = await _read_end(postgres, remote, lineage, names, copy, _ask_server)
    return Survivor(
        remote.server.name,
        system_id=facts["system"][0][0],
        end=end,
        newest_segment=newest,
        highest_timeline=max([end.timeline, *histories]),
        free_bytes=int(facts["free"][0][0]),
        repositories=_repositories(remote.server.name, facts["repository"]),
    )


def _begins_at(name: str, position: list[str]) -> bool:
    return bool(re.fullmatch("[0-9A-F]{24}", name)) and position == [str(start_of(number_of(name)))]


def _repositories(server: str, settings: Iterable[list[str]]) -> dict[int, str]:
    """Reads the server's own configuration, not the spec: the server may have missed an apply."""
    places: dict[int, str] = {}
    for number, key, value in settings:
        if key == "path":
            places.setdefault(int(number), server)
        else:
            places[int(number)] = value.partition(".")[0] if key == "host" else BUCKET
    return places


async def _read_archive(remote: Remote, survivor: Survivor, places: Collection[str], reached: str) -> Archive:
    repositories = {number: place for number, place in survivor.repositories.items() if place in places}
    if BUCKET in places and BUCKET not in repositories.values():
        problem = "does not know the bucket of the spec: the server was away when the bucket was added"
        raise UserError(survivor.name, problem, f"colonnade restore --from-nothing; {WITHOUT_ARCHIVE}")
    files: set[str] = set()
    backups: list[Backup] = []
    with_database: dict[int, str] = {}
    for number, place in repositories.items():
        words = shlex.join([STANZA, str(number), survivor.system_id, reached])
        listing = json.loads(await _ask_archive(remote, f"{step_command(list_archived)} {words}"))
        files.update(ARCHIVED_FILE.findall("\n".join(listing["files"])))
        backups += [_backup(number, backup) for backup in listing["backups"]]
        if listing["has_database"]:
            with_database[number] = place
    histories = {name for name in files if name.endswith(".history")}
    names = " and ".join(with_database.values())
    return Archive(
        tuple(with_database),
        names and f"{'in' if names == BUCKET else 'on'} {names}",
        frozenset(files - histories),
        frozenset(map(timeline_of, histories)),
        tuple(backups),
    )


def _backup(repository: int, backup: dict[str, Any]) -> Backup:
    end = parse_position(backup["lsn"]["stop"])
    return Backup(repository, backup["label"], backup["archive"]["start"], end, backup["info"]["size"])


async def _read_lineage(remote: Remote, timeline: int, fetch: str) -> Lineage:
    if timeline == 1:
        return Lineage.parse(1, "")
    script = shell_script("operations/recover", "history", FETCH=fetch, NAME=history_name(timeline))
    return Lineage.parse(timeline, await _ask_archive(remote, script))


async def _read_end(
    postgres: Postgres, remote: Remote, lineage: Lineage, names: list[str], fetch: str, ask: Ask
) -> WalEnd:
    dump = await ask(
        remote, shell_script("operations/recover", "wal-end", SEGMENTS=" ".join(names), FETCH=fetch, BIN=postgres.bin)
    )
    return WalEnd.parse(lineage, number_of(names[0]), dump)


async def _ask_server(remote: Remote, script: str) -> str:
    return (await remote.require(_as_postgres(script), "its WAL cannot be read", hint=_give_up(remote))).decode()


async def _ask_archive(remote: Remote, script: str) -> str:
    result = await remote.run(_as_postgres(script))
    if result.status:
        raise _unreadable(remote, result.detail)
    return result.text


def _as_postgres(script: str) -> str:
    return f"cd / && timeout {SECONDS} {AS_POSTGRES} sh -c {shlex.quote(script)}"


def _give_up(remote: Remote) -> str:
    return f"to go on without its data: colonnade recover --lost {remote.server.name}"


def _unreadable(remote: Remote, detail: str) -> UserError:
    problem = "cannot read the archive, which may have newer commits than any server"
    return UserError(remote.server.name, problem, f"run the command again; {WITHOUT_ARCHIVE}", detail=detail)
