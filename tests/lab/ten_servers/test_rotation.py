"""A password is replaced on a serving site: no request fails, and the old one is refused afterwards."""

from __future__ import annotations

import pytest

from tests.lab.passwords import file_of, login, rotate, url
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_database_password_is_replaced_and_an_older_file_refused(guestbook: LabSite) -> None:
    old, file = url(guestbook), file_of(guestbook)
    older = file.read_bytes()
    rotate(guestbook, "database")
    assert login(guestbook, old) == "refused"
    assert login(guestbook, url(guestbook)) == "web"
    newer = file.read_bytes()
    file.write_bytes(older)
    done = guestbook.run("apply", "-e", "lab", "--yes", check=False)
    file.write_bytes(newer)
    assert done.returncode == 1
    assert "older than the last one" in done.stderr
