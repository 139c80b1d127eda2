"""What the programs for restores decide. `tests/operations/restore/test_programs.py` runs them."""

from __future__ import annotations

import pytest

from colonnade.onhost.lib.wal import parse_position
from colonnade.onhost.programs.pgbackrest.keep import problem_of_bucket
from colonnade.onhost.programs.pgbackrest.restore import segments_from


def test_a_replica_loses_the_segment_of_its_moment_and_later_ones_of_every_timeline() -> None:
    earlier = ["0000000300000000000000FF", "000000010000000100000001", "00000002.history", "archive_status"]
    later = ["000000010000000100000002", "000000020000000100000002", "000000010000000200000000"]
    assert segments_from(parse_position("1/2000028"), earlier + later) == later


@pytest.mark.parametrize(
    ("identifiers", "code", "problem"),
    [
        ([6, 7], 0, ""),
        ([7, 8], 0, "the bucket has no backups of this database"),
        ([], 1, "the bucket has no backups of this database"),
        ([], 99, "the bucket does not answer, or cannot be read"),
    ],
)
def test_a_bucket_belongs_to_its_last_database(identifiers, code, problem) -> None:
    status = {"status": {"code": code}}
    info = {"db": [{"system-id": identifier} for identifier in identifiers], "repo": [status], **status}
    assert problem_of_bucket(info, 7) == problem
