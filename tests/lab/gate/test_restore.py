"""A backup is made, and the site goes back to the moment before an accident."""

from __future__ import annotations

import pytest

from tests.lab.backups.queries import ask, keys
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# No entry is written between the moment and the accident.
ACCIDENT = "BEGIN; LOCK TABLE entries; SELECT clock_timestamp(); DROP TABLE entries; COMMIT"


def test_a_dropped_table_comes_back_with_every_entry_that_was_acknowledged(guestbook: LabSite) -> None:
    """Some entries are in the new backup, the later ones only in the archive of WAL."""
    listed = guestbook.run("backup", "list", "-e", "lab").stdout
    with traffic(guestbook) as running:
        guestbook.run("backup", "now", "-e", "lab")
        assert guestbook.run("backup", "list", "-e", "lab").stdout.count("\n") > listed.count("\n")
        running.await_writes(30)
        moment = ask(guestbook, ACCIDENT)
        guestbook.run("restore", "-e", "lab", "--to", moment, "--yes")
        running.await_writes(10)
    assert set(running.seen.acknowledged) <= keys(guestbook)
    guestbook.await_verdict()
