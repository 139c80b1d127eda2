"""Runs the database of a site that stands by: docs/design/standby.md.

`follow restore` replaces the data by the partner's newest backup. Data with commits of its own is exported first.
A follower's data stays until the backup has started.
`follow run` becomes the PostgreSQL that replays the partner's archive.
`follow checkpoint` lets that PostgreSQL write what it has replayed.
`follow promote TIMELINE` and `follow replica` end it, and leave data for the next primary or for a replica.
`follow packages` installs what the follower needs if the partner has an older PostgreSQL.
`follow last-wal` archives the rest of a former primary's WAL, and prints the timeline and where its commits end.
"""

from __future__ import annotations

import glob
import os
import signal
import sys
import time
from contextlib import suppress

from colonnade.onhost.lib.commands import call, output, succeeds
from colonnade.onhost.lib.files import flush, remove, rename, write_atomically
from colonnade.onhost.lib.own_files import beside_launcher
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.standby_paths import (
    CONVERTED,
    DISPENSABLE,
    EXPORTS,
    FOLLOWER,
    FOLLOWER_SOCKETS,
    FOLLOWS,
    FROZEN,
    STANDS_BY,
    STATE,
)
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.wal import history_name, parse_position, timeline_of
from colonnade.onhost.programs.pgbackrest.alone import OwnData, require_no_patroni
from colonnade.onhost.programs.pgbackrest.commands import log, pgbackrest_output
from colonnade.onhost.programs.pgbackrest.followed_version import install_followed_version
from colonnade.onhost.programs.pgbackrest.replay import LIMITS, begin_program
from colonnade.onhost.steps.kept_data import discard_kept, keep_data, kept_kind, put_back

# The newest timeline in this site's own folder of the bucket, which the partner may never have known.
OWN_TIMELINE = f"{STATE}/own-timeline"
DATABASES = "SELECT datname FROM pg_database WHERE NOT datistemplate AND oid <> 5"
PAGE_HEADER = 40


def main(*words: str) -> None:
    data = OwnData(begin_program())
    if words == ("packages",):
        install_followed_version(data)
        return
    if not os.path.exists(STANDS_BY):
        sys.exit("this site serves")
    if words != ("run",):
        require_no_patroni()
    match words:
        case ["restore"]:
            restore(data)
        case ["run"]:
            become_follower(data)
        case ["checkpoint"]:
            call(*AS_POSTGRES, *psql("-c", "CHECKPOINT", sockets=FOLLOWER_SOCKETS))
        case ["promote", timeline]:
            promote(data, int(timeline))
        case ["replica"]:
            stop_following()
            if data.is_older:
                replace_data(data, None)
        case ["last-wal"]:
            archive_last_wal(data)
        case _:
            sys.exit("usage: follow restore|run|checkpoint|promote TIMELINE|replica|packages|last-wal")


def own_pgbackrest(data: OwnData) -> tuple[str, ...]:
    """Returns the first words of a command for this site's own archive."""
    return (*AS_POSTGRES, "pgbackrest", f"--config={data.settings['config']}")


def restore(data: OwnData) -> None:
    """Restores the partner's newest backup, and begins to follow. After a failure, the former data is put back."""
    choice = data.choose_newest()
    write_atomically(OWN_TIMELINE, newest_own_history(data).removesuffix(".history") + "\n")
    call("systemctl", "stop", FOLLOWER)
    if os.path.exists(FOLLOWS):
        discard_kept()
        log("progress: copies the follower's data")
        keep_data(data.folder, "member")
    remove(FOLLOWS)
    flush(STATE)
    call(beside_launcher("convert"), "stop")
    if os.path.exists(f"{data.folder}/PG_VERSION") and not os.path.exists(DISPENSABLE):
        export_databases(data)
    write_atomically(DISPENSABLE, "\n")
    call(*AS_POSTGRES, "mkdir", "-p", data.folder, cwd="/")
    os.chmod(data.folder, 0o700)
    remove(FROZEN, f"{STATE}/replayed")
    try:
        restore_first_that_starts(data, choice.label)
    except SystemExit:
        if kept_kind():
            put_back(data.folder)
            begin_following()
            log("the follower goes on with the data that it had")
        raise
    begin_following()


def newest_own_history(data: OwnData) -> str:
    """Returns the name of the newest history file in this site's own archive, or an empty string."""
    listing, archive = (*own_pgbackrest(data), "repo-ls"), f"archive/{data.settings['stanza']}"
    histories = []
    for database in pgbackrest_output(*listing, "--filter=^[0-9]+-[0-9]+$", archive).split():
        histories += pgbackrest_output(*listing, r"--filter=\.history$", f"{archive}/{database}").split()
    return max(histories, default="")


def restore_first_that_starts(data: OwnData, newest: str) -> None:
    """Restores the newest backup, or else the backup before it if that leads as far."""
    try:
        restore_backup(data, newest)
    except SystemExit:
        log(f"backup {newest} does not start")
        earlier = data.choose_newest(newest).label
        restore_backup(data, earlier)
        log(f"warning: backup {newest} does not start, so {earlier} was restored")


def restore_backup(data: OwnData, label: str) -> None:
    """Restores a backup, and replays its own WAL. Ends the program if the data does not become consistent."""
    remove(f"{data.folder}/postmaster.pid")
    data.restore_files("--delta", "--type=default", "--target-timeline=current", f"--set={label}")
    install_followed_version(data)
    # After a takeover they would make a replica read this site's own archive, and Patroni take the partner's settings.
    call(*AS_POSTGRES, "sed", "-i", r"/^restore_command\|^recovery_target/d", f"{data.folder}/postgresql.auto.conf")
    remove(f"{data.folder}/patroni.dynamic.json")
    # Patroni leaves empty targets on a promoted replica, and PostgreSQL then refuses the target below.
    call(*AS_POSTGRES, "sed", "-i", "/^recovery_target/d", f"{data.folder}/postgresql.conf")
    # A follower would wait for ever for WAL that it cannot use.
    data.recover(recovery_target="immediate", recovery_target_action="shutdown", recovery_target_timeline="current")
    if data.state() != "shut down in recovery":
        sys.exit("PostgreSQL has ended before the end of the backup")
    rename(f"{data.folder}/recovery.signal", f"{data.folder}/standby.signal")


def begin_following() -> None:
    write_atomically(FOLLOWS, "\n")
    call("systemctl", "start", FOLLOWER)
    discard_kept()


def export_databases(data: OwnData) -> None:
    """Ends recovery, and dumps the databases into a new folder below EXPORTS."""
    folder = time.strftime(f"{EXPORTS}/%Y-%m-%dT%H%M%SZ", time.gmtime())
    call("rm", "-rf", *glob.glob(f"{EXPORTS}/*.part"))
    call("install", "-d", "-o", "postgres", "-g", "postgres", "-m", "700", EXPORTS, f"{folder}.part")
    end_recovery(data, "latest")
    limits = {
        "max_locks_per_transaction": 4096,
        "max_prepared_transactions": data.demanded("max_prepared_transactions"),
    }
    with data.started(signal.SIGINT, autovacuum="off", **limits) as postmaster:
        if not data.await_replay(postmaster.pid, lambda: succeeds(f"{data.bin}/pg_isready", "-q", "-h", data.folder)):
            sys.exit("the former database does not start, so it cannot be exported")
        for database in output(*AS_POSTGRES, *psql("-c", DATABASES, sockets=data.folder)).splitlines():
            log(f"progress: exports {database}")
            dump = f"--file={folder}.part/{database}.dump"
            call(*AS_POSTGRES, "pg_dump", "-h", data.folder, "--format=custom", dump, database)
    rename(f"{folder}.part", folder)


def end_recovery(data: OwnData, timeline: int | str) -> None:
    """Lets a replica replay all the WAL that it has, and no more."""
    write_atomically(FROZEN, "\n")
    with suppress(FileNotFoundError):
        os.rename(f"{data.folder}/standby.signal", f"{data.folder}/recovery.signal")
    remove(f"{data.folder}/postmaster.pid")
    if os.path.exists(f"{data.folder}/recovery.signal"):
        data.recover(recovery_target_timeline=timeline)


def become_follower(data: OwnData) -> None:
    """Replaces this process by a PostgreSQL that replays the partner's archive."""
    command = data.command(
        hot_standby="on",
        unix_socket_directories=FOLLOWER_SOCKETS,
        hba_file=f"{data.folder}/pg_hba.conf",
        ident_file=f"{data.folder}/pg_ident.conf",
        primary_conninfo="",
        primary_slot_name="",
        recovery_target_timeline="latest",
        recovery_min_apply_delay=0,
        wal_retrieve_retry_interval="10s",
        # It answers queries only while it allows as much of each limit as the partner's primary did.
        **{limit: data.demanded(limit) for limit in LIMITS},
    )
    os.execvp(command[0], command)  # noqa: S606


def stop_following() -> None:
    discard_kept()
    remove(DISPENSABLE, FOLLOWS)
    flush(STATE)
    call("systemctl", "stop", FOLLOWER)


def promote(data: OwnData, timeline: int) -> None:
    """Ends the follower's recovery on a timeline that this site has not used, and marks a full backup as due."""
    if data.is_older and not os.path.exists(CONVERTED):
        sys.exit(f"the data of PostgreSQL {data.version} has not been converted")
    stop_following()
    if os.path.exists(CONVERTED):
        # A new database has an archive of its own.
        remove(OWN_TIMELINE)
        replace_data(data, CONVERTED)
    # PostgreSQL takes the first timeline without a history file, and that must be new in this site's own folder too.
    with suppress(FileNotFoundError), open(OWN_TIMELINE) as file:
        for taken in range(timeline + 1, timeline_of(file.read().strip() or "0") + 1):
            call(*AS_POSTGRES, "touch", f"{data.folder}/pg_wal/{history_name(taken)}")
    end_recovery(data, timeline)
    call(*AS_POSTGRES, "touch", data.settings["full_due"])


def replace_data(data: OwnData, successor: str | None) -> None:
    """Puts a folder in the place of the data, or an empty folder. An interruption leaves no part of either there."""
    discarded = f"{data.folder}.discarded"
    call("rm", "-rf", discarded)
    with suppress(FileNotFoundError):
        rename(data.folder, discarded)
    if successor:
        rename(successor, data.folder)
    call("install", "-d", "-o", "postgres", "-g", "postgres", "-m", "700", data.folder)
    call("rm", "-rf", discarded)


def archive_last_wal(data: OwnData) -> None:
    """Archives the WAL that a former primary has left, and prints its timeline and last position. Skips a replica."""
    if os.path.exists(f"{data.folder}/standby.signal"):
        return
    os.chdir(data.folder)
    data.finish_crash_recovery()
    for ready in sorted(glob.glob("pg_wal/archive_status/*.ready")):
        status = ready.removesuffix(".ready")
        segment = f"{data.folder}/pg_wal/{os.path.basename(status)}"
        pgbackrest_output(*own_pgbackrest(data), data.stanza, "--no-archive-async", "archive-push", segment)
        os.rename(ready, f"{status}.done")
    # A clean shutdown ends the last segment, and then writes only its checkpoint, behind a page header.
    timeline = data.control("Latest checkpoint's TimeLineID")
    log(f"{timeline} {parse_position(data.control('Latest checkpoint location')) - PAGE_HEADER}")
