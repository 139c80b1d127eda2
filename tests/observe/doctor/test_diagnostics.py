"""Each diagnostic is silent on a healthy server, and turns what it is for into a problem with a day and a way out."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

import pytest

from colonnade.components.alertmanager.options import AlertsOptions
from colonnade.components.exporters.patched import METRIC
from colonnade.model.app import Database
from colonnade.model.diagnostic import DAY, Answer, Diagnostic, Series
from colonnade.model.probe import Output
from colonnade.observe.doctor.diagnose import diagnostics_of
from colonnade.observe.doctor.findings import findings_of
from tests.readings import certificate_until
from tests.sites import LETSENCRYPT, design_of, example, with_options

NOW = 1_790_000_000.0
ALERTS = AlertsOptions.model_validate({"webhook": "https://hooks.example.com/alerts"})
# Every role on each server, a transaction pool, certificates from a CA and receivers of alerts.
POOLED = replace(example("trio"), apps=(replace(example("trio").apps[0], database=Database("transaction")),))
LAYOUT = design_of(with_options(with_options(POOLED, LETSENCRYPT), ALERTS)).layout
DIAGNOSTICS = {diagnostic.name: diagnostic for diagnostic in diagnostics_of(LAYOUT, LAYOUT.site.servers[0])}
PUBLIC = next(name for name in DIAGNOSTICS if name.startswith("certificate of"))
HOST = PUBLIC.removeprefix("certificate of ")


def problems(name: str, text: str = "", *points: tuple[float, float], **labels: str) -> list[str]:
    """As `DAYS problem; hint`."""
    diagnostic = DIAGNOSTICS[name]
    histories = {diagnostic.promql: (Series(labels, points),)} if points else None
    findings = findings_of("a", diagnostic, Output(0, text), histories, NOW)
    return [f"{'-' if f.days is None else round(f.days)} {f.problem}; {f.hint}" for f in findings]


def over_days(days: int, first: float, change: float) -> list[tuple[float, float]]:
    """A number that changes by so much each day until now, in steps of six hours."""
    return [(NOW - days * DAY + n * DAY / 4, first + change * n / 4) for n in range(days * 4 + 1)]


def rows(*rows: Mapping[str, Any]) -> str:
    """As psql prints them, after a warning."""
    warning = 'WARNING:  database "web" has a collation version mismatch'
    return "\n".join([warning, *(json.dumps(row) for row in rows)]) + "\n"


def hashes(**members: int) -> str:
    return "".join(f"{name} {json.dumps({'hash': value})}\n" for name, value in members.items())


def certificate(**state: Any) -> str:
    return json.dumps({HOST: {"issuer": "CN=R12", "start": NOW - 60 * DAY, **state}})


# chronyc -c tracking: the last answer of a time server, and the error of the clock.
CHRONY = "A29FC801,162.159.200.1,4,{last},{error},0.000012,0.000031,-21.5,0.001,0.05,0.0047,0.0006,64.5,{state}\n"
SLOT = {"slot": "db2", "lost": False, "room": 3e9, "kept": 1e9, "idle": DAY}
AGE = {"used_ids": 1_144_000_000, "members": 52352}
SESSION = {"holder": "session", "name": "812", "role": "web", "database": "web", "age": 9000, "since": NOW - 600}
INDEX = {"database": "web", "table": "notes", "partitioned": None, "unique_keys": None}
DEAD = {"database": "web", "table": "notes", "dead": 3_400_000, "vacuumed": NOW - 60}
LOCKS = {"database": "web", "per_process": 64, "processes": 118}
PSQL = "colonnade psql --admin --"
DROP_SLOT = f"""{PSQL} -d postgres -c "SELECT pg_drop_replication_slot('db2')\""""
END_SESSION = 'on a: runuser -u postgres -- psql -c "SELECT pg_terminate_backend(812)"'
FREEZE = "on the primary: runuser -u postgres -- vacuumdb --all --freeze"
LARGER_DISK = "a disk of three times the database's size (docs/sizing.md), or delete old data"
GIGABYTE = 1e9

HEALTHY: dict[str, Sequence[str]] = {
    "data of etcd": [hashes(a=7, b=7, c=7), hashes(a=7, b=7), hashes(a=7, b=7, c=8)],
    "units": ["", "Failed to dump process list: Connection reset by peer\n"],
    "packages": ["ii  haproxy\nii  nginx\nrc  vim\nun  emacs\n"],
    "reboot": [""],
    "old programs": ["", "dbus.service\nsystemd-logind.service\nuser@0.service\n"],
    "clock": ["", CHRONY.format(last=NOW - 300, error=-0.00002, state="Normal")],
    "mirrors": ["", "W: a remark of apt\n"],
    "certificates": [certificate_until("2056-01-08")],
    PUBLIC: [certificate(end=NOW + 31 * DAY, renewal=NOW + DAY), certificate(end=NOW + 29 * DAY, renewal=NOW - DAY)],
    "destinations of alerts": [""],
    "free space": ["2100000 40000000 /\n0 0 /sys/x\n", "df: /mnt: Input/output error\n900 1000 /srv/my files\n"],
    "disks": [""],
    "ballast": [""],
    "last patch": [f"{METRIC} {NOW - 20 * DAY:.0f}\n"],
    "tests of backups": [""],
    "capacity": [""],
    "replication slots": ["", rows()],
    "transaction wraparound": ["", rows({"used_ids": 199_000_000, "members": 2e9}, SESSION)],
    "open transactions": ["", rows(SESSION)],
    "locks for a dump": ["", rows({**LOCKS, "relations": 7500})],
    # The third number is a copy beside the database, which the next copy replaces.
    "room for a copy": ["", "4000\n6000\n0\n", "4000\n2000\n4000\n"],
    "invalid indexes": ["", rows()],
    "collations": [""],
    "pooling": ["", rows({"app": "web", "statement": "SET TimeZone='Etc/UTC'"})],
    "dead rows": [
        "",
        rows(SESSION),
        # Vacuum has just run, and nothing has held it back: it comes again.
        rows(DEAD),
        rows(DEAD, {**SESSION, "since": NOW - 30}),
        rows(DEAD, {**SESSION, "database": "shop"}),
        rows(DEAD, {"holder": "slot", "name": "logical", "age": 9000, "since": NOW - 600, "only_freezing": True}),
    ],
    "integer keys": ["", rows()],
    "the archive": [""],
    "bloat": [""],
    "corruption": ["unmarked\n"],
}


@pytest.mark.parametrize(("name", "text"), [(name, text) for name, texts in HEALTHY.items() for text in texts])
def test_a_healthy_server_has_no_problem(name: str, text: str) -> None:
    assert problems(name, text) == []


def test_every_diagnostic_is_tested() -> None:
    assert DIAGNOSTICS.keys() == HEALTHY.keys()


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        (
            "data of etcd",
            hashes(a=8, b=7, c=7),
            "0 etcd holds other data on a than on b and c, so a failover can promote a replica that lacks commits; "
            "colonnade recover: it has a join etcd anew, while the site serves",
        ),
        (
            "data of etcd",
            hashes(b=7, c=7),
            "- the data of etcd cannot be compared with that on b and c; colonnade status",
        ),
        (
            "units",
            "backup-photos.service loaded failed failed Photos to the attic\n",
            "0 backup-photos.service has failed; colonnade logs --on a -u backup-photos.service",
        ),
        (
            "packages",
            "hi  haproxy\nii  nginx\n",
            "- held, so without security fixes: haproxy; apt-mark unhold haproxy",
        ),
        (
            "packages",
            "iF  nginx\niU  libssl3t64\niiRcurl\n",
            "0 half installed: nginx, libssl3t64, curl; dpkg --configure -a && apt-get install -f",
        ),
        (
            "reboot",
            "libc6\nvmlinuz-6.12.57+deb13-amd64\n",
            "- a reboot is required, for libc6, vmlinuz-6.12.57+deb13-amd64; colonnade patch",
        ),
        (
            "old programs",
            "haproxy.service\nnginx.service\n",
            "- run programs or libraries that an update has replaced: haproxy.service, nginx.service; colonnade patch",
        ),
        (
            "last patch",
            f"{METRIC} {NOW - 25 * DAY:.0f}\n",
            "- no `colonnade patch` has succeeded for 25 days; colonnade patch",
        ),
        (
            "clock",
            CHRONY.format(last=NOW - 300, error=-0.9, state="Normal"),
            "0 its clock is 0.9 s wrong; let UDP port 123 out, or name your own time servers: ntp under [base]",
        ),
        (
            "clock",
            CHRONY.format(last=0, error=0, state="Not synchronised"),
            "0 no time server answers: certificates and leases depend on the clock; "
            "let UDP port 123 out, or name your own time servers: ntp under [base]",
        ),
        (
            "clock",
            CHRONY.format(last=NOW - 5 * DAY, error=0.01, state="Normal"),
            "- no time server has answered for 5 days; "
            "let UDP port 123 out, or name your own time servers: ntp under [base]",
        ),
        (
            "mirrors",
            "https://me:secret@apt.example.com/debian/dists/trixie/InRelease\n"
            "http://mirror.example.net/debian/dists/trixie/InRelease\n",
            "- no security fixes: it cannot reach apt.example.com/debian, http://mirror.example.net/debian; "
            "make `apt-get update` work there",
        ),
        (
            "certificates",
            certificate_until("2056-01-08") + certificate_until("2026-10-01T14:13:20"),
            "10 the certificates between the servers end; colonnade secrets rotate ca",
        ),
        (
            PUBLIC,
            certificate(end=NOW + 20 * DAY, renewal=NOW - 10 * DAY, error="rate limited"),
            f"20 the certificate of {HOST} expires and is not renewed: rate limited; colonnade status",
        ),
        (PUBLIC, "", f"0 the certificate of {HOST} expires and is not renewed; colonnade status"),
        (
            PUBLIC,
            certificate(end=NOW + 20 * DAY),
            f"20 the certificate of {HOST} ends; buy the next one: docs/domains.md",
        ),
        (
            "destinations of alerts",
            "hooks.example.com:443\n",
            "0 alerts cannot be delivered: no connection to hooks.example.com:443; "
            "correct [alerts], or the provider's firewall",
        ),
        (
            "replication slots",
            rows(SLOT),
            f"3 replication slot db2 has no reader and keeps 954 MB of WAL; start its reader, or drop it: {DROP_SLOT}",
        ),
        (
            "replication slots",
            rows({**SLOT, "slot": "b", "idle": 90, "kept": 4e5}),
            "- replication slot b has no reader and keeps 391 kB of WAL; "
            "bring b back, or remove it: colonnade scale --remove b",
        ),
        (
            "replication slots",
            rows({**SLOT, "lost": True, "room": None, "kept": None}),
            f"0 replication slot db2 has lost its WAL; {DROP_SLOT}",
        ),
        (
            "open transactions",
            rows({**SESSION, "since": NOW - 6 * DAY}),
            "- vacuum has removed nothing for 6 days, because of a transaction of process 812 of web on a; "
            + END_SESSION,
        ),
        (
            "invalid indexes",
            rows({**INDEX, "index": "notes_at"}),
            "- index notes_at is invalid: it costs every write and serves no query; "
            f'{PSQL} -c "REINDEX INDEX CONCURRENTLY notes_at"',
        ),
        (
            "invalid indexes",
            rows({**INDEX, "index": '"Notes_ccnew"'}),
            '- index "Notes_ccnew" is invalid: it costs every write and serves no query; '
            f"""{PSQL} -c 'DROP INDEX CONCURRENTLY "Notes_ccnew"'""",
        ),
        (
            "collations",
            rows({"database": "web", "collation": "german"}),
            "0 text sorts differently since an update: indexes of web may miss rows (collation german); "
            f"this locks one table after the other: {PSQL} -v ON_ERROR_STOP=1 "
            '-c "REINDEX DATABASE" -c "ALTER COLLATION german REFRESH VERSION"',
        ),
        (
            "dead rows",
            rows({**DEAD, "vacuumed": None}),
            f'- vacuum does not get through table notes: 3.4 million dead rows; {PSQL} -c "VACUUM (VERBOSE) notes"',
        ),
        (
            "dead rows",
            rows(DEAD, {**SESSION, "database": "shop", "on_replica": True}, {**SESSION, "name": "7", "age": 10}),
            "- vacuum does not get through table notes: 3.4 million dead rows, "
            f"because of a transaction of process 812 of web on a; {END_SESSION}",
        ),
        (
            "bloat",
            rows({"database": "web", "table": "notes", "size": 41e9, "needed": 9e9}),
            "- table notes takes 38.2 GB for 8.4 GB of rows; "
            f'this locks the table: {PSQL} -c "VACUUM (FULL, ANALYZE) notes"',
        ),
        (
            "transaction wraparound",
            rows({"used_ids": 3839, "members": 3e9}),
            f"- inserts fail when PostgreSQL's multixact members run out: 70% are used; {FREEZE}",
        ),
        (
            "locks for a dump",
            rows({**LOCKS, "relations": 8000}),
            "- `db export` and `db copy` may fail: web has 8,000 tables and sequences, and PostgreSQL 7,552 locks; "
            "max_locks_per_transaction = 256 in [postgres] settings, then colonnade apply",
        ),
        (
            "room for a copy",
            "3545000000\n3817000000\n0\n",
            "0 no backup can be tested, and no rows or single app restored: "
            f"a copy of the database needs 4.1 GB, and 3.6 GB are free; {LARGER_DISK}",
        ),
        (
            "room for a copy",
            "4000000000\n5500000000\n0\n",
            f"- soon no backup can be tested: a copy of the database needs 4.7 GB, and 5.1 GB are free; {LARGER_DISK}",
        ),
    ],
)
def test_a_fault_is_a_problem(name: str, text: str, expected: str) -> None:
    assert problems(name, text) == [expected]


def test_a_full_disk_needs_no_trend() -> None:
    assert problems("free space", "1000000 40000000 /\n0 60000 /srv/colonnade-disks/store/mount\n") == [
        "0 the disk / is full: 977 MB are free; a larger disk, or delete old data",
        "0 the disk /srv/colonnade-disks/store/mount is full: 0 B are free; "
        "raise the size of the app's disk, and apply",
    ]


def test_a_disk_that_fills_steadily() -> None:
    points = over_days(15, 60 * GIGABYTE, -2 * GIGABYTE)
    assert problems("disks", "", *points, mountpoint="/") == [
        "15 the disk / is full: 1.9 GB more each day; a larger disk, or delete old data"
    ]


@pytest.mark.parametrize(
    "points",
    [
        over_days(15, 40 * GIGABYTE, 0),
        over_days(15, 400 * GIGABYTE, -2 * GIGABYTE),
        # Backups that are deleted each third day, just before that: its slope alone would fill it in 13 days.
        [(at, (13 - n % 12) * GIGABYTE) for n, (at, _) in enumerate(over_days(15, 0, 0)[:60])],
        # A site of this morning, which has just been installed.
        [(NOW - 3600 * (10 - n), (40 - n) * GIGABYTE) for n in range(10)],
        # One of the day before yesterday: its first backups.
        over_days(2, 40 * GIGABYTE, -2 * GIGABYTE),
    ],
    ids=["never changes", "lasts for months", "comes and goes", "is new", "makes its first backups"],
)
def test_a_disk_without_a_trend(points: list[tuple[float, float]]) -> None:
    assert problems("disks", "", *points, mountpoint="/") == []


def test_wraparound_has_a_day_and_names_who_holds_vacuum_back() -> None:
    text = "PostgreSQL refuses writes when its transaction IDs run out: 1144 of 2144 million are used"
    name, slot = "transaction wraparound", {"holder": "slot", "name": "db2", "age": 900_000_000, "only_freezing": True}
    held = f"{text}, and the replication slot db2 holds vacuum back; start its reader, or drop it: {DROP_SLOT}"
    assert problems(name, rows(SESSION, slot, AGE)) == [f"- {held}"]
    assert problems(name, rows(slot, AGE), *over_days(10, 1e9, 10_000_000), server="a") == [f"100 {held}"]
    assert problems(name, rows(SESSION, AGE)) == [f"- {text}; {FREEZE}"]


def test_the_session_on_a_replica_is_named_in_place_of_that_replica() -> None:
    primary = rows({"holder": "replica", "name": "b", "age": 900_000_001}, AGE)
    replica = rows({**SESSION, "age": 900_000_000, "on_replica": True})
    read = DIAGNOSTICS["transaction wraparound"].read
    (problem,) = read(Answer(NOW, primary, (), {"a": primary, "b": replica}))
    assert problem.hint == END_SESSION.replace("on a", "on b")
    (problem,) = read(Answer(NOW, primary, (), {"a": primary}))
    assert "the replica b holds vacuum back" in problem.text


def test_a_freeze_does_not_hide_the_pace() -> None:
    """The age falls at once when vacuum is through."""
    before, after = over_days(10, 1e9, 10_000_000)[:20], over_days(10, 1e8, 10_000_000)[20:]
    assert problems("transaction wraparound", rows(AGE), *before, *after, server="a")[0].startswith("100 ")


def test_a_backup_that_was_last_restored_long_ago() -> None:
    """Any server's test counts: the history has the newest of them."""
    points = [(NOW - n * DAY, NOW - max(n, 12) * DAY) for n in range(14, -1, -1)]
    text = "- no backup has been restored as a test for 12 days; colonnade backup verify"
    assert problems("tests of backups", "", *points) == [text]
    assert problems("tests of backups", "", *points, (NOW, NOW - DAY)) == []


@pytest.mark.parametrize("diagnostic", DIAGNOSTICS.values(), ids=DIAGNOSTICS)
@pytest.mark.parametrize("text", ["{", "{}", '{"a": 1}\n', "x", "x y z\n", "notAfter=soon"])
def test_garbled_output_is_no_traceback(diagnostic: Diagnostic, text: str) -> None:
    findings = findings_of("a", diagnostic, Output(0, text), {}, NOW)
    assert all(finding.server == "a" for finding in findings)


@pytest.mark.parametrize(
    ("peak", "figures", "expected"),
    [
        (900, {}, None),
        (310, {"0": 800, "1": 400}, None),
        (
            340,
            {"0": 800, "1": 400},
            "340 requests a second is 85% of the 400 that the site carries with one server lost",
        ),
        (700, {"0": 800}, "700 requests a second is 88% of the 800 that the site carries"),
    ],
)
def test_a_peak_near_the_measured_capacity_is_a_warning(
    peak: float, figures: Mapping[str, float], expected: str | None
) -> None:
    diagnostic = DIAGNOSTICS["capacity"]
    now = [Series({}, [(NOW, peak)]), *(Series({"lost": lost}, [(NOW, rate)]) for lost, rate in figures.items())]
    earlier = Series({}, [(NOW - 9 * DAY, 5000)])
    findings = findings_of("a", diagnostic, Output(0, ""), {diagnostic.promql: (earlier, *now)}, NOW)
    assert [(f.severity, f.problem) for f in findings] == (
        [("warning", f"the week's peak of {expected}")] if expected else []
    )


def test_a_ballast_file_that_has_not_returned_is_a_problem() -> None:
    (problem,) = problems("ballast", "/var/lib/postgresql/ballast-1\n")
    assert "1 of 2 ballast files are missing" in problem
