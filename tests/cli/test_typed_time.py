"""Times after `--since` and `--to`."""

from __future__ import annotations

from datetime import UTC, datetime
from time import tzset

import pytest

from colonnade.cli.common.typed_time import parse_time
from colonnade.errors import Exit, UserError

NOON = datetime(2026, 1, 15, 12)


@pytest.mark.parametrize(
    ("text", "meant"),
    [
        ("30s", datetime(2026, 1, 15, 11, 59, 30)),
        ("10min", datetime(2026, 1, 15, 11, 50)),
        ("2h", datetime(2026, 1, 15, 10)),
        ("1d", datetime(2026, 1, 14, 12)),
        ("06:30", datetime(2026, 1, 15, 6, 30)),
        ("23:30", datetime(2026, 1, 14, 23, 30)),
        ("2026-01-02", datetime(2026, 1, 2)),
        ("2026-01-02 03:04", datetime(2026, 1, 2, 3, 4)),
        ("2026-01-02 03:04+02:00", datetime(2026, 1, 2, 1, 4, tzinfo=UTC)),
    ],
)
def test_times(text: str, meant: datetime) -> None:
    assert parse_time("--to", text, NOON) == meant.astimezone(UTC)


def test_hours_ago_are_hours_where_the_clock_has_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    # Berlin, in POSIX words: a small system has no files of time zones.
    monkeypatch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
    tzset()
    try:
        found = parse_time("--to", "12h", datetime(2026, 10, 25, 8))
    finally:
        monkeypatch.undo()
        tzset()
    assert found == datetime(2026, 10, 24, 19, tzinfo=UTC)


@pytest.mark.parametrize("text", ["", "yesterday", "10", "25:00", "10 min", "2026-13-40 99:99"])
def test_what_is_no_time_is_explained(text: str) -> None:
    with pytest.raises(UserError, match="is not a valid time") as caught:
        parse_time("--since", text, NOON)
    assert "10min" in caught.value.hint and caught.value.exit_code == Exit.USAGE
