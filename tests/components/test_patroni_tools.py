"""The decisions of `apply-dynamic` and `progress`. tests/daemons runs these programs against Patroni."""

import pytest

from colonnade.onhost.programs.patroni.apply_dynamic import must_commit_alone
from colonnade.onhost.programs.patroni.progress import copied


@pytest.mark.parametrize(
    ("former", "is_strict", "is_alone"),
    [
        ("synchronous_mode: quorum\n", True, False),
        ("synchronous_mode: false\n", True, True),
        ("synchronous_mode: false\n", False, False),
        ("colonnade_without_replica: true\nsynchronous_mode: false\n", False, True),
    ],
)
def test_commits_wait_for_no_replica_that_has_no_copy_yet(former, is_strict, is_alone):
    assert must_commit_alone(former, {"synchronous_mode_strict": is_strict}) is is_alone


@pytest.mark.parametrize(
    ("kilobytes_by_second", "text"),
    [
        ({}, "waits for the disk, at 03:00:00"),
        ({0: 5000, 1: 900_000}, "waits for the disk, at 03:00:00"),
        ({0: 5000}, "5 of 900 MB"),
        ({10: 100_000, 0: 0}, "100 of 900 MB, 80 s left"),
        ({0: 0, 10: 10_000}, "10 of 900 MB, 15 min left"),
    ],
)
def test_a_copy_says_how_far_it_is(kilobytes_by_second, text):
    line = "{}.250000 db2 patroni[71]: {:>6}/900000 kB (1%), 0/1 tablespace\n"
    journal = "".join(line.format(1_800_000_000 + second, done) for second, done in kilobytes_by_second.items())
    assert copied(journal, "03:00:00") == text
