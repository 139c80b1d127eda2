#!/usr/bin/python3 -IS
# managed by colonnade: change colonnade.toml and apply, not this file
"""Watches over the backups that this server keeps. A timer runs this every five minutes.

`watch gap FIRST [LAST]` fails if WAL is missing between these two segments, or after the first.
`watch since` prints the Unix time from which on the database can go back to any second.
`watch room` makes room for another backup, or fails.

It tells the monitors how far back the database can go. It makes a new backup when WAL is missing or the last one is too
old, and deletes old backups before they fill the disk of the database.
"""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
import time

DUE = "backup-due"
SETTINGS = f"{__file__}.json"
# Of the disk; below the first the oldest backups go, below the second everything that the newest one does not need.
LITTLE_ROOM, NO_ROOM = 0.2, 0.1
# Seconds; they are made each day, within 20 minutes of their hour.
OVERDUE = 26 * 3600
# Of `verify` and `restore --beside`, beside PostgreSQL's own folder.
COPIES = ("/var/lib/postgresql/verification", "/var/lib/postgresql/beside")
KEEP_ONE = ("--repo1-retention-full-type=count", "--repo1-retention-full=1")
NEWEST_WAL = ("--repo1-retention-archive-type=incr", "--repo1-retention-archive=1")
HELP = {
    "colonnade_backup_storage_up": "1 when the storage of the backups answers",
    "colonnade_backup_oldest_timestamp_seconds": "the database can go back to any second since",
    "colonnade_backup_newest_timestamp_seconds": "end of the newest backup",
    "colonnade_backup_archived_timestamp_seconds": "when the newest WAL was archived",
    "colonnade_backup_gap": "1 while WAL is missing since the newest backup",
}


class NoRepository(ValueError):
    """The storage answers, and is empty. A backup creates the repository."""


def main() -> None:
    with open(SETTINGS) as file:
        settings = json.load(file)
    pgbackrest = Backups(settings["config"], settings["stanza"])
    if sys.argv[1:2] == ["gap"]:
        first, last = sys.argv[2], (sys.argv[3:] or [""])[0]
        sys.exit(is_missing(pgbackrest.archived(), first, last))
    if sys.argv[1:2] == ["since"]:
        print(continuous_since(pgbackrest.backups(), pgbackrest.archived()))
        return
    if sys.argv[1:2] == ["room"]:
        sys.exit(room_for_backup(pgbackrest, settings["folder"], size_of(settings["data"], skip="pg_wal")))
    try:
        backups, archived = pgbackrest.backups(), pgbackrest.archived()
    except (subprocess.SubprocessError, ValueError, KeyError, IndexError) as error:
        report(settings["state"], {"colonnade_backup_storage_up": 0})
        print(f"<4>the backups cannot be read: {error}")
        if isinstance(error, NoRepository):
            request_backup(settings["state"])
        return
    gap = bool(backups) and is_missing(archived, backups[-1]["archive"]["stop"])
    report(settings["state"], numbers(backups, archived, gap))
    if gap or not backups or time.time() - ended(backups[-1]) > OVERDUE:
        request_backup(settings["state"])
    if settings["folder"]:
        make_room(pgbackrest, free_share(settings["folder"]))


def numbers(backups: list, archived: dict, gap: bool) -> dict:
    gauges = {"colonnade_backup_storage_up": 1, "colonnade_backup_gap": int(gap)}
    if backups:
        gauges["colonnade_backup_oldest_timestamp_seconds"] = continuous_since(backups, archived)
        gauges["colonnade_backup_newest_timestamp_seconds"] = ended(backups[-1])
    if archived:
        gauges["colonnade_backup_archived_timestamp_seconds"] = max(archived.values())
    return gauges


def continuous_since(backups: list, archived: dict) -> int:
    """The end of the oldest backup after which no WAL is missing; of the newest one when there is none."""
    whole = (backup for backup in backups if not is_missing(archived, backup["archive"]["stop"]))
    return ended(next(whole, backups[-1]))


def ended(backup: dict) -> int:
    return int(backup["timestamp"]["stop"])


def segment_number(name: str) -> int:
    """Of `0000000100000002000000A7`: a timeline, and the two halves of the number."""
    return int(name[8:16], 16) * 256 + int(name[16:24], 16)


def is_missing(archived: dict, first: str, last: str = "") -> bool:
    """Whether there is a gap in the WAL between these segments, or after the first. `archived`: segments by number."""
    begin = segment_number(first)
    end = segment_number(last) if last else max(archived, default=begin - 1)
    return any(number not in archived for number in range(begin, end + 1))


def make_room(pgbackrest: Backups, free: float) -> None:
    """The database has the same disk, and comes first."""
    if free < LITTLE_ROOM:
        pgbackrest.expire(*KEEP_ONE, *(NEWEST_WAL if free < NO_ROOM else ()))
        print(f"<4>{free:.0%} of the disk is free: older backups are deleted")


def room_for_backup(pgbackrest: Backups, folder: str, needed: int) -> str | None:
    """The error, if there is none. A new backup is worth more than all older ones but the last."""
    if free_bytes(folder) + size_of_copies(folder) < needed:
        pgbackrest.expire(*KEEP_ONE, *NEWEST_WAL)
    if free_bytes(folder) >= needed:
        return None
    if size_of_copies(folder):
        return "there is no room for another backup beside the copy of the database: colonnade restore --end-beside"
    return "there is no room for another backup: make the disk larger, or write them to a bucket"


def free_share(folder: str) -> float:
    """A copy of the database counts as free: to verify or read one backup must not cost another."""
    # Before and after the look at the disk, because a copy grows, and is removed.
    before, disk, after = size_of_copies(folder), os.statvfs(folder), size_of_copies(folder)
    return (disk.f_bavail + max(before, after) / disk.f_frsize) / disk.f_blocks


def free_bytes(folder: str) -> int:
    disk = os.statvfs(folder)
    return disk.f_bavail * disk.f_frsize


def size_of_copies(folder: str) -> int:
    """Of those on a disk of the same size. Subvolumes and overlays have device numbers of their own on one disk."""
    size = 0
    for copy in COPIES:
        with contextlib.suppress(FileNotFoundError):
            size += size_of(copy) if os.statvfs(copy).f_blocks == os.statvfs(folder).f_blocks else 0
    return size


def size_of(top: str, skip: str = "") -> int:
    size = 0
    for folder, folders, names in os.walk(top):
        folders[:] = [name for name in folders if name != skip]
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                size += os.lstat(f"{folder}/{name}").st_blocks * 512
    return size


class Backups:
    """What pgBackRest keeps here."""

    def __init__(self, config: str, stanza: str) -> None:
        self.stanza = stanza
        self.options = (f"--config={config}", f"--stanza={stanza}")

    def backups(self) -> list:
        """The oldest first."""
        (stanza,) = json.loads(self.ask("info", "--output=json"))
        # 0: healthy; 1: no repository; 2: no backup yet.
        if stanza["status"]["code"] == 1:
            raise NoRepository(stanza["status"]["message"])
        if stanza["status"]["code"] not in (0, 2):
            raise ValueError(stanza["status"]["message"])
        return [backup for backup in stanza["backup"] if not backup["error"]]

    def archived(self) -> dict:
        """Unix time of each WAL segment, by its number."""
        options = ("--recurse", "--filter=/[0-9A-F]{24}-[^/]*$", "--output=json")
        files = json.loads(self.ask("repo-ls", *options, f"archive/{self.stanza}"))
        return {segment_number(path.rpartition("/")[2]): file["time"] for path, file in files.items()}

    def expire(self, *retention: str) -> None:
        self.ask("expire", *retention)

    def ask(self, command: str, *options: str) -> str:
        words = ("pgbackrest", *self.options, command, *options)
        return subprocess.run(words, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout


def request_backup(folder: str) -> None:
    open(f"{folder}/{DUE}", "w").close()


def report(folder: str, values: dict) -> None:
    """For node-exporter. The unit copies it, and starts a backup if one is due."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(f"{folder}/{DUE}")
    with open(f"{folder}/watch.prom", "w") as file:
        for name, value in values.items():
            file.write(f"# HELP {name} {HELP[name]}\n# TYPE {name} gauge\n{name} {value}\n")


if __name__ == "__main__":
    main()
