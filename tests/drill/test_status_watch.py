"""When a site counts as whole after a drill."""

from __future__ import annotations

import pytest

from colonnade.drill.history import StatusSample
from colonnade.drill.status_watch import has_recovered

DRAINED, LOST = "web1 is drained", "db2: patroni.service: replica, none"


@pytest.mark.parametrize(
    ("verdict", "reasons", "known", "whole"),
    [
        ("serving", (), (), True),
        ("degraded", (LOST,), (), False),
        ("degraded", (DRAINED,), (DRAINED,), True),
        ("degraded", (DRAINED, LOST), (DRAINED,), False),
        ("unknown", (), (DRAINED,), False),
    ],
)
def test_what_was_missing_before_may_be_missing_after(
    verdict: str, reasons: tuple[str, ...], known: tuple[str, ...], whole: bool
) -> None:
    assert has_recovered(StatusSample(1.0, verdict, reasons), known) is whole
