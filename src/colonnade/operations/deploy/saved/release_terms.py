"""Decides which release belongs to a database of an earlier moment, and whether it has to migrate. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

from colonnade.onhost.lib.live_record import RELEASE, Line, lines_of

# Seconds. A bucket gives whole seconds, and has a clock of its own.
CLOCK_MARGIN = 2


class Term(NamedTuple):
    """A release is live until the next term. The times are Unix times."""

    release: str
    began: float
    """When its deploy began."""
    since: float
    """When it had become live. A database with a later commit has its migration."""


class Fit(NamedTuple):
    release: str
    migrate: bool
    then: str
    """The release that was live at the moment of the database. Empty if that is not known."""
    arriving: str
    """The release whose deploy was running at that moment, if there was one."""


def fit_release(terms: Sequence[Term], moment: float, live: str, kept: Collection[str]) -> Fit:
    """Chooses the release that was live at the moment, if it is kept. Otherwise the live release has to migrate.

    The release of that moment must not migrate: the database may have later migrations, on which `migrate` fails.
    """
    then = next((term.release for term in reversed(terms) if term.since <= moment), "")
    arriving = next((term.release for term in terms if term.began <= moment < term.since), "")
    if then == live or then in kept:
        return Fit(then, False, then, arriving)
    return Fit(live, True, then, arriving)


def terms_of(history: Iterable[Line]) -> list[Term]:
    """Returns a term for each change of release in the history: when its deploy began, and when it was live."""
    terms = []
    for line in lines_of(history, RELEASE):
        began = datetime.fromisoformat(line["at"]).timestamp()
        # `at` is cut to whole seconds, so a line without an end is not live within that second.
        terms.append(Term(line["release"], began, line.get("ended", began + 1)))
    return terms


def first_saved(app: str, release: str, times: Mapping[str, float]) -> float:
    """Returns when a deploy has saved the release, from the times of the bucket's files. A rollback keeps that time."""
    of_release = (time for name, time in times.items() if name.startswith(f"{app}-{release}."))
    # An older colonnade has saved only the index of the live release.
    return min(of_release, default=times[f"{app}.json"])


def needs_migration(saved_at: float, replayed: float) -> bool:
    """Returns whether a database with all commits up to `replayed` may lack the migration of the bucket's release.

    A deploy saves its release after the migration, and before the next deploy begins.
    """
    saved = Term("saved", saved_at, saved_at + CLOCK_MARGIN)
    return fit_release([saved], replayed, saved.release, ()).migrate
