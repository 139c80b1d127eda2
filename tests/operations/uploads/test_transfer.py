"""Uploaded files travel between a folder and an app server, through the agent as it is sent there."""

from __future__ import annotations

import asyncio
import getpass
import os
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Server
from colonnade.operations.uploads import transfer as module
from colonnade.operations.uploads.transfer import BYTES, Transfer, batches, missing
from colonnade.remote import agent
from colonnade.remote.agent import COMMAND, payload

pytestmark = pytest.mark.skipif(not Path("/usr/bin/python3").exists(), reason="Debian's own python3 is not here")


@dataclass
class ThisComputer:
    """In place of a connection."""

    server: Server = field(default_factory=lambda: Server("a", "203.0.113.11", frozenset({Role.APP})))

    async def feed(
        self, words: str, head: bytes, source: Path, sent: Callable[[int], None]
    ) -> tuple[int, bytes, bytes]:
        content = read(source)
        sent(len(content))
        done = run(words, head + content)
        return done.returncode, done.stdout, done.stderr

    async def save(self, words: str, target: Path, got: Callable[[int], None], stdin: bytes = b"") -> tuple[int, bytes]:
        done = run(words, stdin)
        save(target, done.stdout)
        got(len(done.stdout))
        return done.returncode, done.stderr


def read(path: Path) -> bytes:
    return path.read_bytes()


def save(path: Path, content: bytes) -> None:
    path.write_bytes(content)


def run(words: str, stdin: bytes) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(["sh", "-c", words], input=stdin, capture_output=True, timeout=60)


async def ask(remote: Any, step: Any, *arguments: Any) -> Any:
    return agent._result(remote, run(COMMAND, payload(step, *arguments)).stdout)


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder on the app server."""
    folder = tmp_path / "site"
    folder.mkdir()
    monkeypatch.setattr(module, "uploads_mount", lambda app: str(folder))
    monkeypatch.setattr(module, "account", lambda app: getpass.getuser())
    monkeypatch.setattr(module, "ask", ask)
    return folder


def transfer(folder: Path) -> Transfer:
    remote: Any = ThisComputer()
    return Transfer(remote, App("web", Path(), asgi="main:app"), folder, lambda server, has, of: None)


def write(path: Path, text: str, changed: int) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    os.utime(path, (changed, changed))


def test_files_travel_there_and_back_and_only_once(site: Path, tmp_path: Path) -> None:
    here, back = tmp_path / "here", tmp_path / "back"
    write(here / "2026" / "ü 1.jpg", "one", 1000)
    write(here / "empty", "", 2000)
    (here / "link").symlink_to("/etc/passwd")
    assert [asyncio.run(transfer(here).import_files()) for _ in range(2)] == [2, 0]
    assert (site / "2026" / "ü 1.jpg").read_text() == "one"
    back.mkdir()
    assert [asyncio.run(transfer(back).export_files()) for _ in range(2)] == [2, 0]
    assert sorted(path.name for path in back.rglob("*")) == ["2026", "empty", "ü 1.jpg"]


def test_a_newer_file_stays(site: Path, tmp_path: Path) -> None:
    here = tmp_path / "here"
    for name, changed in (("older", 1000), ("newer", 3000)):
        write(here / name, "here", 2000)
        write(site / name, "site", changed)
    asyncio.run(transfer(here).import_files())
    assert ((site / "older").read_text(), (site / "newer").read_text()) == ("here", "site")


def test_what_has_no_room_is_not_begun(site: Path, tmp_path: Path) -> None:
    with (tmp_path / "huge").open("wb") as file:
        file.truncate(1 << 43)
    with pytest.raises(UserError, match="there is room for"):
        asyncio.run(transfer(tmp_path).import_files())
    assert not list(site.iterdir())


def test_a_folder_that_cannot_be_written_is_named(site: Path, tmp_path: Path) -> None:
    """As the folder of a server is that has no mount."""
    write(tmp_path / "here" / "photo", "one", 1000)
    (site / "photo.colonnade-new").mkdir()
    with pytest.raises(UserError, match="Is a directory"):
        asyncio.run(transfer(tmp_path / "here").import_files())


def test_archives_are_small_but_for_large_files() -> None:
    files = {"a": (BYTES + 1, 0), "b": (1, 0), "c": (BYTES, 0), "d": (0, 0)}
    assert list(batches(files, files)) == [("a",), ("b",), ("c", "d")]
    assert missing({"a": (1, 5)}, {"a": (2, 5)}) == ("a",)


def test_a_sqlite_database_is_not_imported(site: Path, tmp_path: Path) -> None:
    (tmp_path / "old/data").mkdir(parents=True)
    (tmp_path / "old/photo.jpg").touch()
    (tmp_path / "old/data/app.db").write_bytes(b"SQLite format 3\0")
    with pytest.raises(UserError, match=r"old/data/app\.db: is a SQLite database"):
        asyncio.run(transfer(tmp_path / "old").import_files())
    assert not list(site.iterdir())


@pytest.mark.parametrize("to_site", [True, False])
def test_links_and_newer_files_are_named(site: Path, tmp_path: Path, to_site: bool) -> None:
    here, lines = tmp_path / "here", list[str]()
    source, target = (here, site) if to_site else (site, here)
    write(source / "logo", "old", 1000)
    write(target / "logo", "newer", 2000)
    write(tmp_path / "volume" / "photo", "one", 1000)
    (source / "2025").symlink_to(tmp_path / "volume")
    (source / "latest").symlink_to("logo")
    copy = replace(transfer(here), log=lines.append)
    assert asyncio.run(copy.import_files() if to_site else copy.export_files()) == 0
    assert lines == [
        "warning: links are not copied: 2025, latest",
        f"warning: not copied, because {'web' if to_site else here} has a newer file: logo",
    ]


def test_files_that_share_their_content_by_a_hard_link_are_sent(site: Path, tmp_path: Path) -> None:
    write(tmp_path / "here" / "photo", "one", 1000)
    (tmp_path / "here" / "copy").hardlink_to(tmp_path / "here" / "photo")
    asyncio.run(transfer(tmp_path / "here").import_files())
    assert [(site / name).read_text() for name in ("photo", "copy")] == ["one", "one"]


def test_a_folder_that_cannot_be_read_is_an_error(site: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Root may read any folder, so the refusal is played."""
    write(tmp_path / "here" / "private" / "photo", "one", 1000)
    scandir = os.scandir

    def refusing(path: Any) -> Any:
        if str(path).endswith("private"):
            raise PermissionError(13, "Permission denied", str(path))
        return scandir(path)

    monkeypatch.setattr(os, "scandir", refusing)
    with pytest.raises(UserError, match="private: cannot be read: Permission denied"):
        asyncio.run(transfer(tmp_path / "here").import_files())


@pytest.mark.parametrize("to_site", [True, False])
def test_a_file_that_has_not_arrived_is_an_error(
    site: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, to_site: bool
) -> None:
    """As on a file system that takes Photo and photo for the same name."""
    here, in_batches = tmp_path / "here", Transfer._in_batches
    here.mkdir()
    source, target = (here, site) if to_site else (site, here)
    write(source / "Photo", "one", 1000)
    write(source / "photo", "other", 1000)

    async def merging(*arguments: Any) -> None:
        await in_batches(*arguments)
        (target / "photo").replace(target / "Photo")

    monkeypatch.setattr(Transfer, "_in_batches", merging)
    with pytest.raises(UserError, match="did not arrive whole: Photo, photo"):
        asyncio.run(transfer(here).import_files() if to_site else transfer(here).export_files())


def test_a_file_that_the_app_deletes_during_an_export_is_not_counted(
    site: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    here, in_batches = tmp_path / "here", Transfer._in_batches
    here.mkdir()
    for name in ("stays", "goes"):
        write(site / name, "one", 1000)

    async def after_a_deletion(*arguments: Any) -> None:
        (site / "goes").unlink()
        await in_batches(*arguments)

    monkeypatch.setattr(Transfer, "_in_batches", after_a_deletion)
    assert asyncio.run(transfer(here).export_files()) == 1


def test_the_files_of_juicefs_are_no_uploads(site: Path, tmp_path: Path) -> None:
    here, lines = tmp_path / "here", list[str]()
    for name in (".stats", ".trash/2026/deleted", "user/.stats"):
        write(site / name, "site", 1000)
    write(here / ".config", "here", 1000)
    assert asyncio.run(transfer(here).export_files()) == 1
    assert (here / "user/.stats").exists()
    assert asyncio.run(replace(transfer(here), log=lines.append).import_files()) == 0
    assert lines == ["warning: not copied, because JuiceFS reserves the name: .config"]
