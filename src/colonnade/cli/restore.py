"""`colonnade restore`: the database as it was, beside the running one or in its place."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from typing import Annotated

import typer

from colonnade.cli.common.database_servers import find_primary, find_replica, require_servers
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, LostOption, YesOption
from colonnade.cli.common.restore_from_bucket import restore_from_bucket
from colonnade.cli.common.restore_in_place import RestoreRequest, restore_in_place
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.common.typed_time import parse_time
from colonnade.components.pgbackrest import ROOT
from colonnade.errors import Exit, UserError
from colonnade.model.site import Role
from colonnade.observe.backups import read_backups
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.restore.beside import end_copies, start_copy
from colonnade.restore.moments import describe_moment, require_within
from colonnade.restore.past_restores import read_past_restores
from colonnade.restore.recovery_target import target_at
from colonnade.restore.replace_database import require_all_wal
from colonnade.restore.restore_releases import Choice

ToOption = Annotated[
    str | None, typer.Option("--to", metavar="TIME", help='a moment in your time zone, like "2026-12-17 14:03"')
]
BesideOption = Annotated[
    bool, typer.Option("--beside", help="leave the database alone; make a copy to read: colonnade psql --beside")
]
EndBesideOption = Annotated[
    bool, typer.Option("--end-beside", help="remove the copy; it is removed automatically after a day")
]
UndoOption = Annotated[bool, typer.Option("--undo", help="return to the last commit before the last restore")]
FromNothingOption = Annotated[
    bool, typer.Option("--from-nothing", help="after the loss of all servers: database and releases from the bucket")
]
ReleaseOption = Annotated[
    Choice, typer.Option("--release", help="the release that was live then, or the live one and its migration")
]
WithoutUndoOption = Annotated[
    bool, typer.Option("--without-undo", help="continue even if the last commits cannot be archived")
]


def restore(
    to: ToOption = None,
    beside: BesideOption = False,
    end_beside: EndBesideOption = False,
    undo: UndoOption = False,
    from_nothing: FromNothingOption = False,
    release: ReleaseOption = Choice.THEN,
    without_undo: WithoutUndoOption = False,
    lost: LostOption = None,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Restore the database to an earlier time. Replaces the running one, or with --beside makes a read-only copy."""
    if [bool(to), end_beside, undo, from_nothing].count(True) != 1:
        expected = "expected one of --to, --undo, --end-beside and --from-nothing"
        raise UserError("restore", expected, "colonnade restore --help", exit_code=Exit.USAGE)
    if beside and not to:
        # Without this, --undo would replace the database that the operator wants to keep.
        raise UserError("--beside", "expected with --to", "colonnade restore --to TIME --beside", exit_code=Exit.USAGE)
    moment = parse_time("--to", to, datetime.now()) if to else None
    session = open_session(file, environment)
    require_servers(session.site, lost or ())
    with _named_again(moment):
        if end_beside:
            asyncio.run(_end_beside(session))
        elif from_nothing:
            asyncio.run(restore_from_bucket(session, yes=yes))
        elif beside and moment:
            asyncio.run(_start_beside(session, moment))
        else:
            request = RestoreRequest(moment, release, without_undo, tuple(lost or ()))
            asyncio.run(restore_in_place(session, request, yes=yes))


@contextmanager
def _named_again(moment: datetime | None) -> Iterator[None]:
    """Who repeats an interrupted command means the same moment, which `10min` no longer is."""
    try:
        yield
    except KeyboardInterrupt:
        exactly = f', with --to "{moment.isoformat(" ", "seconds")}"' if moment else ""
        log(f"interrupted: run the same command again to finish{exactly}")
        raise SystemExit(Exit.INTERRUPTED) from None


async def _start_beside(session: Session, moment: datetime) -> None:
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        backups, past = await read_backups(session.site, fleet), await read_past_restores(fleet)
        require_within(moment, backups, datetime.now(UTC))
        await _archive(session, fleet)
        target = target_at(session.site, backups, past, moment)
        await require_all_wal(session.site, fleet, target)
        replica = await find_replica(session, fleet)
        log(f"restores {describe_moment(moment)} on {replica.server.name}, beside the running database")
        newest = await start_copy(replica, target)
    print(f"last commit in it: {newest}\nread it: colonnade psql --beside")


async def _archive(session: Session, fleet: Fleet) -> None:
    """The last minute may be missing in the archive."""
    primary = await find_primary(session, fleet)
    status, _, errors = await primary.run(f"{ROOT}/archive")
    if status:
        log(f"warning: {primary.server.name}: {errors.decode(errors='replace').strip()}")


async def _end_beside(session: Session) -> None:
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        await end_copies(fleet)
