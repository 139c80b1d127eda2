"""Backs the database up into this server's repository: `backup [first|full|diff]`.

Without a word it makes a full backup on Sundays, and on other days copies what has changed since then.

pgBackRest only warns of a corrupt page, marks the backup and exits with 0. This program then reports the member that
has the page, repeats the backup from another member, and exits with 1.
"""

from __future__ import annotations

import contextlib
import os
import random
import re
import signal
import subprocess
import sys
import time

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.files import remove
from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.lib.repository import repeat_throttled
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.void_backups import is_void
from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.damage import (
    confirm_damage,
    describe_damage,
    likely_source,
    members_to_leave_out,
    read_marks,
)
from colonnade.onhost.programs.pgbackrest.keeper import (
    DAY,
    FAILED,
    LOCKED,
    NEW_ARCHIVE,
    NO_REPOSITORY,
    OTHER_HISTORY,
    UNREADABLE,
    Backup,
    Settings,
    command,
    contents_of,
    current_backups,
    read_info,
    repository_lock,
)
from colonnade.onhost.programs.pgbackrest.other_history import has_other_history
from colonnade.onhost.programs.pgbackrest.storage import refused_write

# In the state folder. `colonnade backup now --full` writes it.
FULL_DUE = "full-due"
# Exit statuses of pgBackRest. While the other keeper makes a backup, members are locked: 50, or 56 when the primary is
# one of them. 56 and 101 also come from a failover.
OTHER_DATABASE, TEMPORARY = 28, (LOCKED, 56, 101)
# The other keeper's backup holds the usual lock, and may wait for WAL that waits for this repository.
OWN_LOCK = "--lock-path=/var/spool/pgbackrest/creation"
SUNDAY = 6


class BackupError(Exception):
    """No backup was made."""


def main() -> None:
    if sys.argv[1:] not in ([], ["first"], ["full"], ["diff"]):
        sys.exit("usage: backup [first|full|diff]")
    if os.getuid() == 0:
        os.execvp(AS_POSTGRES[0], [*AS_POSTGRES, *sys.argv])  # noqa: S606
    settings: Settings = read_settings(beside_launcher("watch.json"))
    # A bucket has one backup for all: the primary's server makes it.
    if not settings["folder"] and is_replica(settings):
        return
    try:
        is_clean = back_up(settings, "".join(sys.argv[1:]))
    except (BackupError, subprocess.SubprocessError) as error:
        with contextlib.suppress(OSError):
            open(f"{settings['state']}/{FAILED}", "w").close()
        sys.exit(f"the backup failed: {error}")
    sys.exit(0 if is_clean else 1)


def back_up(settings: Settings, wanted: str) -> bool:
    """Copies one member after the other until a backup is good. Returns whether the first backup was."""
    # `first` runs again when the members change. The primary may be a new member, whose pgBackRest starts after this.
    if wanted == "first" and settings["folder"] and info(settings)["backup"]:
        return True
    # No repository: the storage did not answer at the first apply, or was emptied.
    if wanted == "first" or info(settings)["status"]["code"] == NO_REPOSITORY:
        create_repository(settings)
        if info(settings)["backup"]:
            return True
        wanted = "full"
    if os.path.exists(f"{settings['state']}/{FULL_DUE}"):
        wanted = "full"
    # With a bucket that refuses writes, pgBackRest would wait for the archive for half an hour.
    if not settings["folder"] and refused_write():
        raise BackupError("the bucket refuses writes: check its quota and the rights of its key")
    if writes_other_history(settings):
        raise BackupError(f"{OTHER_HISTORY}: {NEW_ARCHIVE}")
    members = member_names(settings)
    corrupt = set(read_marks(settings))
    is_clean = True
    while True:
        has_source = not corrupt.issuperset(members)
        backup_type = choose_type(info(settings)["backup"], wanted, time.time(), has_source=has_source)
        backup, source = copy_database(settings, backup_type, corrupt)
        require_own_wal(settings, backup["label"])
        for name in (FAILED, *((FULL_DUE,) if backup["type"] == "full" else ())):
            remove(f"{settings['state']}/{name}")
        if not backup["error"]:
            break
        confirmed = report_damage(settings, backup["label"], source)
        left_out = members_to_leave_out(members, source, confirmed, corrupt)
        # pgBackRest copies from the primary only when no replica is left.
        if left_out <= {primary(settings)}:
            log("no other member can be copied: the last good backup stays")
            return False
        log("the backup is repeated from another member")
        corrupt |= left_out
        is_clean = False
    # While the other keeper holds pgBackRest's lock, the old backups stay until the next one.
    if subprocess.run([beside_launcher("watch"), "expire"]).returncode not in (0, LOCKED):
        sys.exit("the backup is made, but older ones could not be deleted")
    return is_clean


def writes_other_history(settings: Settings) -> bool:
    """Returns whether the archive has WAL of another history. A repository in another state fails the backup later."""
    try:
        return has_other_history(settings["data"], contents_of(settings, read_info(settings)))
    except ValueError:
        return False


def choose_type(backups: list[Backup], wanted: str, now: float, *, has_source: bool) -> str:
    """Returns `full` or `diff`. `has_source` says whether any member is not known to be corrupt."""
    fulls = [backup for backup in backups if backup["type"] == "full"]
    if wanted == "full" or not fulls:
        return "full"
    # Another full backup would be marked too, and nothing expires meanwhile.
    if not has_source:
        return "diff"
    # A diff would take the bad pages over from its full backup.
    if fulls[-1]["error"]:
        return "full"
    age = now - fulls[-1]["timestamp"]["stop"]
    is_sunday = time.localtime(now).tm_wday == SUNDAY
    # Once on a Sunday, or as soon as possible when that was missed.
    return wanted or ("full" if age > (DAY if is_sunday else 8 * DAY) else "diff")


def create_repository(settings: Settings) -> None:
    """Runs `stanza-create` up to 30 times. Raises `BackupError` if it fails or finds another database's backups."""
    # The primary may have started a moment ago.
    for _ in range(30):
        status = pgbackrest(settings, OWN_LOCK, "stanza-create")
        if status == 0:
            return
        if status == OTHER_DATABASE:
            raise BackupError("the bucket has backups of another database: restore --from-nothing brings it back")
        time.sleep(2)
    raise BackupError(f"the repository cannot be created: pgBackRest exited with {status}")


def copy_database(settings: Settings, backup_type: str, corrupt: set[str]) -> tuple[Backup, str]:
    """Makes one backup. Returns its entry in `pgbackrest info`, and the member that was probably copied."""
    for _ in range(60):
        status = try_backup(settings, f"--type={backup_type}", *without_replicas(settings, corrupt))
        if status not in TEMPORARY:
            break
        # Both keepers may have begun in the same moment, so they wait for different times.
        time.sleep(random.randint(3, 9))  # noqa: S311
    source = likely_source(member_names(settings), primary(settings), corrupt)
    if status and status not in TEMPORARY:
        # pgBackRest copies from the first replica that answers, even a stuck one. A bulk load delays the archive, too.
        log("again, from the primary")
        source = primary(settings)
        status = try_backup(settings, f"--type={backup_type}", "--backup-standby=n", "--archive-timeout=1800")
    if status:
        raise BackupError(f"pgBackRest exited with {status}")
    if not (backups := info(settings)["backup"]):
        raise BackupError("pgBackRest does not list the backup that it has made")
    return backups[-1], source


def require_own_wal(settings: Settings, label: str) -> None:
    """Deletes a void backup and raises BackupError. Retention would otherwise give up good backups for it."""
    if is_void(command(settings), info(settings), label):
        keep_others = ("--repo1-retention-full-type=count", "--repo1-retention-full=9999999")
        pgbackrest(settings, OWN_LOCK, *keep_others, f"--set={label}", "expire")
        raise BackupError(f"backup {label} is void, because {OTHER_HISTORY}: {NEW_ARCHIVE}")


def try_backup(settings: Settings, *options: str) -> int:
    """Makes room and runs one backup. Returns the exit status of pgBackRest."""
    status = subprocess.run([beside_launcher("watch"), "room"]).returncode if settings["folder"] else 0
    if status not in (0, LOCKED):
        raise BackupError("it has no room")
    with repository_lock(settings["state"]) as is_held:
        if status or not is_held:
            return LOCKED
        # pgBackRest's own retention counts marked backups as good ones.
        words = ("--no-expire-auto", *options, "backup")
        status = pgbackrest(settings, *words)
        if status == -signal.SIGSEGV:
            # pgBackRest 2.55 crashes in its warning about a file with several bad pages.
            log("pgBackRest has crashed: again, without warnings")
            status = pgbackrest(settings, "--log-level-console=error", "--no-resume", *words)
        return status


def without_replicas(settings: Settings, names: set[str]) -> list[str]:
    """Returns options with which pgBackRest does not reach these members. It must always reach the primary."""
    left_out = names - {primary(settings)}
    numbers = (number for number, member in enumerate(settings["members"], 1) if member["name"] in left_out)
    return [f"--pg{number}-socket-path=/left-out-as-corrupt" for number in numbers]


def member_names(settings: Settings) -> list[str]:
    return [member["name"] for member in settings["members"]]


def is_replica(settings: Settings) -> bool:
    return os.path.exists(f"{settings['data']}/standby.signal")


def primary(settings: Settings) -> str:
    """Returns the name of the member that this server's PostgreSQL follows, or its own. Empty if it follows none."""
    if not is_replica(settings):
        return settings["members"][0]["name"]
    with open(f"{settings['data']}/postgresql.conf") as file:
        addresses = re.findall(r"^primary_conninfo = .*\bhost=([^\s']+)", file.read(), re.MULTILINE)
    return next((member["name"] for member in settings["members"] if member["address"] in addresses), "")


def report_damage(settings: Settings, label: str, source: str) -> set[str]:
    """Reports the bad files of a marked backup, and notes them for `backup list`. Returns the members with them."""
    files = info(settings, f"--set={label}")["backup"][0]["error-list"]
    confirmed = confirm_damage(settings, files, source)
    damage = describe_damage(confirmed, files)
    log(f"<3>backup {label} is corrupt: {damage}")
    with repository_lock(settings["state"]) as is_held:
        if is_held:
            pgbackrest(settings, OWN_LOCK, f"--set={label}", f"--annotation=damage={damage}", "annotate")
    return confirmed


def info(settings: Settings, *options: str) -> Document:
    """Returns the repository's status, and the backups of the newest database."""
    stanza = read_info(settings, *options)
    if stanza["status"]["code"] == UNREADABLE:
        raise BackupError(f"the backups cannot be read: {stanza['repo'][0]['status']['message']!a}")
    return {**stanza, "backup": current_backups(stanza)}


def pgbackrest(settings: Settings, *words: str) -> int:
    """Runs pgBackRest and passes its lines on as they come. Returns its exit status. A throttled backup resumes."""

    def attempt() -> tuple[int, str]:
        """Returns the exit status, and the output of a failure."""
        lines = []
        with subprocess.Popen(command(settings, *words), stdout=subprocess.PIPE, errors="replace") as process:
            for line in process.stdout or ():
                log(line.rstrip())
                lines.append(line)
        return process.returncode, "".join(lines) if process.returncode else ""

    return repeat_throttled(attempt, lambda result: result[1])[0]
