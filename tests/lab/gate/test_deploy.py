"""Releases come and go while visitors read and write, and no request fails."""

from __future__ import annotations

import pytest

from tests.lab.releases import CRASH, deploy, edited, live, require_rolled_back
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_line_is_changed_and_taken_back_and_nobody_notices(guestbook: LabSite) -> None:
    before = live(guestbook)
    with traffic(guestbook) as running, edited(guestbook, "api.py", "# one line\n"):
        done = deploy(guestbook)
        after = live(guestbook)
        assert guestbook.run("rollback", "-e", "lab").returncode == 0
    assert running.seen.failures == []
    assert after != before
    assert live(guestbook) == before
    assert "kB" in done.stderr
    assert "nothing was shipped" in deploy(guestbook).stdout


def test_a_release_that_crashes_goes_back_and_nobody_notices(guestbook: LabSite) -> None:
    require_rolled_back(guestbook, "main.py", CRASH, "no such table: visitors")
