"""On a site of one server, the real watcher's metrics raise the alerts for an archive or a backup that fails."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.components.pgbackrest.api import CONFIG, PASSPHRASE, ROOT, STATE, BackupOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.model.design import Design
from tests.golden.test_accepted import root as root  # the image
from tests.golden.test_rules import RULES, promtool
from tests.lab.backups.storage import Storage, storage, write_certificate
from tests.lab.waiting import until
from tests.operations.backup.members import PG_CTL, REPOSITORY, Member, little_room, members
from tests.postgres_paths import BIN, DATA
from tests.sites import VAULT, design_of, example, file_of, with_options, without

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
BACKUP = f"{ROOT}/backup"
ALONE = without(example("trio"), "b", "c")


@pytest.fixture(scope="module")
def alone(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Member]:
    with members(root, tmp_path_factory.mktemp("alone"), design_of(ALONE)) as (member,):
        member.require(f"{BACKUP} first")
        yield member


def assert_alerts(root: Path, folder: Path, design: Design, metrics: dict[str, float], *names: str) -> None:
    """Asserts which alerts of the backups fire if the metrics stay as they are for 40 minutes."""
    (folder / "rules.yml").write_text(file_of(design, "a", RULES))
    # promtool's time begins at 0.
    values = {name: value - time.time() * name.endswith("_seconds") for name, value in metrics.items() if name != "due"}
    series = [
        {"series": f'colonnade_backup_{name}{{server="a"}}', "values": f"{value:.0f}x40"}
        for name, value in values.items()
    ]
    firing = 'count by (alertname) (ALERTS{alertname=~"Backup.*|Archive.*",alertstate="firing"})'
    samples = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names]
    check = {"expr": firing, "eval_time": "40m", "exp_samples": samples}
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [check]}
    (folder / "case.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": [case]}))
    done = promtool(root, folder, "case.yml")
    assert done.returncode == 0, f"{metrics}\n{done.stdout}{done.stderr}"


def complete_segment(member: Member) -> str:
    statements = ("SELECT pg_logical_emit_message(true, 'test', '')", "SELECT pg_walfile_name(pg_switch_wal())")
    return member.ask(*statements).split()[-1]


def await_archive(member: Member) -> None:
    until(lambda: not member.watch()["wal_waits"], "WAL still waits", 120)


def test_an_idle_server_raises_no_alert(root: Path, tmp_path: Path, alone: Member) -> None:
    await_archive(alone)
    assert_alerts(root, tmp_path, design_of(ALONE), alone.watch())


def test_a_gap_raises_an_alert_and_the_next_backup_closes_it(root: Path, tmp_path: Path, alone: Member) -> None:
    lost, _ = complete_segment(alone), complete_segment(alone)
    await_archive(alone)
    alone.require(f"rm {REPOSITORY}/archive/colonnade/*/*/{lost}-*")
    found = alone.watch()
    assert found["gap"] and found["due"]
    alone.require(BACKUP)
    closed = alone.watch()
    assert not closed["gap"] and not closed["due"]
    assert_alerts(root, tmp_path, design_of(ALONE), closed, "ArchiveGap")


def test_wal_that_was_dropped_does_not_count_as_archived(alone: Member) -> None:
    alone.require(f"{ROOT}/archive")
    # pgBackRest drops WAL when too much waits, and tells PostgreSQL that it is archived.
    alone.require(f"cp -p {CONFIG} /tmp/config && sed -i 's/queue-max=.*/queue-max=0/' {CONFIG}")
    try:
        dropped = alone.run(f"{ROOT}/archive")
        assert dropped.returncode == 1 and "is not in the archive" in dropped.stdout, dropped.stdout
        assert alone.watch()["wal_waits"]
    finally:
        alone.require(f"cp -p /tmp/config {CONFIG}")
    alone.require(BACKUP)


def test_a_rehearsal_costs_no_backup_and_other_files_do(root: Path, tmp_path: Path, alone: Member) -> None:
    alone.require(f"{BACKUP} full && rm -f {STATE}/gap")
    before, rehearsal = alone.backups(), "/var/lib/postgresql/rehearsal"
    alone.require(f"mkdir {rehearsal} {REPOSITORY}/copy && mount --bind {REPOSITORY}/copy {rehearsal}")
    with little_room(alone, 0.15, f"{rehearsal}/data"):
        assert "pruned_timestamp_seconds" not in alone.watch()
    assert alone.backups() == before
    with little_room(alone, 0.02):
        assert "there is no room" in alone.run(BACKUP).stdout
        assert_alerts(root, tmp_path, design_of(ALONE), alone.watch(), "BackupsPruned", "BackupFailed")
    assert alone.backups() == ["full"]


@pytest.fixture(scope="module")
def with_bucket(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Member, Design, Storage]]:
    folder, address = tmp_path_factory.mktemp("bucket"), ALONE.servers[0].address
    write_certificate(folder, address)
    ca = (folder / "storage.pem").read_text()
    options = BackupOptions(bucket="shop", endpoint=f"{address}:9443", access_key="ID", secret_key="KEY", ca=ca)
    vault = replace(VAULT, values=((PASSPHRASE, "open sesame"), ("ID", "test"), ("KEY", "test")))
    design = design_of(with_options(ALONE, options), vault)
    with (
        members(root, folder, design) as (member,),
        storage(folder, address, "shop", network=f"/proc/{member.pid}/ns/net") as bucket,
    ):
        member.require(f"{BACKUP} first")
        yield member, design, bucket


def test_a_bucket_that_lists_and_refuses_writes_raises_alerts(root: Path, with_bucket, tmp_path: Path) -> None:
    member, design, bucket = with_bucket
    with bucket.failing(403, methods=("PUT", "POST", "DELETE")):
        complete_segment(member)
        assert "the bucket refuses writes" in member.run(BACKUP).stdout
        assert_alerts(root, tmp_path, design, member.watch(), "ArchiveBehind", "BackupFailed")
    member.require(BACKUP)
    await_archive(member)
    assert_alerts(root, tmp_path, design, member.watch())


def test_a_new_database_in_the_bucket_is_due_for_a_backup_of_its_own(with_bucket) -> None:
    member, _, _ = with_bucket
    before = member.backups()
    member.require(
        f"{PG_CTL} stop && mv {DATA} {DATA}.old && {AS_POSTGRES} {BIN}/initdb --data-checksums --no-sync -D {DATA}"
        f" && cp {DATA}.old/postgresql.conf {DATA} && {PG_CTL} start"
    )
    member.require(f"{AS_POSTGRES} pgbackrest --stanza=colonnade --lock-path=/tmp/upgrade stanza-upgrade")
    assert (metrics := member.watch())["due"] and "newest_timestamp_seconds" not in metrics
    member.require(f"{BACKUP} first")
    assert member.backups() == [*before, "full"]
    assert not (metrics := member.watch())["due"] and not metrics["gap"]
