"""Watches over the backups that this server keeps. A timer runs this every five minutes.

`watch since` prints the Unix time from which on the database can go back to any second, or nothing.
`watch room` makes room for another backup, or fails.
`watch expire` deletes the backups that are older than the site keeps them.

It tells the monitors how far back the database can go. It makes a new backup when WAL is missing or the last one is too
old, and deletes old backups before they fill the disk of the database.

A backup is good unless pgBackRest has marked it for a corrupt page. None is deleted without a newer good full one.
"""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Collection
from functools import partial

from colonnade.onhost.lib.files import free_bytes, remove
from colonnade.onhost.lib.metrics import Sample, write_metrics
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.repository import run_pgbackrest
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.wal import number_of, timeline_of
from colonnade.onhost.lib.wal_archive import WalArchive, folder_of, position_of
from colonnade.onhost.programs.pgbackrest.keeper import (
    DAY,
    DUE,
    FAILED,
    LOCKED,
    Backup,
    Contents,
    NoRepository,
    Settings,
    command,
    contents_of,
    read_info,
    repository_lock,
)
from colonnade.onhost.programs.pgbackrest.other_history import has_other_history
from colonnade.onhost.programs.pgbackrest.segment_map import SegmentMap, load_folders, read_map, save_folders

# Files in the state folder.
PRUNED, GAP, FOLDERS = "pruned", "gap", "folders.json"
# So many older folders does one run get to know: three months of a site with writes.
NEW_FOLDERS = 512
# Of the disk; below the first the oldest backups go, below the second also the WAL before the newest one.
LITTLE_ROOM, NO_ROOM = 0.2, 0.1
# Seconds; they are made each day, within 20 minutes of their hour.
OVERDUE = 26 * 3600
# Seconds after which a backup that failed is tried again.
RETRY = 3600
# Of `verify`, `restore --beside`, `deploy --rehearse` and an unfinished restore, beside PostgreSQL's own folder.
COPIES = tuple(f"/var/lib/postgresql/{name}" for name in ("verification", "beside", "rehearsal", "kept"))
HELP = {
    "colonnade_backup_storage_up": "1 when the storage of the backups answers",
    "colonnade_backup_oldest_timestamp_seconds": "the database can go back to any second since",
    "colonnade_backup_newest_timestamp_seconds": "end of the newest good backup",
    "colonnade_backup_archived_timestamp_seconds": "when the newest WAL was archived",
    "colonnade_backup_gap": "1 while WAL is missing since the newest good backup",
    "colonnade_backup_gap_timestamp_seconds": "when WAL was last found missing; 0 if never",
    "colonnade_backup_failed": "1 when the last backup failed, or has corrupt pages",
    "colonnade_backup_pruned_timestamp_seconds": "when backups or WAL were last deleted for lack of room",
    "colonnade_backup_other_history": "1 on the primary while the archive has WAL that the database has not written",
    "colonnade_backup_wal_waits": "1 on the primary while its last complete WAL segment is not in the archive",
}
ERRORS = (subprocess.SubprocessError, ValueError, KeyError, IndexError)


class Busy(Exception):
    """A backup runs, so nothing can be deleted."""


def main() -> None:
    settings: Settings = read_settings()
    pgbackrest = Backups(settings)
    try:
        match sys.argv[1:]:
            case ["since"]:
                contents = pgbackrest.contents()
                if not has_other_history(settings["data"], contents) and (usable := good(contents.backups)):
                    print(continuous_since(usable, pgbackrest.segments(contents, None)))
            case ["room"]:
                if folder := settings["folder"]:
                    sys.exit(room_for_backup(pgbackrest, folder, size_of(settings["data"], skip="pg_wal")))
            case ["expire"]:
                pgbackrest.expire(time.time() - settings["days"] * DAY)
            case []:
                watch(pgbackrest, settings)
            case _:
                sys.exit("usage: watch [since | room | expire]")
    except Busy:
        sys.exit(LOCKED)


def watch(pgbackrest: Backups, settings: Settings) -> None:
    """Frees disk space if needed, publishes the backups' metrics, and requests a backup if one is due."""
    state = settings["state"]
    # First, because a full disk has no room for the report. A failure must not keep the report from the monitors.
    if settings["folder"]:
        try:
            make_room(pgbackrest, free_share(settings["folder"]))
        except (Busy, OSError, *ERRORS) as error:
            print(f"<4>the disk has little room, and no backup could be deleted: {error!r}")
    try:
        contents = pgbackrest.contents()
        backups, archived = contents.backups, pgbackrest.segments(contents, NEW_FOLDERS)
    except ERRORS as error:
        report(state, {"colonnade_backup_storage_up": 0})
        print(f"<4>the backups cannot be read: {error}")
        if isinstance(error, NoRepository):
            request_backup(state)
        return
    save_folders(f"{state}/{FOLDERS}", contents.identifiers[-1], archived, first_recent_folder(contents))
    failed_at, last_segment = modified(f"{state}/{FAILED}"), last_complete_segment(settings["data"])
    gauges = gauges_of(backups, archived, failed_at)
    gauges["colonnade_backup_wal_waits"] = int(bool(last_segment) and last_segment not in archived)
    gauges["colonnade_backup_other_history"] = int(has_other_history(settings["data"], contents))
    # The next backup may close a gap before a monitor has seen it.
    if gauges["colonnade_backup_gap"]:
        open(f"{state}/{GAP}", "w").close()
    gauges["colonnade_backup_gap_timestamp_seconds"] = modified(f"{state}/{GAP}")
    if pruned_at := modified(f"{state}/{PRUNED}"):
        gauges["colonnade_backup_pruned_timestamp_seconds"] = pruned_at
    report(state, gauges)
    if is_due(backups, archived, failed_at, time.time()):
        request_backup(state)


def gauges_of(backups: list[Backup], archived: SegmentMap, failed_at: int) -> dict[str, int]:
    """Returns the metrics of the backups and of the archive, by name."""
    usable = good(backups)
    has_failed = backups[-1]["error"] or failed_at >= ended(backups[-1]) if backups else failed_at > 0
    gauges = {
        "colonnade_backup_storage_up": 1,
        "colonnade_backup_gap": int(bool(usable) and archived.has_gap_after(usable[-1]["archive"]["stop"])),
        "colonnade_backup_failed": int(has_failed),
    }
    if usable:
        gauges["colonnade_backup_oldest_timestamp_seconds"] = continuous_since(usable, archived)
        gauges["colonnade_backup_newest_timestamp_seconds"] = ended(usable[-1])
    if archived.newest:
        gauges["colonnade_backup_archived_timestamp_seconds"] = archived.newest
    return gauges


def is_due(backups: list[Backup], archived: SegmentMap, failed_at: int, now: float) -> bool:
    """Decides whether to start a backup. A marked one counts here: the next would copy the same bad page again."""
    if not backups or archived.has_gap_after(backups[-1]["archive"]["stop"]):
        return True
    return now - ended(backups[-1]) > OVERDUE or ended(backups[-1]) <= failed_at < now - RETRY


def good(backups: list[Backup]) -> list[Backup]:
    """Returns the backups in which pgBackRest has found no error."""
    return [backup for backup in backups if not backup["error"]]


def continuous_since(backups: list[Backup], archived: SegmentMap) -> int:
    """Returns the end of the oldest backup after which no WAL is missing, or else that of the newest backup."""
    whole = (backup for backup in backups if not archived.has_gap_after(backup["archive"]["stop"]))
    return ended(next(whole, backups[-1]))


def ended(backup: Backup) -> int:
    """Returns the Unix time at which the backup ended."""
    return int(backup["timestamp"]["stop"])


def first_recent_folder(contents: Contents) -> str:
    """Returns the first folder of the archive in which a gap calls for an alert or for a new backup."""
    newest = (*contents.backups[-1:], *good(contents.backups)[-1:])
    folders = (*(folder_of(backup["archive"]["stop"]) for backup in newest), *contents.archive.folders[-1:])
    return min(folders, default="")


def has_own_wal(archive: WalArchive, backup: Backup) -> bool:
    """Returns whether the archive has the WAL that was written during the backup."""
    first, last = backup["archive"]["start"], backup["archive"]["stop"]
    folders = (name for name in archive.folders if position_of(first) <= position_of(name) <= position_of(last))
    return is_whole(archive.segments(folders), first, last)


def is_whole(segments: Collection[str], first: str, last: str) -> bool:
    """Returns whether no segment from the first to the last is missing."""
    present = {number_of(name) for name in segments if timeline_of(name) >= timeline_of(first)}
    return present.issuperset(range(number_of(first), number_of(last) + 1))


def last_complete_segment(data: str) -> str:
    """Returns the newest segment that the primary has handed to the archive. Empty on a replica."""
    with contextlib.suppress(FileNotFoundError):
        if not os.path.exists(f"{data}/standby.signal"):
            names = os.listdir(f"{data}/pg_wal/archive_status")
            return max((name[:24] for name in names if re.fullmatch(r"[0-9A-F]{24}\.(ready|done)", name)), default="")
    return ""


def retention(
    backups: list[Backup], has_wal: Callable[[Backup], bool], limit: float, *, newest_wal: bool = False
) -> tuple[str, ...]:
    """Returns options for `pgbackrest expire` that keep all from the last good full backup that ended by `limit`.

    With `newest_wal`, the WAL before the newest good backup goes too. Without such a full backup there are no options.
    pgBackRest counts marked backups like good ones, so the numbers include them.
    """
    usable = good(backups)[::-1]
    bases = (backup for backup in usable if backup["type"] == "full" and ended(backup) <= limit)
    # `has_wal` asks the storage, so only until the first backup that has its WAL.
    if not (base := next(filter(has_wal, bases), None)):
        return ()
    kept = backups[backups.index(base) :]
    fulls = sum(backup["type"] == "full" for backup in kept)
    options = ("--repo1-retention-full-type=count", f"--repo1-retention-full={fulls}")
    if not newest_wal:
        return options
    since_newest = len(backups) - backups.index(next(filter(has_wal, usable)))
    return (*options, "--repo1-retention-archive-type=incr", f"--repo1-retention-archive={since_newest}")


def make_room(pgbackrest: Backups, free: float) -> None:
    """Deletes old backups if only this share of the disk is free. The database has the same disk, and comes first."""
    if free < LITTLE_ROOM and prune(pgbackrest, newest_wal=free < NO_ROOM):
        print(f"<4>{free:.0%} of the disk is free: older backups are deleted")


def prune(pgbackrest: Backups, *, newest_wal: bool) -> bool:
    """Deletes all that is older than the newest good full backup. Returns whether there was any."""
    backups, segments = pgbackrest.everything()
    if not pgbackrest.expire(time.time(), newest_wal=newest_wal):
        return False
    backups_left, segments_left = pgbackrest.everything()
    # WAL from before the oldest backup is of no use, and does not count.
    first = min((backup["archive"]["start"] for backup in backups), default="")
    has_lost_wal = any(name >= first for name in segments - segments_left)
    if all(backup in backups_left for backup in backups) and not has_lost_wal:
        return False
    remove(f"{pgbackrest.state}/{FOLDERS}")
    open(f"{pgbackrest.state}/{PRUNED}", "w").close()
    return True


def room_for_backup(pgbackrest: Backups, folder: str, needed: int) -> str | None:
    """Makes room for a backup, or returns an error. A new backup is worth more than all but the last good backup."""
    if free_bytes(folder) + size_of_copies(folder) < needed and prune(pgbackrest, newest_wal=True):
        print("<4>older backups are deleted to make room for a new one")
    if free_bytes(folder) >= needed:
        return None
    sizes = f"it may need {format_size(needed)}, and {format_size(free_bytes(folder))} are free"
    if size_of_copies(folder):
        return f"there is no room for a backup beside the copy of the database: {sizes}; colonnade restore --end-beside"
    return f"there is no room for another backup: {sizes}; make the disk larger, or write backups to a bucket"


def free_share(folder: str) -> float:
    """Returns the free share of the disk. A copy of the database counts as free: it must not cost a backup."""
    # Before and after the look at the disk, because a copy grows, and is removed.
    before, disk, after = size_of_copies(folder), os.statvfs(folder), size_of_copies(folder)
    return (disk.f_bavail + max(before, after) / disk.f_frsize) / disk.f_blocks


def size_of_copies(folder: str) -> int:
    """Returns the bytes of the copies on a disk of the same size. Subvolumes of one disk differ in device numbers."""
    size = 0
    for copy in COPIES:
        with contextlib.suppress(FileNotFoundError):
            size += size_of(copy) if os.statvfs(copy).f_blocks == os.statvfs(folder).f_blocks else 0
    return size


def size_of(top: str, skip: str = "") -> int:
    """Returns the bytes on disk below `top`, without folders named `skip`."""
    size = 0
    for folder, folders, names in os.walk(top):
        folders[:] = [name for name in folders if name != skip]
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                size += os.lstat(f"{folder}/{name}").st_blocks * 512
    return size


class Backups:
    """What pgBackRest keeps here."""

    def __init__(self, settings: Settings) -> None:
        self.settings, self.state = settings, settings["state"]

    def contents(self) -> Contents:
        return contents_of(self.settings, read_info(self.settings))

    def segments(self, contents: Contents, limit: int | None) -> SegmentMap:
        """Returns which segments the archive has. It lists at most `limit` older folders that no earlier run knows."""
        known = load_folders(f"{self.state}/{FOLDERS}", contents.identifiers[-1])
        return read_map(contents.archive, known, first_recent_folder(contents), limit)

    def everything(self) -> tuple[list[Backup], set[str]]:
        """Returns all backups and segments. This is for a repository on this disk, which pruning keeps small."""
        backups, archive, _ = self.contents()
        return backups, set(archive.segments(archive.folders))

    def expire(self, limit: float, *, newest_wal: bool = False) -> bool:
        """Deletes what `retention` does not keep. Returns False if no backup can replace the older backups."""
        # The options count from the newest backup, so `backup` must not add one meanwhile.
        with repository_lock(self.state) as is_held:
            if not is_held:
                raise Busy
            backups, archive, _ = self.contents()
            if not (options := retention(backups, partial(has_own_wal, archive), limit, newest_wal=newest_wal)):
                return False
            # No time limit: a bucket takes long to delete a week of WAL, and pgBackRest limits each request.
            expired = run_pgbackrest(*command(self.settings, "expire", *options), stdout=None, timeout=None)
            if expired.returncode == LOCKED:
                raise Busy
            if expired.returncode:
                raise subprocess.SubprocessError(expired.stderr.decode(errors="replace").strip())
            return True


def modified(path: str) -> int:
    """Returns the Unix time at which a file was written, or 0 without it."""
    try:
        return int(os.stat(path).st_mtime)
    except FileNotFoundError:
        return 0


def request_backup(folder: str) -> None:
    open(f"{folder}/{DUE}", "w").close()


def report(folder: str, values: dict[str, int]) -> None:
    """Writes the metrics, which the unit copies for node-exporter, and withdraws the request for a backup."""
    remove(f"{folder}/{DUE}")
    write_metrics(f"{folder}/watch.prom", (Sample(name, value) for name, value in values.items()), HELP)
