"""Backups beside a database with data in it."""

from __future__ import annotations

from time import time

import pytest

from tests.lab.database import LOCAL, PATRONICTL, journal, limited, roles, rows, sql
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
ARCHIVE = "/var/lib/pgbackrest/archive/colonnade"
BACKUP = "/etc/colonnade/backups/backup"
FULL_BACKUPS = "ls /var/lib/pgbackrest/backup/colonnade | grep 'F$'"
# More than the 67 that may wait on a disk of the lab.
SEGMENTS = 90
SEGMENT = "SELECT pg_logical_emit_message(false, 'test', 'a write'), pg_sleep(0.7), pg_walfile_name(pg_switch_wal())"
# A fifth of the disk and 60 MB stay free.
FILL = "set -- $(df --output=avail,size -BM /var|tail -1|tr -d M); fallocate -l $(($1 - $2 / 5 - 60))M /var/lib/filler"


def archived(site: LabSite, server: str) -> set[str]:
    return {name[:24] for name in on(site, server, f"find {ARCHIVE} -printf '%f\\n'").split()}


def test_archiving_keeps_up_with_a_bulk_load(site: LabSite):
    """It writes twice the WAL that may wait, as fast as the server can. What waits longer would be dropped."""
    primary, started = site.primary("patroni"), time()
    load = [LOCAL, *[rows("bulk", 200), "DROP TABLE bulk"] * 11]
    first = sql(site, primary, "SELECT pg_walfile_name(pg_current_wal_lsn())")
    last = sql(site, primary, *load, "SELECT pg_walfile_name(pg_switch_wal())")
    numbers = range(*(int(name[8:16], 16) * 256 + int(name[16:], 16) for name in (first, last)))
    names = {f"{first[:8]}{number // 256:08X}{number % 256:08X}" for number in numbers}
    assert len(names) > SEGMENTS
    for keeper in "ab":
        until(lambda keeper=keeper: names <= archived(site, keeper), f"segments are missing on {keeper}", 120)
    assert "dropped WAL" not in journal(site, primary, "patroni", started)


def test_a_dead_repository_makes_no_hole_in_the_other(site: LabSite):
    primary, *_ = roles(site)
    dead, other = ("b", "a") if primary == "a" else ("a", "b")
    on(site, dead, "systemctl stop colonnade-backup-server")
    try:
        names = [line.rpartition("|")[2] for line in sql(site, primary, *[SEGMENT] * SEGMENTS).splitlines()]
        until(lambda: set(names) <= archived(site, other), "segments are missing in the repository that answers", 120)
        waiting = "SELECT count(*) < 30 FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'"
        until(lambda: sql(site, primary, waiting) == "t", "WAL piles up on the primary", 120)
    finally:
        on(site, dead, "systemctl start colonnade-backup-server")


def test_a_segment_that_a_replica_has_not_finished_does_not_stop_the_archive(site: LabSite):
    """The archive has the whole segment, from the server that wrote it."""
    former, primary, _ = roles(site)
    segment = sql(site, former, SEGMENT, SEGMENT).splitlines()[0].rpartition("|")[2]
    path, mark = f"{DATA}/pg_wal/{segment}", f"{DATA}/pg_wal/archive_status/{segment}.done"
    until(lambda: on(site, primary, f"find {mark} 2>/dev/null || true"), "the segment does not arrive")
    on(site, primary, f"rm {mark}; echo other | dd of={path} bs=1 seek=16777000 conv=notrunc status=none")
    on(site, former, f"{PATRONICTL} switchover --force --leader {former} --candidate {primary}")
    site.await_verdict()
    sql(site, primary, "ALTER SYSTEM SET wal_keep_size = 0", "SELECT pg_reload_conf()")
    try:

        def is_removed() -> bool:
            sql(site, primary, SEGMENT, "CHECKPOINT")
            return not on(site, primary, f"find {path} 2>/dev/null || true")

        until(is_removed, "the segment waits for the archive")
    finally:
        sql(site, primary, "ALTER SYSTEM RESET wal_keep_size", "SELECT pg_reload_conf()")
    assert "different checksum" not in on(site, primary, "journalctl --unit patroni")


def test_stuck_replicas_stop_no_backup(site: LabSite):
    _, *replicas = roles(site)
    with limited(site, *replicas):
        assert "again, from the primary" in on(site, "a", f"{BACKUP} full 2>&1")


def test_a_copy_beside_the_database_expires_no_backup(site: LabSite):
    started = time()
    sql(site, site.primary("patroni"), "DROP TABLE IF EXISTS large", rows("large", 100))
    for _ in range(2):
        on(site, "a", f"{BACKUP} full")
    before = on(site, "a", FULL_BACKUPS)
    try:
        on(site, "a", FILL)
        on(site, "a", "/etc/colonnade/backups/beside start --type=immediate")
        assert on(site, "a", "df --output=avail,size /var/lib | awk 'END { print ($1 < $2 / 5) }'").strip() == "1"
        on(site, "a", "systemctl start colonnade-backup-watch")
        assert set(before.split()) <= set(on(site, "a", FULL_BACKUPS).split())
        assert "older backups are deleted" not in journal(site, "a", "colonnade-backup-watch", started)
    finally:
        on(site, "a", "rm -f /var/lib/filler; /etc/colonnade/backups/beside stop")
    sql(site, site.primary("patroni"), "DROP TABLE large")
