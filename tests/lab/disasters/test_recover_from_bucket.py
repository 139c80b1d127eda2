"""The survivor was away while the others took commits. The bucket has these."""

from __future__ import annotations

import subprocess
from datetime import UTC, datetime

import pytest

from colonnade import lab
from colonnade.cli.lab import spec_of
from colonnade.lab import root_filesystem
from colonnade.model.recovery import UNFINISHED_RECOVERY
from tests.lab.backups.queries import keys
from tests.lab.backups.storage import storage
from tests.lab.backups.test_total_loss import SETTINGS
from tests.lab.database import roles, sql
from tests.lab.disasters.documented import documented
from tests.lab.disasters.recovered import TWO_LOST, assert_survives_a_failover, lost_after, written
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.trio.conftest import UPLOADS

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
ARCHIVE = "/etc/colonnade/backups/archive"


@pytest.fixture(scope="package")
def with_bucket(three_servers: LabSite):
    """The bucket lasts as long as the site."""
    site = three_servers
    with storage(site.spec.parent, site.network.gateway, "backups") as bucket:
        spec = site.spec.read_text().replace("[apps.web]\n", f"[apps.web]\n{UPLOADS}")
        site.spec.write_text(spec + SETTINGS.format(endpoint=bucket.endpoint))
        for name in ("S3_ID", "S3_KEY"):
            site.run("secrets", "set", name, "-e", "lab", stdin="test")
        site.run("apply", "-e", "lab", "--yes")
        site.run("deploy", "-e", "lab")
        site.await_verdict()
        yield site


def kill_after(site: LabSite, words: list[str], text: str) -> None:
    with subprocess.Popen([site.command, *words], cwd=site.spec.parent, stderr=subprocess.PIPE, text=True) as process:
        lines = []
        for line in process.stderr:
            lines.append(line)
            if text in line:
                process.kill()
                return
    pytest.fail("".join(lines))


def test_a_former_primary_gets_the_commits_of_its_successor_also_if_the_recovery_is_interrupted(with_bucket: LabSite):
    site = with_bucket
    survivor, *others = roles(site)
    acknowledged = written(site)
    site.run("psql", "-e", "lab", "--", "-c", "CREATE SEQUENCE invoices")
    site.lab("stop", survivor)
    successor = site.primary("patroni")
    acknowledged |= written(site)
    before = datetime.now(UTC).replace(microsecond=0)
    lost_timeline = int(on(site, successor, ARCHIVE).split()[0], 16)
    for name in others:
        site.lab("stop", name)
    after = datetime.now(UTC)
    site.lab("start", survivor)

    recover, apply = documented(TWO_LOST, db2=others[0], db3=others[1])
    asked = site.run(*recover[:-1], check=False)
    print(asked.stderr)
    assert asked.returncode == 3 and "replay the archive in the bucket" in asked.stderr
    assert before <= lost_after(asked.stderr) <= after
    on(site, survivor, f"[ ! -e {UNFINISHED_RECOVERY} ]")

    kill_after(site, recover, "has replayed all WAL")
    site.lab("stop", survivor)
    site.lab("start", survivor)
    on(site, survivor, "! systemctl start --job-mode=ignore-dependencies patroni")
    output = site.run(*recover).stderr
    print(output)
    assert lost_after(output) == lost_after(asked.stderr)
    assert acknowledged <= keys(site)
    assert int(site.run("psql", "-e", "lab", "--", "-Atqc", "SELECT nextval('invoices')").stdout) > 1_000_000
    assert int(sql(site, survivor, "SELECT timeline_id FROM pg_control_checkpoint()")) > lost_timeline + 1
    on(site, survivor, ARCHIVE)
    uploads = f"\\connect {site.session.site.apps[0].uploads_database}"
    assert int(sql(site, survivor, uploads, "SELECT value FROM jfs_counter WHERE name = 'nextChunk'")) > 1e9

    # The lost primary returns with its old disk, and the other server is installed anew.
    (blank,) = set(others) - {successor}
    machines = spec_of(site.session)
    root_filesystem.delete(machines.named(blank))
    lab.up(machines, print)
    site.run(*apply, timeout=900)
    assert_survives_a_failover(site, acknowledged)
