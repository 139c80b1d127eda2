"""The list of uploaded files, while the app adds and deletes some."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import uploads


def test_what_the_app_deletes_meanwhile_is_left_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("a.txt", "old/b.txt"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("text")
    (tmp_path / "link").symlink_to(tmp_path / "a.txt")
    lstat = os.lstat

    def lstat_after_deletion(path: str) -> os.stat_result:
        subprocess.run(("rm", "-rf", str(tmp_path / "old")), check=True)
        return lstat(path)

    monkeypatch.setattr(os, "lstat", lstat_after_deletion)
    assert [*uploads.list_folder(str(tmp_path))["files"]] == ["a.txt"]


def test_a_folder_that_is_missing_is_said(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        uploads.list_folder(str(tmp_path / "media"))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another user")
def test_files_are_listed_as_the_app_and_the_next_request_is_roots_again(tmp_path: Path) -> None:
    tmp_path.chmod(0o700)
    with pytest.raises(Failed, match="Permission denied"):
        uploads.list_uploads(str(tmp_path), "nobody")
    assert uploads.list_uploads(str(tmp_path), "root")["files"] == {}
