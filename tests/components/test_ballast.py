"""Ballast takes a little of the disk, never its last tenth, and gives it back one file at a time."""

from __future__ import annotations

import os

import pytest

from colonnade.onhost.programs.ballast.ballast import LEAST, create, delete, size_of_next_file

MB = 1 << 20


@pytest.mark.parametrize(
    ("total", "free", "size"),
    [(1000, 900, 128), (50_000, 40_000, 500), (900_000, 800_000, 1024), (1000, 228, 128), (1000, 227, 0)],
)
def test_a_file_has_a_hundredth_of_the_disk_and_leaves_a_tenth_free(total, free, size) -> None:
    assert size_of_next_file(total * MB, free * MB) == size * MB


def test_missing_files_are_created_and_deleted_one_by_one(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(os, "statvfs", lambda _: os.statvfs_result((MB, MB, 1000, 900, 900, 0, 0, 0, 0, 0)))
    first, second = paths = [str(tmp_path / name) for name in "12"]
    (tmp_path / "1").write_bytes(b"kept")
    assert create({"disk": str(tmp_path), "files": paths}) == 0
    assert {path.name: path.stat().st_size for path in tmp_path.iterdir()} == {"1": 4, "2": LEAST}
    assert delete([first, second])[1] == 1 and [path.name for path in tmp_path.iterdir()] == ["2"]
    freed, left = delete([second])
    assert freed >= LEAST and left == 0
    assert delete([]) == (0, 0)
