"""Commands that the agent watches."""

from __future__ import annotations

from colonnade.onhost.steps.waiting import watched


def test_output_need_not_be_text() -> None:
    assert watched(r"printf 'a\207'; exit 3", within=10) == (3, "a\ufffd")
