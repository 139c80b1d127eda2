"""What is taken out of an archive that a server sent."""

from __future__ import annotations

import tarfile
from io import BytesIO
from pathlib import Path

import pytest

from colonnade.build.archive import extract
from colonnade.errors import UserError


def archive(name: str, kind: bytes = tarfile.REGTYPE, mode: int = 0o4755) -> BytesIO:
    packed, member = BytesIO(), tarfile.TarInfo(name)
    member.type, member.mode, member.mtime, member.linkname = kind, mode, 1_234_567_890, "/etc/passwd"
    member.size = 4 if kind == tarfile.REGTYPE else 0
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        tar.addfile(member, BytesIO(b"text"))
    packed.seek(0)
    return packed


def test_a_file_keeps_its_content_its_time_and_that_it_is_executable(tmp_path: Path) -> None:
    extract(archive("files/run"), tmp_path)
    file = tmp_path / "files/run"
    assert (file.read_text(), file.stat().st_mtime, file.stat().st_mode & 0o7777) == ("text", 1_234_567_890, 0o755)


@pytest.mark.parametrize(
    ("name", "kind"),
    [("../other", tarfile.REGTYPE), ("/other", tarfile.REGTYPE), ("link", tarfile.SYMTYPE), ("same", tarfile.LNKTYPE)],
)
def test_nothing_is_written_outside_the_folder(tmp_path: Path, name: str, kind: bytes) -> None:
    folder = tmp_path / "folder"
    folder.mkdir()
    with pytest.raises(UserError):
        extract(archive(name, kind), folder)
    assert [*tmp_path.rglob("*")] == [folder]
