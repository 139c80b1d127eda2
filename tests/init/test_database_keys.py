"""What `init` writes for the app's database."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import compose, django, initialised


@pytest.mark.parametrize(
    ("files", "names"),
    [
        (django("DATABASES = {'default': config('postgis://localhost/wiki')}"), ["postgis"]),
        (compose(db={"image": "pgvector/pgvector:pg17"}), ["vector"]),
        (compose(db={"image": "timescale/timescaledb:latest-pg17"}), ["timescaledb"]),
    ],
)
def test_extensions_that_the_app_cannot_create(tmp_path: Path, files: dict[str, str], names: list[str]) -> None:
    assert initialised(tmp_path, files).app["database"]["extensions"] == names
