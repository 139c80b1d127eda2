from __future__ import annotations

import pytest

from colonnade.init import compose_file


@pytest.fixture(autouse=True)
def without_compose(monkeypatch: pytest.MonkeyPatch) -> None:
    """Results do not depend on what this computer has installed."""
    monkeypatch.setattr(compose_file, "PROGRAMS", ())
