"""What `status` makes of a server's last look at its backups, which can be five minutes old."""

import subprocess
from dataclasses import replace

import pytest

from colonnade.components.pgbackrest.configuration import STATE
from colonnade.components.pgbackrest.options import BackupOptions
from colonnade.components.pgbackrest.probes import WATCH, probes
from colonnade.model.probe import Output, Status
from tests.sites import design_of, example, with_options

DISKS = BackupOptions(days=14)
BUCKET = BackupOptions(days=14, bucket="shop", endpoint="s3.example.com", access_key="S3_ID", secret_key="S3_KEY")
NO_BACKUP = Status.DEGRADED, "no backup yet"
NO_ANSWER = Status.DEGRADED, "the storage of the backups does not answer"
LEFT = Status.OK, "the primary's server makes the first backup"


@pytest.mark.parametrize(
    ("options", "files", "metrics", "expected"),
    [
        (BUCKET, "standby.signal backup-due", ["storage_up 1"], LEFT),
        # The bucket answers, and has no repository.
        (BUCKET, "standby.signal backup-due", ["storage_up 0"], LEFT),
        (BUCKET, "standby.signal", ["storage_up 0"], NO_ANSWER),
        (BUCKET, "standby.signal", ["storage_up 1", "failed 1"], (Status.DEGRADED, "no good backup")),
        (BUCKET, "backup-due", ["storage_up 1"], NO_BACKUP),
        (BUCKET, "backup-due", ["storage_up 0"], NO_ANSWER),
        (DISKS, "standby.signal backup-due", ["storage_up 1"], NO_BACKUP),
        (
            BUCKET,
            "standby.signal backup-due",
            ["storage_up 1", "verified 0"],
            (Status.DEGRADED, "the newest backup could not be restored"),
        ),
        (
            BUCKET,
            "standby.signal backup-due",
            ["storage_up 1", "oldest_timestamp_seconds 7", "gap 1"],
            (Status.OK, "WAL is missing since the last good backup"),
        ),
    ],
)
def test_only_a_server_that_makes_backups_reports_that_there_is_none(tmp_path, options, files, metrics, expected):
    layout = design_of(example("guestbook")).layout
    (probe,) = probes(replace(layout, site=with_options(layout.site, options)), layout.site.by_name["db1"])
    for name in files.split():
        (tmp_path / name).touch()
    (tmp_path / "watch").write_text("".join(f"colonnade_backup_{line}\n" for line in metrics))
    command = probe.command.replace(WATCH, "watch").replace(STATE, ".").replace(layout.postgres.data, ".")
    done = subprocess.run(["sh", "-c", command], cwd=tmp_path, text=True, capture_output=True)
    assert probe.read(Output(done.returncode, done.stdout))[:2] == expected
