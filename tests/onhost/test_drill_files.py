"""Files that a drill writes: what a client may believe of each, and which are whole."""

from __future__ import annotations

import os
from pathlib import Path
from pwd import getpwuid

from colonnade.onhost.steps.drill_files import list_intact, remove_files, write_file

USER = getpwuid(os.getuid()).pw_name


def test_what_is_written_is_whole_until_somebody_changes_it(tmp_path: Path) -> None:
    folder = str(tmp_path / "drill")
    assert {write_file(folder, USER, name) for name in ("a-1", "a-2")} == {("ok", "")}
    assert sorted(list_intact(folder, USER)) == ["a-1", "a-2"]
    (tmp_path / "drill/a-1").write_bytes((tmp_path / "drill/a-1").read_bytes()[:-1])
    assert list_intact(folder, USER) == ["a-2"]
    remove_files(folder, USER)
    assert not (tmp_path / "drill").exists()


def test_a_file_that_was_not_renamed_has_failed(tmp_path: Path) -> None:
    (tmp_path / "drill").write_text("no folder")
    assert write_file(str(tmp_path / "drill"), USER, "a-1") == ("fail", "File exists")


def test_a_rename_without_an_answer_may_have_happened(tmp_path: Path) -> None:
    (tmp_path / "a-1").mkdir()
    assert write_file(str(tmp_path), USER, "a-1")[0] == "unknown"
