"""Brings uploaded files from a folder of this computer to the site, or back. What is there already stays."""

from __future__ import annotations

import asyncio
import shutil
import tarfile
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from os import utime
from pathlib import Path, PurePosixPath
from tempfile import TemporaryDirectory
from typing import TypeVar

from colonnade.components.app.api import account
from colonnade.components.uploads.api import uploads_mount
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log, TransferProgress, silent
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps import uploads as on_server
from colonnade.onhost.steps.uploads import RESERVED, list_folder, list_uploads, receive_uploads, send_uploads
from colonnade.remote.agent import COMMAND, StepFailed, agent_error, ask, payload, send
from colonnade.remote.connection import Remote
from colonnade.spec.sqlite_files import SUFFIXES, is_sqlite

AT_ONCE = 4
"""Archives in flight. More writers do not make an import of small files faster."""
BYTES, FILES = 32 << 20, 200
"""Of one archive, unless it is one file. After an interruption no more is sent twice."""

T = TypeVar("T")
Files = Mapping[str, tuple[int, int]]
"""Path below the folder: size, and time of the last change."""


@dataclass(frozen=True)
class Listing:
    """What a folder contains, on the site or on this computer."""

    files: Files
    links: list[str]
    free: int
    """Bytes."""

    @classmethod
    def of(cls, answer: on_server.Listing) -> Listing:
        """Builds a Listing from the answer of `list_folder`."""
        files = {name: (size, changed) for name, (size, changed) in answer["files"].items()}
        return cls(files, answer["links"], answer["free"])


@dataclass(frozen=True)
class Transfer:
    """A transfer between a folder of this computer and the uploads of an app, through one app server."""

    remote: Remote
    app: App
    folder: Path
    on_progress: TransferProgress
    log: Log = silent

    async def import_files(self) -> int:
        """Send the files that the site lacks, and return their number."""
        source = local_listing(self.folder)
        require_no_sqlite(self.folder, source.files)
        if reserved := [name for name in RESERVED if (self.folder / name).exists()]:
            self.log(f"warning: not copied, because JuiceFS reserves the name: {_examples(reserved)}")
        target = await self._site_listing()
        names = self._to_copy(source, target, self.app.name)
        if (size := sum(source.files[name][0] for name in names)) > target.free:
            room = f"there is room for {format_size(target.free)}"
            problem = f"{self.folder} has {format_size(size)} to send, and {room}"
            raise UserError(self.app.name, problem, "a larger size in uploads, then colonnade apply")

        async def send_batch(batch: tuple[str, ...], archive: Path, sent: Callable[[int], None]) -> None:
            await asyncio.to_thread(pack, self.folder, batch, archive)
            await self._naming_app(send(self.remote, archive, sent, receive_uploads, *self._place))

        await self._in_batches(names, source.files, send_batch)
        return count_arrived(names, source, local_listing(self.folder), await self._site_listing(), self.app.name)

    async def export_files(self) -> int:
        """Fetch the files that the folder lacks, and return their number."""
        source = await self._site_listing()
        names = self._to_copy(source, local_listing(self.folder), str(self.folder))

        async def fetch(batch: tuple[str, ...], archive: Path, on_progress: Callable[[int], None]) -> None:
            request = payload(send_uploads, *self._place, batch)
            status, error = await self.remote.save(COMMAND, archive, on_progress, stdin=request)
            if status != 0:
                raise agent_error(self.remote, "uploads", error)
            await asyncio.to_thread(unpack, archive, frozenset(batch), self.folder)

        await self._in_batches(names, source.files, fetch)
        return count_arrived(names, source, await self._site_listing(), local_listing(self.folder), str(self.folder))

    def _to_copy(self, source: Listing, target: Listing, target_name: str) -> tuple[str, ...]:
        """Returns the files to copy, and warns of what is left out."""
        if source.links:
            self.log(f"warning: links are not copied: {_examples(source.links)}")
        shared = source.files.keys() & target.files.keys()
        if newer := [name for name in shared if target.files[name][1] > source.files[name][1]]:
            self.log(f"warning: not copied, because {target_name} has a newer file: {_examples(newer)}")
        return missing(source.files, target.files)

    @property
    def _place(self) -> tuple[str, str]:
        """Returns the folder on the server, and the user who may write there."""
        return uploads_mount(self.app), account(self.app.name)

    async def _site_listing(self) -> Listing:
        """Lists the app's uploads on the server."""
        return Listing.of(await self._naming_app(ask(self.remote, list_uploads, *self._place)))

    async def _naming_app(self, answer: Awaitable[T]) -> T:
        """Awaits a step's answer, and names the app in its error."""
        try:
            return await answer
        except StepFailed as error:
            raise UserError(error.where, f"uploads of {self.app.name}: {error.problem}", error.hint) from error

    async def _in_batches(
        self,
        names: Iterable[str],
        files: Files,
        carry: Callable[[tuple[str, ...], Path, Callable[[int], None]], Awaitable[None]],
    ) -> None:
        """Carries the files in several batches at once, and reports the progress."""
        done, total = 0, sum(files[name][0] for name in names)
        left = batches(names, files)

        def counter(batch: tuple[str, ...]) -> Callable[[int], None]:
            """Returns a function that adds carried bytes to the progress, up to the size of these files."""
            rest = sum(files[name][0] for name in batch)

            def piece(size: int) -> None:
                nonlocal done, rest
                done, rest = done + min(size, rest), max(0, rest - size)
                self.on_progress(self.remote.server.name, done, total)

            return piece

        async def carry_all(archive: Path) -> None:
            for batch in left:
                await carry(batch, archive, counter(batch))

        with TemporaryDirectory(prefix="colonnade-") as scratch:
            archives = [Path(scratch, f"{number}.tar") for number in range(AT_ONCE)]
            results = await asyncio.gather(*(carry_all(archive) for archive in archives), return_exceptions=True)
        for failure in results:
            if isinstance(failure, BaseException):
                raise failure


def local_listing(folder: Path) -> Listing:
    """Lists a folder of this computer. Raises UserError if it cannot be read."""
    try:
        return Listing.of(list_folder(str(folder)))
    except OSError as error:
        raise UserError(str(error.filename or folder), f"cannot be read: {error.strerror}") from error


def count_arrived(names: Iterable[str], before: Listing, source: Listing, target: Listing, target_name: str) -> int:
    """Counts the copied files that the target has. Raises UserError if one is missing or has another size.

    `before` is the source when the copy began. A file that has changed or gone there since then is not compared.
    """
    unchanged = [name for name in names if source.files.get(name) == before.files[name]]
    sizes = {name: size for name, (size, _) in target.files.items()}
    if wrong := [name for name in unchanged if sizes.get(name) != source.files[name][0]]:
        hint = "run the command again; if the names differ only in case, use a file system that tells them apart"
        raise UserError(target_name, f"files did not arrive whole: {_examples(wrong)}", hint)
    return sum(name in sizes for name in names)


def _examples(names: list[str]) -> str:
    """Lists the first five names, and counts the others."""
    more = f", and {len(names) - 5:,} more" if len(names) > 5 else ""
    return ", ".join(sorted(names)[:5]) + more


def require_no_sqlite(folder: Path, names: Iterable[str]) -> None:
    candidates = (name for name in names if name.lower().endswith(SUFFIXES))
    if database := next((name for name in candidates if is_sqlite(folder / name)), None):
        problem = "is a SQLite database, which loses changes where several servers write to it; nothing was sent"
        raise UserError(str(folder / database), problem, "move it out of the folder, and use DATABASE_URL")


def missing(source: Files, target: Files) -> tuple[str, ...]:
    """Return the files that the target lacks, or has in an older version."""
    return tuple(name for name, entry in source.items() if name not in target or _is_older(target[name], entry))


def _is_older(existing: tuple[int, int], entry: tuple[int, int]) -> bool:
    return existing != entry and existing[1] <= entry[1]


def batches(names: Iterable[str], files: Files) -> Iterator[tuple[str, ...]]:
    """Splits the files into batches of at most FILES files and, unless one file is larger, BYTES bytes."""
    batch, size = list[str](), 0
    for name in names:
        if batch and (size + files[name][0] > BYTES or len(batch) == FILES):
            yield tuple(batch)
            batch, size = [], 0
        batch.append(name)
        size += files[name][0]
    if batch:
        yield tuple(batch)


def pack(folder: Path, names: Iterable[str], archive: Path) -> None:
    """Writes the named files of the folder into a tar archive."""
    # Otherwise the second name of a hard link would have no content.
    with tarfile.open(archive, "w", dereference=True) as packed:
        for name in names:
            packed.add(folder / name, name, recursive=False)


def unpack(archive: Path, names: frozenset[str], folder: Path) -> None:
    """Unpack only the files that were asked for, and only below the folder: the app chose the names."""
    with tarfile.open(archive) as packed:
        for member in packed:
            path = PurePosixPath(member.name)
            content = packed.extractfile(member)
            if member.name not in names or path.is_absolute() or ".." in path.parts or content is None:
                raise UserError(member.name, "was not asked for, or leads out of the folder", "look at the file there")
            target = folder / path
            target.parent.mkdir(parents=True, exist_ok=True)
            beside = target.with_name(f"{target.name}.colonnade-new")
            with beside.open("wb") as file:
                shutil.copyfileobj(content, file)
            utime(beside, (member.mtime, member.mtime))
            beside.replace(target)
