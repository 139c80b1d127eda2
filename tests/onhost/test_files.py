"""The one way to replace a file on a server, in Python and in shell."""

from __future__ import annotations

import os
import subprocess

import pytest

from colonnade.model.scripts import durable_write
from colonnade.onhost.lib import files


@pytest.mark.parametrize("mode", [0o600, 0o644])
def test_the_mode_depends_neither_on_the_umask_nor_on_an_interrupted_write(tmp_path, mode):
    path = tmp_path / "file"
    umask = os.umask(0o077)
    try:
        (tmp_path / f"file{files.NEW}").write_text("a longer text")
        (tmp_path / f"file{files.NEW}").chmod(0o640)
        files.write_atomically(str(path), "é", mode)
    finally:
        os.umask(umask)
    assert (path.read_bytes(), path.stat().st_mode & 0o777) == ("é".encode(), mode)
    assert list(tmp_path.iterdir()) == [path]


def test_the_content_is_flushed_before_the_rename_and_the_folder_after_it(tmp_path, monkeypatch):
    path, flushed = tmp_path / "file", []
    path.write_text("old")
    monkeypatch.setattr(files, "flush", lambda name: flushed.append((name, path.read_text())))
    files.write_atomically(str(path), b"new")
    files.write_atomically(str(path), b"newer", durable=False)
    assert flushed == [(f"{path}{files.NEW}", "old"), (str(tmp_path), "new")]
    assert path.read_text() == "newer"


def test_the_shell_keeps_the_old_file_if_its_source_fails(tmp_path):
    path = tmp_path / "file"
    subprocess.run(["sh", "-c", durable_write(str(path))], input=b"old", check=True)
    failed = subprocess.run(["sh", "-c", durable_write(str(path), "{ echo half; false; }")], check=False)
    assert (failed.returncode, path.read_text()) == (1, "old")


def test_only_a_missing_file_is_no_error_for_a_removal(tmp_path):
    (tmp_path / "file").touch()
    files.remove(str(tmp_path / "missing"), str(tmp_path / "file"))
    assert not any(tmp_path.iterdir())
    with pytest.raises(IsADirectoryError):
        files.remove(str(tmp_path))


def test_a_file_that_cannot_be_read_has_no_text_and_bad_bytes_are_replaced(tmp_path):
    (tmp_path / "file").write_bytes(b"a\xff\n")
    assert [files.text_or_empty(str(tmp_path / name)) for name in ("file", "missing", "")] == ["a\ufffd\n", "", ""]
