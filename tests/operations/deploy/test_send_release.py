"""An upload may take as long as it needs, while it makes progress."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.operations.deploy.files import send_release as upload
from tests.operations.deploy.bench import Bench
from tests.operations.deploy.fleet import FakeRemote

PIECES = 6


@pytest.mark.parametrize(("pause", "arrives"), [(0.2, True), (5.0, False)], ids=["slow", "stalled"])
def test_only_an_upload_that_stands_still_ends(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, pause: float, arrives: bool
) -> None:
    feed = FakeRemote.feed

    async def slowly(
        self: FakeRemote, words: str, head: bytes, source: Path, sent: Callable[[int], None]
    ) -> tuple[int, bytes, bytes]:
        for _ in range(PIECES):
            await asyncio.sleep(pause)
            sent(0)
        return await feed(self, words, head, source, sent)

    monkeypatch.setattr(FakeRemote, "feed", slowly)
    monkeypatch.setattr(upload, "STALLED", PIECES * 0.2 - 0.2)
    if arrives:
        assert bench.world.serving(bench.deploy())
    else:
        with pytest.raises(UserError, match="no progress"):
            bench.deploy()
