"""What `status` makes of a server's last look at its backups, which can be five minutes old."""

import os
import subprocess
from dataclasses import replace

import pytest

from colonnade.components.pgbackrest.configuration import STATE
from colonnade.components.pgbackrest.options import BackupOptions
from colonnade.components.pgbackrest.probes import WATCH, probes
from colonnade.model.probe import Output
from colonnade.observe.run_probes import as_reading
from colonnade.observe.status import judge
from tests.sites import design_of, example, with_options

DISKS = BackupOptions(days=14)
BUCKET = BackupOptions(days=14, bucket="shop", endpoint="s3.example.com", access_key="S3_ID", secret_key="S3_KEY")
LOOKED_AT = 1_800_000_000


def with_backup(seconds_after_the_look):
    return [
        "storage_up 1",
        "oldest_timestamp_seconds 7",
        f"newest_timestamp_seconds {LOOKED_AT + seconds_after_the_look}",
    ]


def probed(layout, folder, metrics, *, is_due):
    """Runs the probe's command on files in this folder, which has the server's name."""
    (probe,) = probes(layout, layout.site.by_name[folder.name])
    folder.mkdir()
    (folder / "watch").write_text("".join(f"colonnade_backup_{line}\n" for line in metrics))
    if is_due:
        (folder / "backup-due").touch()
        os.utime(folder / "backup-due", (LOOKED_AT, LOOKED_AT))
    command = probe.command.replace(WATCH, "watch").replace(STATE, ".")
    done = subprocess.run(["sh", "-c", command], cwd=folder, text=True, capture_output=True)
    return as_reading(probe, Output(done.returncode, done.stdout))


@pytest.mark.parametrize(
    ("options", "is_due", "own", "other", "status", "text"),
    [
        (BUCKET, True, ["storage_up 1"], with_backup(10), "ok", ""),
        (BUCKET, True, ["storage_up 1"], with_backup(-5), "ok", ""),
        # The bucket answers, and has no repository.
        (BUCKET, True, ["storage_up 0"], with_backup(10), "ok", ""),
        # The bucket was emptied, which the other server has not seen yet.
        (BUCKET, True, ["storage_up 1"], with_backup(-3600), "degraded", "no backup yet"),
        (BUCKET, True, ["storage_up 1"], ["storage_up 1"], "degraded", "no backup yet"),
        (DISKS, True, ["storage_up 1"], with_backup(10), "degraded", "no backup yet"),
        (BUCKET, False, ["storage_up 0"], with_backup(10), "degraded", "the storage of the backups does not answer"),
        (BUCKET, True, ["verified 0"], with_backup(10), "degraded", "the newest backup could not be restored"),
        (BUCKET, True, [*with_backup(-5), "gap 1"], with_backup(-5), "ok", "WAL is missing since the last good backup"),
    ],
)
def test_only_a_later_backup_in_the_same_bucket_outdates_a_look(tmp_path, options, is_due, own, other, status, text):
    layout = design_of(example("guestbook")).layout
    layout = replace(layout, site=with_options(layout.site, options))
    readings = {
        "db1": (probed(layout, tmp_path / "db1", own, is_due=is_due),),
        "db2": (probed(layout, tmp_path / "db2", other, is_due=False),),
    }
    (reading,) = judge(layout.site, readings, ()).servers["db1"]
    assert (reading.status, reading.text) == (status, text)
