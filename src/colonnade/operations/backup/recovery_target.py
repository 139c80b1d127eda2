"""Which state of the database a restore is to reach. Pure.

After each restore PostgreSQL writes a new timeline. What was written before it on the old one stays in the archive.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from colonnade.errors import UserError
from colonnade.model.site import Site
from colonnade.onhost.steps.choose_backup import Choice

AGAIN = timedelta(days=1)
"""Within this time a restore like one that failed is taken for its next attempt."""


@dataclass(frozen=True, slots=True)
class PastRestore:
    """A restore that has replaced the database. What was written between `to` and `at` is missing from then on."""

    at: datetime
    to: datetime
    timeline: int
    """The timeline that the restore has ended."""
    position: str
    """The end of that timeline in the WAL, as PostgreSQL writes it: `0/A000060`."""
    is_undo: bool = False
    is_finished: bool = True
    """Otherwise it failed, or still runs."""


@dataclass(frozen=True, slots=True)
class Goal:
    """An earlier state of the database."""

    moment: datetime
    ended: int | None = None
    """The timeline of that moment, if a later restore has ended it."""
    position: str | None = None
    """In the WAL, where the state is more exact than the moment."""

    @property
    def request(self) -> tuple[float, int | None, bool]:
        """Returns `moment`, `ended` and `is_undo` for the step `choose_backup`."""
        return self.moment.timestamp(), self.ended, bool(self.position)

    @property
    def options(self) -> tuple[str, ...]:
        """Return the options for `pgbackrest restore`."""
        if self.position:
            return ("--type=lsn", f"--target={self.position}")
        return ("--type=time", f"--target={self.moment.astimezone(UTC):%Y-%m-%d %H:%M:%S.%f+00}")


@dataclass(frozen=True, slots=True)
class RecoveryTarget:
    """A backup, and the way from there to a goal or to the end of the archive."""

    options: tuple[str, ...]
    """For `pgbackrest restore`."""
    last_segment: str
    archived: datetime
    """When the last segment on that way was archived."""
    is_earlier_database: bool = False
    """The backup is from before a `restore --from-nothing`."""
    warnings: tuple[str, ...] = ()
    label: str = ""
    """pgBackRest's name for the backup."""


def target_of(choice: Choice, warnings: Iterable[str], goal: Goal | None) -> RecoveryTarget:
    """Returns the way from a server's choice of a backup to the goal, or to the end of the archive."""
    backup = (f"--repo={choice.repository}", f"--set={choice.label}", f"--target-timeline={choice.timeline}")
    options = (*backup, *(goal.options if goal else ("--type=default",)))
    at = datetime.fromtimestamp(choice.archived, UTC)
    return RecoveryTarget(options, choice.last_segment, at, choice.database == "earlier", tuple(warnings), choice.label)


def goal_at(restores: Iterable[PastRestore], moment: datetime) -> Goal:
    """Returns the database as it was at this moment, also where a later restore has gone back behind it."""
    past = sorted(restores, key=lambda restore: restore.at)
    return Goal(moment, next((restore.timeline for restore in past if restore.at > moment), None))


def goal_before(restore: PastRestore) -> Goal:
    """Returns the last commit before this restore."""
    return Goal(restore.at, restore.timeline, restore.position)


def restore_to_undo(site: Site, restores: Iterable[PastRestore]) -> PastRestore:
    """Return the last restore, or raise UserError if there was none.

    Of several attempts that is the first, since the others began with half a database.
    """
    past = sorted(restores, key=lambda restore: restore.at)
    # An undoing that failed is tried again, not undone.
    while past and past[-1].is_undo and not past[-1].is_finished:
        past.pop()
    if not past:
        raise UserError(site.name, "the database was never restored", "colonnade restore --help")
    while len(past) > 1 and _is_next_attempt(past[-2], past[-1]):
        past.pop()
    return past[-1]


def _is_next_attempt(first: PastRestore, second: PastRestore) -> bool:
    return not first.is_finished and first.is_undo == second.is_undo and second.at - first.at < AGAIN
