"""What is shown of an upload: on a terminal a line for each server, elsewhere a line now and then."""

from __future__ import annotations

import pytest

from colonnade.cli.output.transfer_progress import TransferTable, as_line, as_rows
from colonnade.remote import waiting

HALF = {"app1": (7_300_000, 15_100_000), "app2": (15_100_000, 15_100_000), "web1": (800, 2_100)}


def test_in_words() -> None:
    assert as_line(HALF) == "sent: app1 7 MB of 14.4 MB, app2 14.4 MB, web1 800 B of 2.1 kB"


def test_on_a_terminal_each_server_has_its_line() -> None:
    rows = [line.split() for line in as_rows(HALF)]
    assert rows == [
        ["…", "app1", "7", "MB", "of", "14.4", "MB"],
        ["✓", "app2", "14.4", "MB"],
        ["…", "web1", "800", "B", "of", "2.1", "kB"],
    ]


def test_in_a_pipe_the_end_is_told_and_a_long_upload_now_and_then(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = 100.0
    monkeypatch.setattr(waiting, "monotonic", lambda: clock)
    with TransferTable() as sent:
        for has in range(0, 1_000_000, 1000):
            sent("app1", has, 1_000_000)
        assert capsys.readouterr().err == ""
        clock += 10
        sent("app1", 500_000, 1_000_000)
        sent("app1", 600_000, 1_000_000)
        assert capsys.readouterr().err == "sent: app1 488 kB of 977 kB\n"
        sent("app1", 1_000_000, 1_000_000)
    assert capsys.readouterr() == ("", "sent: app1 977 kB\n")


def test_nothing_is_told_of_servers_that_have_it_all(capsys: pytest.CaptureFixture[str]) -> None:
    with TransferTable():
        pass
    assert capsys.readouterr() == ("", "")
