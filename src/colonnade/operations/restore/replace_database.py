"""Replaces the data of all database servers by an earlier state, while Patroni is stopped on all of them."""

from __future__ import annotations

import asyncio
import re
import shlex
from collections.abc import Iterable, Mapping
from contextlib import closing
from dataclasses import dataclass
from datetime import UTC, datetime

from colonnade.components.databases.api import APPLY as APPLY_ROLES
from colonnade.components.patroni.api import RESET, is_unknown, role_of, start_command
from colonnade.components.pgbackrest.api import ROOT
from colonnade.components.shared.postgres.replication import as_primary_sees
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.postgres import Postgres
from colonnade.model.probe import Reading
from colonnade.model.progress import Log, server_lines
from colonnade.observe.run_probes import run_probes
from colonnade.onhost.lib.transient_units import unit_prefix
from colonnade.onhost.lib.wal import timeline_of
from colonnade.onhost.steps.kept_data import keep_data, keep_sequences, kept_sequences
from colonnade.operations.backup.recovery_target import RecoveryTarget
from colonnade.operations.backup.server_programs import PROGRESS, WARNING
from colonnade.operations.caches import clear_stale, mark_stale
from colonnade.operations.database_servers import RESTORE_UNIT
from colonnade.operations.restore.former_data import discard_former_data
from colonnade.operations.sequences.stopped_database import advance_counters, read_sequences
from colonnade.operations.sequences.targets import Former, last_values
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait, WaitLines, progress_of, waiting_for

# Seconds until a member leads or streams after its start: it replays what its last checkpoint lacks.
READY = 300.0
# Seconds until a replica streams that was restored to the same moment as the primary.
FOLLOW = 60.0
# Seconds between two looks at a restore's progress.
LOOK_EVERY = 3.0
GUARDS = "'colonnade-canary.*' 'colonnade-failover.*' 'colonnade-heal.*'"
STOP = f"systemctl stop {GUARDS} '{RESTORE_UNIT}.*' patroni"
JOURNAL = f"journalctl -I -u {RESTORE_UNIT} -o cat --no-pager"
LAST_COMMIT = "last completed transaction was at log time"
UNPROTECTED = "What the site writes afterwards can be restored only once the next backup has ended."
"""The warning after a restore that gives the database a new identifier."""


class NotRestored(UserError):
    """A server's restore has failed."""


@dataclass(frozen=True)
class Archived:
    """The end of the archived WAL."""

    timeline: int
    position: str


def empty_command(postgres: Postgres) -> str:
    return f"find {postgres.data} -mindepth 1 -delete"


def restore_commands(
    postgres: Postgres, members: Iterable[str], primary: str, target: RecoveryTarget
) -> dict[str, str]:
    """Return each member's command to restore a moment.

    Every member replays to the same position, so that the replicas need no copy of the primary's data.
    """
    words = shlex.join(target.options)
    if target.is_earlier_database:
        # With its former identifier the database would let the lost servers into the bucket again.
        return _with_new_identity(postgres, members, primary, f"{words} --target-action=promote")
    action = {name: "promote" if name == primary else "shutdown" for name in members}
    return {name: f"{ROOT}/restore {words} --target-action={action[name]}" for name in members}


def recover_commands(
    postgres: Postgres, members: Iterable[str], primary: str, target: RecoveryTarget
) -> dict[str, str]:
    """Returns the commands that restore the last commit in the archive, and shut the lost servers out of it."""
    return _with_new_identity(postgres, members, primary, shlex.join(("--reach", target.last_segment, *target.options)))


def _with_new_identity(postgres: Postgres, members: Iterable[str], primary: str, words: str) -> dict[str, str]:
    """Return commands that restore the primary with a new identifier, and empty the replicas, which then copy it."""
    empty = empty_command(postgres)
    return {name: f"{ROOT}/restore --new-identity {words}" if name == primary else empty for name in members}


@dataclass(frozen=True)
class DatabaseReplacement:
    layout: Layout
    fleet: Fleet
    """Only the database servers."""
    primary: str
    """The server that becomes the primary."""
    log: Log
    way_back: str = "colonnade restore --undo"
    """What to try when a server's restore fails."""

    @property
    def replicas(self) -> tuple[str, ...]:
        return tuple(name for name in self.fleet.remotes if name != self.primary)

    async def archive(self) -> Archived:
        """Ends all writes, and returns once everything that was acknowledged is in the archive.

        Raises UserError when the archive does not take it. `start` the replicas if the database is to go on.
        """
        # Without a replica no commit is acknowledged.
        await self._run(f"systemctl stop {GUARDS} patroni", self.replicas)
        try:
            with waiting_for(server_lines(self.log), self.primary, "the last commits to be archived"):
                answers = await self._run(f"{ROOT}/archive", (self.primary,))
        except UserError as error:
            hint = "colonnade status; --without-undo discards what is not archived yet"
            raise UserError(error.where, "the last commits cannot be archived", hint, detail=error.detail) from error
        timeline, position = answers[self.primary].decode().split()
        return Archived(timeline_of(timeline), position)

    async def run(self, commands: Mapping[str, str], all_servers: Fleet, knowledge: Former) -> list[App]:
        """Replace each server's data with its command, and start the cluster.

        Sequences and Valkey come before the start, while no app can write. This may be run again after any failure.
        Returns the apps whose Valkey is still outdated.
        """
        await self.stop()
        await self.replace(commands)
        site, primary = self.layout.site, self.fleet.remotes[self.primary]
        await advance_counters(self.layout, primary, await ask(primary, kept_sequences), knowledge, self.log)
        await mark_stale(site, all_servers, site.apps)
        stale = await clear_stale(site, all_servers, self.log)
        await self.start_anew()
        return stale

    async def keep_present(self, running_primary: str | None) -> None:
        """Stops the database, and lets each server that has room copy its data, for `restore --abort`."""

        async def keep(remote: Remote) -> None:
            is_primary = remote.server.name == running_primary
            if not await ask(remote, keep_data, self.layout.postgres.data, "primary" if is_primary else "member"):
                self.log(f"warning: {remote.server.name} has no room to keep its present data")

        await self.stop()
        with waiting_for(server_lines(self.log), self.primary, "a copy of the present data"):
            await self.fleet.run_or_raise(keep)
            if running_primary:
                await self._keep_sequences(self.fleet.remotes[running_primary])

    async def _keep_sequences(self, primary: Remote) -> None:
        """Stores the stopped primary's last values on all servers: a repeated restore may choose another primary."""
        if await ask(primary, kept_sequences):
            return
        try:
            values = {app: last_values(own) for app, own in (await read_sequences(self.layout, primary)).items()}
            await self.fleet.run_or_raise(lambda remote: ask(remote, keep_sequences, values))
        except UserError as error:
            # Damaged data or a full disk may be the reason for the restore.
            self.log(f"warning: the sequences cannot be read, so they will skip values: {error.problem}")

    async def last_commit(self) -> datetime | None:
        """Returns the time of the last commit that the primary's restore has replayed, if it has replayed any."""
        journal = await self.fleet.remotes[self.primary].run(f"{JOURNAL} -n 1 --grep '{LAST_COMMIT}'")
        match = re.search(f"{LAST_COMMIT} (.+)", journal.text)
        return datetime.fromisoformat(match[1]).astimezone(UTC) if match else None

    async def stop(self) -> None:
        """Stops the database and any restore that still runs. The replicas stop first, so that none is promoted."""
        with waiting_for(server_lines(self.log), self.primary, "the database to stop"):
            await self._run(STOP, self.replicas)
            await self._run(STOP, (self.primary,))

    async def start_anew(self, reset: str = RESET) -> None:
        """Start the cluster on the replaced data, after a command that makes Patroni forget the former data."""
        with waiting_for(server_lines(self.log), self.primary, "the database to start"):
            await self._run(reset, (self.primary,))
            await self.start((self.primary,))
            await discard_former_data(self.fleet)
        self.log(f"{self.primary} is the primary")
        with waiting_for(server_lines(self.log), self.primary, "the replicas to follow" if self.replicas else ""):
            await self._follow()
        # Apps that came later have no database in the earlier state.
        await self._run(APPLY_ROLES, (self.primary,))

    async def start(self, names: tuple[str, ...]) -> None:
        """Returns when they lead or stream."""
        if late := await self._start(names, READY):
            problem = f"does not follow the primary {READY:.0f} s after its start"
            raise UserError(" and ".join(late), problem, "colonnade logs -u patroni")

    async def _follow(self) -> None:
        """Start the replicas, and copy the primary's data to any replica that cannot follow it.

        If a failover began shortly after the moment, PostgreSQL gives the new timeline a wrong beginning, and replicas
        follow the old timeline to its end. A replica also stops replaying if the WAL demands a higher limit than it
        has.
        """
        primary = await run_probes(self.layout, self.fleet, (self.primary,))
        if astray := await self._start(self.replicas, FOLLOW, _position(primary[self.primary])):
            self.log(f"{' and '.join(astray)}: copies the data of {self.primary}")
            await self._run(f"{STOP}; {empty_command(self.layout.postgres)}", astray)
            await self.start(astray)

    async def _start(self, names: tuple[str, ...], within: float, position: int = 0) -> tuple[str, ...]:
        """Returns the servers that do not lead or stream, with WAL up to the position, after so many seconds without
        progress. Raises UserError if a server does not say."""
        await self._run(start_command(self.layout), names)
        wait = Wait(within, 0.5, server_lines(self.log))
        while True:
            readings = as_primary_sees(await run_probes(self.layout, self.fleet, {self.primary, *names}))
            running = [name for name in names if role_of(readings[name]) in ("primary", "streaming")]
            lags = {name: position - _position(readings[name]) for name in running}
            behind = {name: f"replays WAL: {lag:,} bytes left" for name, lag in lags.items() if lag > 0}
            waiting = tuple(name for name in names if name not in running or name in behind)
            if not waiting or not await wait.pause(progress_of(readings) | behind):
                break
        if silent := [name for name in waiting if is_unknown(readings[name])]:
            raise UserError(
                " and ".join(silent), "does not say whether it follows the primary", "run the command again"
            )
        return waiting

    async def replace(self, commands: Mapping[str, str], done: str = "is restored") -> None:
        """Run each server's command in a unit of its own, which goes on if the operator's connection is lost."""

        async def replace(remote: Remote) -> None:
            """Runs the server's restore in a systemd unit, and shows progress. Raises NotRestored on failure."""
            run = f"{unit_prefix(RESTORE_UNIT, '--wait')} {commands[remote.server.name]}"
            restoring = asyncio.ensure_future(remote.run(run))
            with closing(WaitLines(server_lines(self.log))) as lines:
                while not (await asyncio.wait([restoring], timeout=LOOK_EVERY))[0]:
                    lines.show({remote.server.name: (await _last_line(remote, PROGRESS)).removeprefix(PROGRESS)})
            if restoring.result().status:
                detail = (await remote.run(f"{JOURNAL} -n 12")).text
                raise NotRestored(remote.server.name, "the restore failed", self.way_back, detail=detail)
            if warning := await _last_line(remote, WARNING):
                self.log(warning)
            self.log(f"{remote.server.name} {done}")

        await self.fleet.run_or_raise(replace, commands)

    async def _run(self, command: str, names: tuple[str, ...]) -> dict[str, bytes]:
        return await self.fleet.require(command, f"failed: {command}", names)


async def _last_line(remote: Remote, kind: str) -> str:
    """Returns the restore's last line that begins with `kind`, or an empty string."""
    line = (await remote.run(f"{JOURNAL} -n 1 --grep '^{kind}'")).text.strip()
    return line if line.startswith(kind) else ""


def _position(readings: tuple[Reading, ...]) -> int:
    """Returns how far a primary has written WAL, or a replica has replayed it."""
    return max((reading.facts.wal or 0 for reading in readings), default=0)
