"""Backups in a bucket stop no site while the bucket is silent, and outlive all its servers."""

from __future__ import annotations

import re
import time
from datetime import UTC, datetime

import pytest

from tests.lab.backups.queries import ask, keys
from tests.lab.backups.storage import LabBucket
from tests.lab.disasters.documented import run_documented
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]
SETTINGS = """
[backups]
bucket = "backups"
endpoint = "{endpoint}"
ca = "storage.pem"
access_key = "S3_ID"
secret_key = "S3_KEY"
"""
AT_PROVIDER = SETTINGS.format(endpoint="fsn1.your-objectstorage.com").replace('ca = "storage.pem"\n', "")
WATCH = "systemctl start colonnade-backup-watch"
PUSH_OF_COPY = """cd /var/lib/postgresql/beside 2>/dev/null || exit 0
! runuser -u postgres -- pgbackrest --stanza=colonnade --pg1-path=$PWD --no-archive-async \
    archive-push $PWD/$(ls -d pg_wal/???????????????????????? | head -n 1)"""
# 200 MB, a dozen segments.
WAL = "SELECT pg_logical_emit_message(false, 'test', repeat(md5(i::text), 32768)) FROM generate_series(1, 200) AS i"


@pytest.fixture(scope="module")
def bucket(site: LabSite) -> LabBucket:
    """The spec names production's bucket, and the site's backups are in the lab's."""
    site.spec.write_text(site.spec.read_text() + AT_PROVIDER)
    site.lab("up")
    return LabBucket(site.name)


def test_a_bucket_that_is_silent_costs_no_write(site: LabSite, bucket: LabBucket) -> None:
    with bucket.silent(), traffic(site) as running:
        ask(site, WAL, "--admin")
        running.await_writes(20)
        on(site, "a", WATCH)
        assert "the storage of the backups does not answer" in site.run("status", "-e", "lab", check=False).stdout
    assert not running.seen.failures
    moment, deadline = ask(site, "SELECT clock_timestamp()"), time.monotonic() + 300
    while site.run("restore", "--beside", "-e", "lab", "--to", moment, check=False).returncode:
        assert time.monotonic() < deadline, "what was written meanwhile has not arrived"
        time.sleep(5)
    site.run("restore", "-e", "lab", "--end-beside")


def with_passphrase(site: LabSite, passphrase: str) -> None:
    site.run("secrets", "set", "BACKUP_PASSPHRASE", "--replace-passphrase", "-e", "lab", stdin=passphrase)


def test_the_site_comes_back_from_the_bucket_alone(site: LabSite, bucket: LabBucket) -> None:
    assert " backups " in site.run("backup", "list", "-e", "lab").stdout
    note = site.spec.parent.parent / "guestbook" / "note.txt"
    note.write_text("only in the release that was live")
    site.run("deploy", "-e", "lab")
    (release,) = site.answered_status()["releases"]
    ask(site, "CREATE EXTENSION hstore VERSION '1.4'", "--admin")
    before_loss, earlier = ask(site, "SELECT clock_timestamp()"), keys(site)
    with traffic(site) as running:
        running.await_writes(20)
    site.run("restore", "-e", "lab", "--beside", "--to", datetime.now(UTC).isoformat())
    written = set(running.seen.acknowledged)
    (passphrase,) = re.findall(r"passphrase +(\S+)", site.run("backup", "sheet", "-e", "lab").stdout)
    note.unlink()
    site.lab("down", "--keep-bucket")
    site.lab("up", "--bare")
    with_passphrase(site, f"not {passphrase}")
    refused = site.run("restore", "-e", "lab", "--from-nothing", "--yes", check=False)
    assert refused.returncode and "the passphrase does not open the backups" in refused.stderr
    assert not site.status()["releases"]
    with_passphrase(site, passphrase)
    said = run_documented(site, "All servers are lost")
    assert "extension hstore in web updated to" in said
    assert "The archive ends at " in said and "warning: new writes cannot be restored" not in said
    assert "The last restored commit is from " in said
    assert written <= keys(site)
    assert list(site.answered_status()["releases"]) == [release]
    site.await_verdict()

    site.run("backup", "verify", "-e", "lab")
    assert "do not match" in archive_as_old_server(site, before_loss)
    assert "extension hstore" in site.run("restore", "-e", "lab", "--to", before_loss, "--yes").stderr
    assert keys(site) == earlier
    site.await_verdict()
    site.run("backup", "now", "-e", "lab")
    assert "do not match" in archive_as_old_server(site, before_loss)


def archive_as_old_server(site: LabSite, moment: str) -> str:
    """A copy from before the loss has the data of an old server. Returns what pgBackRest says to its WAL."""
    site.run("restore", "-e", "lab", "--beside", "--to", moment)
    said = "".join(on(site, server, PUSH_OF_COPY) for server in site.session.site.by_name)
    site.run("restore", "-e", "lab", "--end-beside")
    return said
