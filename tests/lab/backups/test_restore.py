"""The site goes back to a moment before an accident, and forward again."""

from __future__ import annotations

import pytest

from tests.lab.backups.queries import ask, keys
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_undo_returns_to_the_last_commit_before_the_restore(site: LabSite) -> None:
    moment = ask(site, "SELECT clock_timestamp()")
    with traffic(site) as running:
        running.await_writes(20)
    site.run("restore", "-e", "lab", "--to", moment, "--yes")
    assert not keys(site) & set(running.seen.acknowledged)
    site.run("restore", "-e", "lab", "--undo", "--yes")
    assert set(running.seen.acknowledged) <= keys(site)
    site.await_verdict()


def test_a_moment_outside_the_backups_is_refused_with_the_span_that_there_is(site: LabSite) -> None:
    for moment in ("2001-01-01 12:00", "2999-01-01 12:00"):
        refused = site.run("restore", "-e", "lab", "--to", moment, "--yes", check=False)
        assert refused.returncode and "can be restored to any second since" in refused.stderr
    site.await_verdict()
