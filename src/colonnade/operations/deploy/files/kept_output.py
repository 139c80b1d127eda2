"""Caches the output of `collect` on this computer, until a file changes that the command has read.

The server says which files of the app it opened. The next release uses the output if these are the same in it. A new
or renamed file counts as a change too, since the command may list folders.
"""

from __future__ import annotations

import gzip
import hashlib
import json
import os
import shutil
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path
from typing import Any

from colonnade.build.archive import extract
from colonnade.build.bundle import Bundle
from colonnade.build.cache import new_folder
from colonnade.model.app import App

FORMAT = 2
"""Raised when an output has other parts than those in the cache."""


@dataclass(frozen=True)
class KeptOutput:
    """The cached output of one release's `collect` command."""

    app: App
    bundle: Bundle
    cache: Path

    def find(self) -> Path | None:
        """Returns the folder of the cached output, or None. Touches it, so that it stays in the cache."""
        if not self._note.is_file():
            return None
        path = self._path(json.loads(self._note.read_text()))
        if not path.is_dir():
            return None
        for used in (path, self._note):
            os.utime(used)
        return path

    def add(self, archive: bytes, opened: list[str] | None) -> Path:
        """Keeps an output, and returns its folder. If `opened` is None, every file of the app counts as read."""
        output, (source,) = gzip.decompress(archive), self.bundle.of("app")
        if any(name.encode() in output for name in (self.bundle.release, source.name)):
            # COLONNADE_RELEASE or the path of the app's folder, which are others in the next release.
            opened = None
        path = self._path(opened)
        shutil.rmtree(path, ignore_errors=True)
        with new_folder(path) as folder:
            extract(BytesIO(archive), folder)
        self._note.write_text(json.dumps(opened))
        return path

    @property
    def _note(self) -> Path:
        """Returns the path of the list of files that the last run has opened."""
        return self.cache / f"collected-{self._digest()}.json"

    def _path(self, opened: list[str] | None) -> Path:
        """Returns the cache folder for the content of the files `opened`. None stands for all the app's files."""
        (source,) = self.bundle.of("app")
        read = [part.key for part in source.parts if opened is None or part.member.name in opened]
        return self.cache / f"collected-{self._digest(read)}"

    def _digest(self, *parts: Any) -> str:
        """Hashes everything but the content of the app's files."""
        (source,) = self.bundle.of("app")
        names = [(part.member.name, part.member.target) for part in source.parts]
        packages = [layer.name for layer in self.bundle.of("site")]
        app = self.app
        text = json.dumps((names, packages, app.collect, app.static, app.env, FORMAT, *parts))
        return hashlib.sha256(text.encode()).hexdigest()[:16]
