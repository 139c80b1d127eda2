"""What pgBackRest says of its backups, and to which moments one can go back."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from colonnade.errors import UserError
from colonnade.operations.backup.listing import Backup, parse
from colonnade.operations.restore.moments import require_within

NOON = datetime(2026, 12, 17, 12, tzinfo=UTC)
BACKUP = Backup("a", "20261217-115900F", "full", NOON, 4096, "A", "B")


def test_a_failed_backup_does_not_count() -> None:
    good = {
        "label": "20261217-115900F",
        "type": "full",
        "error": False,
        "timestamp": {"start": 1, "stop": int(NOON.timestamp()) - 1},
        "info": {"repository": {"delta": 4096}},
        "archive": {"start": "A", "stop": "B"},
    }
    output = json.dumps([{"name": "colonnade", "status": {"code": 0}, "backup": [good, {**good, "error": True}]}])
    assert parse("a", output.encode()) == (BACKUP, replace(BACKUP, damage="it has corrupt pages"))


@pytest.mark.parametrize("output", [b"", b"[]", b'[{"status": {"code": 2}, "backup": []}]'])
def test_before_the_first_one(output: bytes) -> None:
    assert parse("a", output) == ()


@pytest.mark.parametrize(
    ("message", "problem"),
    [
        ("[CryptoError] unable to flush", "the passphrase does not open"),
        ("[FormatError] key/value found outside of section at line 1: \x03%", "the passphrase does not open"),
        ("[HostConnectError] timeout", "the backups cannot be read"),
    ],
)
def test_backups_that_cannot_be_read_are_not_taken_for_missing(message: str, problem: str) -> None:
    status = {"status": {"code": 99, "message": message}}
    with pytest.raises(UserError, match=problem):
        parse("a", json.dumps([{**status, "repo": [status], "backup": []}]).encode())


def test_what_another_passphrase_makes_of_them_need_not_be_text() -> None:
    status = b'{"code": 99, "message": "[FormatError] key/value found outside of section at line 1: \x99\x03"}'
    with pytest.raises(UserError, match="the passphrase does not open"):
        parse("a", b'[{"status": %b, "repo": [{"status": %b}], "backup": []}]' % (status, status))


@pytest.mark.parametrize("offset", [timedelta(seconds=-1), timedelta(days=1, seconds=1)])
def test_a_moment_outside_is_refused_with_the_span(offset: timedelta) -> None:
    require_within(NOON + timedelta(hours=1), (BACKUP,), NOON + timedelta(days=1))
    with pytest.raises(UserError, match="since") as error:
        require_within(NOON + offset, (BACKUP,), NOON + timedelta(days=1))
    assert "12:00:00 UTC" in str(error.value)
