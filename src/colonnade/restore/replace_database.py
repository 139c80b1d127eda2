"""Replaces the data of all database servers by an earlier state, while Patroni is stopped on all of them."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import partial

from colonnade.components.databases.api import APPLY as APPLY_ROLES
from colonnade.components.patroni.api import RESET, is_unknown, role_of, start_command
from colonnade.components.pgbackrest.api import ROOT, backup_servers
from colonnade.components.shared.postgres.paths import AS_POSTGRES, DATA
from colonnade.errors import UserError
from colonnade.model.layout import Layout
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Site, apps_with_uploads
from colonnade.observe.run_probes import run_probes
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait, progress_of
from colonnade.restore.recovery_target import RecoveryTarget
from colonnade.uploads.mounts import skip_numbers

UNIT = "colonnade-restore"
# Seconds until a member leads or streams after its start: it replays what its last checkpoint lacks.
READY = 300.0
# Seconds until a replica streams that was restored to the same moment as the primary.
FOLLOW = 60.0
GUARDS = "'colonnade-canary.*' 'colonnade-failover.*' 'colonnade-heal.*'"
STOP = f"systemctl stop {GUARDS} '{UNIT}.*' patroni"
EMPTY = f"find {DATA} -mindepth 1 -delete"


@dataclass(frozen=True)
class Archived:
    """Where the WAL ends that is in the archive."""

    timeline: int
    position: str


def restore_commands(members: Iterable[str], primary: str, options: Iterable[str]) -> dict[str, str]:
    """Every member replays to the same position, so that the replicas need no copy of the primary's data."""
    words = shlex.join(options)
    action = {name: "promote" if name == primary else "shutdown" for name in members}
    return {name: f"{ROOT}/restore {words} --target-action={action[name]}" for name in members}


def recover_commands(members: Iterable[str], primary: str) -> dict[str, str]:
    """To the last commit in the archive, wherever that is; the replicas copy the primary's data afterwards."""
    return {name: f"{ROOT}/restore --type=default" if name == primary else EMPTY for name in members}


@dataclass(frozen=True)
class DatabaseReplacement:
    layout: Layout
    fleet: Fleet
    """Database servers alone."""
    primary: str
    """The server that is to be it."""
    log: Log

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
            answers = await self._run(f"{ROOT}/archive", (self.primary,))
        except UserError as error:
            hint = "colonnade status; --without-undo discards what is not archived yet"
            raise UserError(error.where, "the last commits cannot be archived", hint, detail=error.detail) from error
        timeline, position = answers[self.primary].decode().split()
        return Archived(int(timeline, 16), position)

    async def run(self, commands: Mapping[str, str]) -> None:
        """Each server's command replaces its data. It may be run again after any failure."""
        await self._run(STOP, self.replicas)
        await self._run(STOP, (self.primary,))
        await self._replace(commands)
        await self._run(RESET, (self.primary,))
        await self.start((self.primary,))
        self.log(f"{self.primary} is the primary")
        await self._follow()
        # Apps that came later have no database in the earlier state.
        await self._run(APPLY_ROLES, (self.primary,))
        for app in apps_with_uploads(self.layout.site):
            await self.fleet.run_or_raise(partial(skip_numbers, app=app), (self.primary,))

    async def start(self, names: tuple[str, ...]) -> None:
        """Returns when they lead or stream."""
        if late := await self._start(names, READY):
            problem = f"does not follow the primary {READY:.0f} s after its start"
            raise UserError(" and ".join(late), problem, "colonnade logs -u patroni")

    async def _follow(self) -> None:
        """If a failover began shortly after the moment, PostgreSQL gives the new timeline a wrong beginning.

        Replicas then follow the old one to its end. They get a copy of the primary's data.
        """
        if astray := await self._start(self.replicas, FOLLOW):
            self.log(f"{' and '.join(astray)}: copies the data of {self.primary}")
            await self._run(f"{STOP}; {EMPTY}", astray)
            await self.start(astray)

    async def _start(self, names: tuple[str, ...], within: float) -> tuple[str, ...]:
        """Those that neither lead nor stream after so many seconds without progress. UserError if one does not say."""
        await self._run(start_command(self.layout), names)
        wait = Wait(within, 0.5, server_lines(self.log))
        while True:
            readings = await run_probes(self.layout, self.fleet, names)
            waiting = tuple(name for name in names if role_of(readings[name]) not in ("primary", "streaming"))
            if not waiting or not await wait.pause(progress_of(readings)):
                break
        if silent := [name for name in waiting if is_unknown(readings[name])]:
            raise UserError(
                " and ".join(silent), "does not say whether it follows the primary", "run the command again"
            )
        return waiting

    async def _replace(self, commands: Mapping[str, str]) -> None:
        """In a unit of its own: it comes to its end even when the operator's connection does not."""

        async def replace(remote: Remote) -> None:
            run = f"systemd-run --quiet --wait --collect --unit={UNIT} {commands[remote.server.name]}"
            if (await remote.run(run)).status:
                detail = (await remote.run(f"journalctl -I -u {UNIT} -o cat -n 12 --no-pager")).text
                raise UserError(remote.server.name, "the restore failed", "colonnade restore --undo", detail=detail)
            self.log(f"{remote.server.name} is restored")

        await self.fleet.run_or_raise(replace, commands)

    async def _run(self, command: str, names: tuple[str, ...]) -> dict[str, bytes]:
        return await self.fleet.require(command, f"failed: {command}", names)


async def require_all_wal(site: Site, fleet: Fleet, target: RecoveryTarget) -> None:
    """Raises UserError when the moment cannot be reached: the storage was away, and WAL was dropped."""

    async def has_all(remote: Remote) -> bool:
        gap_command = f"{AS_POSTGRES} {ROOT}/watch gap {target.backup.last_wal} {target.next_wal}"
        return (await remote.run(gap_command)).status == 0

    # A restore takes each segment from whichever server has it.
    answers, _ = await fleet.run_on(has_all, fleet.reached(backup_servers(site)))
    if not any(answers.values()):
        problem = "WAL is missing between the last backup and this moment"
        hint = "colonnade backup list; for a moment from now on: colonnade backup now"
        raise UserError("--to", problem, hint)
