"""The real archive_command leaves out a repository that does not answer, and takes it in again."""

from __future__ import annotations

import pytest

from colonnade.components.pgbackrest.api import ROOT
from colonnade.components.pgbackrest.configuration import SPOOL
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from tests.golden.test_accepted import root as root  # the image
from tests.lab.waiting import until
from tests.operations.backup.members import REPOSITORY, members
from tests.operations.backup.test_archive_alerts import complete_segment
from tests.postgres_paths import DATA
from tests.sites import designed

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
CHOICE, STATUS = f"{SPOOL}/repositories", f"{DATA}/pg_wal/archive_status"


def test_wal_that_waits_for_a_lost_keeper_goes_to_the_other(root, tmp_path):
    with members(root, tmp_path, designed("trio")) as (a, b, _):

        def archive_after_long_wait():
            segment = complete_segment(a)
            a.run(f"touch -c -d '3 minutes ago' {CHOICE} {STATUS}/*.ready")
            until(lambda: not a.run(f"test -e {STATUS}/{segment}.done").returncode, "the segment still waits", 120)
            return [bool(keeper.require(f"find {REPOSITORY} -name '{segment}-*'")) for keeper in (a, b)]

        b.require(f"{ROOT}/backup first >/tmp/first.log 2>&1 &")
        a.require(f"{ROOT}/backup first")
        until(lambda: b.backups() == ["full"], "b has no backup", 120)
        assert archive_after_long_wait() == [True, True]

        server = b.require("pgrep -of '^pgbackrest server'")
        b.require(f"kill {server}; tail -s 0.05 --pid={server} -f /dev/null")
        assert archive_after_long_wait() == [True, False]
        assert a.require(f"cat {CHOICE}").startswith(f"{ROOT}/repo")

        b.require(f"{AS_POSTGRES} pgbackrest server >/tmp/server.log 2>&1 &")
        until(lambda: not b.run(f"pgbackrest server-ping {b.address}").returncode, "b does not answer")
        a.require(f"touch -d '3 minutes ago' {CHOICE}")
        assert archive_after_long_wait() == [True, True]
        assert a.require(f"cat {CHOICE}") == "all"
