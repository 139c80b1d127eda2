"""Chooses the backup and the timeline for a restore. pgBackRest would take the newest, whatever it is worth."""

from __future__ import annotations

import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from functools import cache, partial
from typing import NamedTuple

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.postgres import RECORD
from colonnade.onhost.lib.repository import read_text
from colonnade.onhost.lib.standby_paths import STANDS_BY
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.void_backups import is_void
from colonnade.onhost.lib.wal import Lineage, number_of, parse_history, parse_position, segment_at, timeline_of
from colonnade.onhost.lib.wal_archive import WalArchive, folders_from

CONFIG = "/etc/pgbackrest.conf"
# pgBackRest's status for any other error than missing backups.
OTHER_ERROR = 99
# Seconds. Several processes archive at once, so a segment can arrive after the next one.
LATE_SEGMENT = 5
# In a history file: the timeline began with a failover, and not with a restore.
FAILOVER = "no recovery target specified"


class Unreadable(Exception):
    """A repository gives no answer, or a wrong one."""


class NoBackup(Exception):
    """No backup leads to the target."""


class MissingWal(NoBackup):
    """A backup would lead to the target, if the archive had no gap."""


class Backup(NamedTuple):
    repository: int
    label: str
    end: int
    """Unix time."""
    first_wal: str
    last_wal: str
    position: int
    """Where the backup ends in the WAL."""
    is_marked: bool = False
    """pgBackRest has found a page with a wrong checksum."""


class Database(NamedTuple):
    """All that the repositories have under one system identifier. `restore --from-nothing` begins another."""

    backups: list[Backup]
    segments: dict[str, int]
    """When each was archived. Only the folders that `folders_to_read` has chosen are here."""
    histories: dict[int, int]
    """When the history file of each timeline was archived."""
    read_history: Callable[[int], str]

    @property
    def begin(self) -> float:
        """Returns the time of the oldest segment, history file or backup."""
        times = (*self.segments.values(), *self.histories.values(), *(backup.end for backup in self.backups))
        return min(times, default=float("inf"))


class Choice(NamedTuple):
    repository: int
    label: str
    timeline: str
    """For PostgreSQL's recovery_target_timeline."""
    last_segment: str
    """The last one that replay can reach."""
    archived: int
    """When that segment was archived."""
    database: str
    """`current`, or `earlier` for a database that the repository no longer takes WAL of."""


class Timeline:
    """A timeline with its ancestors, and the segments on that way."""

    def __init__(self, database: Database, number: int) -> None:
        lineage = Lineage.parse(number, database.read_history(number) if number in database.histories else "")
        self.number, self.begins = number, dict(lineage.begins)
        self.segments = {
            number_of(name): name for name in database.segments if name == lineage.segment(number_of(name))
        }

    def descends_from(self, backup: Backup) -> bool:
        """Returns whether the backup is of this timeline, or of an ancestor before the next timeline began."""
        of_backup = timeline_of(backup.last_wal)
        later_begins = (begin for number, begin in self.begins.items() if number > of_backup)
        return of_backup in self.begins and all(backup.position <= begin for begin in later_begins)

    def reach(self, backup: Backup) -> int:
        """Returns the number of the last segment before the first gap after the backup has begun."""
        segment = number_of(backup.first_wal)
        while segment in self.segments:
            segment += 1
        return segment - 1


def choose_newest(databases: list[Database], whole: bool) -> tuple[Choice, list[str]]:
    """Chooses the backup that leads furthest. `databases` has the current one last."""
    database = next((database for database in reversed(databases) if database.backups), None)
    if database is None:
        raise NoBackup("there is no backup yet")
    timeline = Timeline(database, latest_timeline(database, database.backups))
    fitting = [backup for backup in database.backups if timeline.descends_from(backup)]
    usable = [backup for backup in fitting if timeline.reach(backup) >= number_of(backup.last_wal)]
    if not usable:
        raise NoBackup("no backup leads to the newest timeline in the archive")
    backup = max(usable, key=lambda backup: (timeline.reach(backup), not backup.is_marked, backup.end))
    choice = _choice(databases, database, timeline, backup)
    loss = _loss(databases, database, timeline, choice)
    if loss and whole:
        raise MissingWal(loss)
    return choice, [*_corruption_warnings(backup, usable), *([loss] if loss else [])]


def _loss(databases: list[Database], database: Database, timeline: Timeline, choice: Choice) -> str:
    """Says what the archive has beyond the reach of this choice."""
    since = f"what was committed after {describe(choice.archived)} cannot be restored"
    if any(later.segments for later in databases[databases.index(database) + 1 :]):
        return f"no backup was finished after the last restore: {since}"
    is_cut_off = any(timeline_of(name) > timeline.number for name in database.segments)
    if is_cut_off or max(timeline.segments) > number_of(choice.last_segment):
        return f"WAL is missing after segment {choice.last_segment}: {since}"
    return ""


def choose_before(
    databases: list[Database], moment: float, ended: int | None = None, is_undo: bool = False
) -> tuple[Choice, list[str]]:
    """Chooses the newest backup that leads to the moment. `ended` is the timeline that a later restore has ended."""
    nothing = NoBackup(f"no backup leads to {describe(moment)}")
    database = next((database for database in reversed(databases) if database.begin <= moment), None)
    earlier = [backup for backup in database.backups if backup.end <= moment] if database else []
    if database is None or not earlier:
        raise nothing
    is_given_up = database is not databases[-1] and not is_undo
    if is_given_up or not ended:
        # The servers know nothing of restores before a total loss, nor of those that could not be undone.
        ended = _ended_after(database, moment)
    timeline = Timeline(database, ended or latest_timeline(database, earlier))
    fitting = [backup for backup in database.backups if timeline.descends_from(backup)]
    candidates = [backup for backup in fitting if backup in earlier]
    if not candidates:
        raise nothing
    # Only a later backup tells in which segment the moment lies at most.
    later = (number_of(backup.last_wal) for backup in fitting if backup.end > moment)
    needed = min(later, default=max(timeline.segments, default=0))
    usable = [backup for backup in candidates if timeline.reach(backup) >= max(needed, number_of(backup.last_wal))]
    if not usable:
        raise MissingWal("WAL is missing between the last backup and this moment")
    backup = max(usable, key=lambda backup: (not backup.is_marked, backup.end))
    choice = _choice(databases, database, timeline, backup)
    if is_given_up and choice.archived + 1 < moment:
        raise NoBackup(f"{nothing}: the archive of that time ends at {describe(choice.archived)}")
    return choice, _corruption_warnings(backup, usable)


def _ended_after(database: Database, moment: float) -> int | None:
    """Returns the timeline that the first restore or reset after the moment has ended, if there was any."""
    for number, archived in sorted(database.histories.items()):
        if archived > moment and _goes_back(database, database.read_history(number), moment):
            running = (timeline_of(name) for name, written in database.segments.items() if written > moment)
            if ended := max((timeline for timeline in running if timeline < number), default=None):
                return ended
    return None


def _goes_back(database: Database, history: str, moment: float) -> bool:
    """Returns whether a timeline began with a restore, or leaves out WAL that the archive had at the moment."""
    if not history.rstrip().endswith(FAILOVER):
        return True
    parent, end = max(parse_history(history).items())
    return any(
        timeline_of(name) == parent and number_of(name) >= segment_at(end) and archived <= moment
        for name, archived in database.segments.items()
    )


def latest_timeline(database: Database, backups: list[Backup]) -> int:
    """Returns the highest timeline in the history files and the backups."""
    return max([*database.histories, *(timeline_of(backup.last_wal) for backup in backups)])


def _choice(databases: list[Database], database: Database, timeline: Timeline, backup: Backup) -> Choice:
    """Returns the choice of this backup and timeline, with the last WAL segment that it reaches."""
    number, last = timeline.number, timeline.segments[timeline.reach(backup)]
    name = "current" if number == timeline_of(backup.last_wal) else str(number)
    name = "latest" if number >= max(database.histories, default=0) else name
    age = "current" if database is databases[-1] else "earlier"
    return Choice(backup.repository, backup.label, name, last, database.segments[last], age)


def _corruption_warnings(chosen: Backup, usable: list[Backup]) -> list[str]:
    """Returns a warning if the chosen backup, or a newer one, has a corrupt page."""
    if chosen.is_marked:
        return [f"backup {chosen.label} has a corrupt page, and no other backup leads there"]
    newer = (backup for backup in usable if backup.is_marked and backup.end > chosen.end)
    return [f"backup {backup.label} has a corrupt page, so {chosen.label} is restored" for backup in newer][-1:]


def describe(moment: float) -> str:
    """Formats a Unix time as UTC."""
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(moment))


def last_backups(database: Database, moment: float | None, count: int) -> list[Backup]:
    """Returns the newest `count` backups that ended by the moment."""
    earlier = (backup for backup in database.backups if moment is None or backup.end <= moment)
    return sorted(earlier, key=lambda backup: backup.end)[-count:]


def folders_to_read(folders: list[str], database: Database, moment: float | None, count: int) -> list[str]:
    """Returns the folders of an archive that decide whether one of the `last_backups` leads to the moment."""
    if not database.backups:
        return folders
    # The first folder says when the database began.
    chosen = [*folders[:1], *folders[-1:]]
    chosen += folders_from(folders, (backup.first_wal for backup in last_backups(database, moment, count)))
    if moment is not None and any(archived > moment for archived in database.histories.values()):
        # `_goes_back` needs the end of each timeline.
        chosen += {timeline_of(folder): folder for folder in folders}.values()
    return chosen


def choose_from_newest(
    databases: list[Database],
    moment: float | None,
    read_segments: Callable[[int | None], None],
    choose: Callable[[], tuple[Choice, list[str]]],
) -> tuple[Choice, list[str]]:
    """Returns what `choose` would return with all segments, but reads only as far back in the archive as it must.

    `read_segments` adds the segments for so many of the last backups to the databases, or with None all segments. If a
    good backup among them leads to the target, no older backup leads further.
    """
    count = 1
    while count < max((len(database.backups) for database in databases), default=0):
        read_segments(count)
        with suppress(NoBackup):
            choice, warnings = choose()
            candidates = (backup for database in databases for backup in last_backups(database, moment, count))
            if (choice.repository, choice.label) in {backup[:2] for backup in candidates if not backup.is_marked}:
                return choice, warnings
        count *= 4
    read_segments(None)
    return choose()


class Repositories:
    """Reads all repositories that this server knows. A restore takes each segment from whichever has it."""

    def __init__(self, stanza: str, config: str | None) -> None:
        self.stanza = stanza
        self.command = ["pgbackrest", f"--stanza={stanza}"]
        if config:
            self.command.append(f"--config={config}")
        if os.getuid() == 0:
            self.command[:0] = AS_POSTGRES
        self.warnings: list[str] = []
        self._infos: dict[int, Document] = {}
        # The archives of each repository that still answers, with their databases.
        self._archives: dict[int, list[tuple[WalArchive, Database]]] = {}
        self._histories: dict[tuple[int, int], tuple[WalArchive, str]] = {}

    def databases(self) -> list[Database]:
        """Returns the databases, the current one last. They have no segments before `read_segments`."""
        with open(CONFIG) as file:
            repositories = sorted({int(number) for number in re.findall(r"(?m)^repo(\d+)-", file.read())})
        databases: dict[int, Database] = {}
        self.warnings, self._archives = [], {repository: [] for repository in repositories}
        for repository in repositories:
            with self._left_out_after_error(repository):
                self._read(repository, databases)
        return list(databases.values())

    def read_segments(self, moment: float | None, count: int | None) -> None:
        """Adds the segments of `folders_to_read` to the databases, or without a count all segments."""
        for repository, archives in list(self._archives.items()):
            with self._left_out_after_error(repository):
                for archive, database in archives:
                    folders = folders_to_read(archive.folders, database, moment, count) if count else archive.folders
                    for name, archived in archive.segments(folders).items():
                        database.segments.setdefault(name, archived)

    def version_of(self, choice: Choice) -> str:
        """Returns the major version of PostgreSQL that has made the chosen backup."""
        info = self._infos[choice.repository]
        number = next(backup["database"]["id"] for backup in info["backup"] if backup["label"] == choice.label)
        return str(next(entry["version"] for entry in info["db"] if entry["id"] == number))

    def is_void(self, choice: Choice) -> bool:
        """Returns whether the chosen backup is known to be void. WAL that cannot be read is left to the restore."""
        try:
            return is_void([*self.command, f"--repo={choice.repository}"], self._infos[choice.repository], choice.label)
        except (subprocess.SubprocessError, OSError):
            return False

    @contextmanager
    def _left_out_after_error(self, repository: int) -> Iterator[None]:
        """Turns an error of the repository into a warning. Raises NoBackup if no repository is left."""
        try:
            yield
        except (subprocess.SubprocessError, Unreadable) as error:
            reason = str(error).strip().partition("\n")[0]
            self.warnings.append(f"repository {repository} cannot be read: {reason}")
            del self._archives[repository]
            if not self._archives:
                raise NoBackup("the backups cannot be read") from None

    def _read(self, repository: int, databases: dict[int, Database]) -> None:
        """Adds a repository's backups and history files to `databases`. Raises Unreadable if it gives an error."""
        # Asked for all repositories at once, pgBackRest 2.55 does not decrypt the second one if another server has it.
        pgbackrest = [*self.command, f"--repo={repository}"]
        (info,) = json.loads(read_text(*pgbackrest, "--output=json", "info"), strict=False)
        if info["status"]["code"] == OTHER_ERROR:
            raise Unreadable(info["repo"][0]["status"]["message"])
        self._infos[repository] = info
        for entry in sorted(info["db"], key=lambda entry: entry["id"]):
            identifier = entry["system-id"]
            databases[identifier] = database = databases.pop(identifier, None) or self._empty(identifier)
            backups = (backup for backup in info["backup"] if backup["database"]["id"] == entry["id"])
            database.backups.extend(map(_parse_backup, backups))
            archive = WalArchive(pgbackrest, self.stanza, entry)
            self._archives[repository].append((archive, database))
            for name, archived in archive.histories.items():
                database.histories.setdefault(timeline_of(name), archived)
                self._histories[identifier, timeline_of(name)] = archive, name

    def _empty(self, identifier: int) -> Database:
        """Returns a Database without backups or WAL, which fetches history files when asked."""

        @cache
        def read_history(timeline: int) -> str:
            archive, name = self._histories[identifier, timeline]
            return archive.read(name)

        return Database([], {}, {}, read_history)


def _parse_backup(entry: Document) -> Backup:
    wal, position = entry["archive"], parse_position(entry["lsn"]["stop"])
    # It has ended within this second.
    end = entry["timestamp"]["stop"] + 1
    repository = entry["database"]["repo-key"]
    return Backup(repository, entry["label"], end, wal["start"], wal["stop"], position, bool(entry.get("error")))


def require_usable_version(of_backup: str, of_site: str) -> None:
    """Raises NoBackup unless the site can run the backup. Only a standby has the programs of an older PostgreSQL."""
    if not of_site or of_backup == of_site or (int(of_backup) < int(of_site) and os.path.exists(STANDS_BY)):
        return
    problem = f"the backup is one of PostgreSQL {of_backup}, and these servers have PostgreSQL {of_site}"
    raise NoBackup(f"{problem}: it needs servers with the Debian that has made it")


def choose_backup(
    stanza: str,
    moment: float | None = None,
    ended: int | None = None,
    is_undo: bool = False,
    whole: bool = False,
    config: str | None = None,
    skip: Collection[str] = (),
) -> tuple[Choice, list[str]]:
    """Returns the choice for a Unix time, or for the end of the archive, and warnings. Raises Failed without a choice.

    With `whole`, it also fails if a part of the archive is out of reach. `skip` has labels of backups to pass over.
    """
    repositories = Repositories(stanza, config)

    def choose() -> tuple[Choice, list[str]]:
        """Returns the choice and its warnings, and chooses again for as long as the chosen backup is void."""
        databases, left_out = repositories.databases(), set(skip)
        read_segments = partial(repositories.read_segments, moment)
        if moment is None:
            choose_among = partial(choose_newest, databases, whole)
        else:
            choose_among = partial(choose_before, databases, moment, ended, is_undo)
        while True:
            for database in databases:
                database.backups[:] = [backup for backup in database.backups if backup.label not in left_out]
            choice, warnings = choose_from_newest(databases, moment, read_segments, choose_among)
            if not repositories.is_void(choice):
                require_usable_version(repositories.version_of(choice), text_or_empty(RECORD).strip())
                return choice, warnings
            left_out.add(choice.label)
            repositories.warnings.append(f"backup {choice.label} is void: the archive has WAL of another history")

    try:
        try:
            choice, warnings = choose()
        except MissingWal:
            time.sleep(LATE_SEGMENT)
            choice, warnings = choose()
    except NoBackup as error:
        raise Failed("; ".join([str(error), *repositories.warnings])) from None
    except subprocess.SubprocessError as error:
        raise Failed(f"the backups cannot be read: {error}".strip()) from None
    return choice, [f"warning: {warning}" for warning in (*repositories.warnings, *warnings)]
