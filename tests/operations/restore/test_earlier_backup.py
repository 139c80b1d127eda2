"""What a failed restore says about the backup before the damaged backup."""

import asyncio
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.operations.restore import earlier_backup


def reaching(segment):
    return SimpleNamespace(label="F", last_segment=f"00000001{segment:016X}", archived=datetime(2027, 1, 1, tzinfo=UTC))


@pytest.mark.parametrize(("segment", "loss"), [(4, "what was committed"), (5, "nothing more"), (6, "nothing more")])
def test_only_a_backup_that_reaches_less_wal_loses_commits(monkeypatch, segment, loss):
    monkeypatch.setattr(earlier_backup, "find_target", AsyncMock(return_value=reaching(segment)))
    assert f"loses {loss}" in asyncio.run(earlier_backup.earlier_backup_hint(None, None, reaching(5), ()))
