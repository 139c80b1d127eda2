"""The folder of a framework's project."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from colonnade.init.declarations import Key, Kind
from colonnade.init.project.documents import read_text


@dataclass(frozen=True, slots=True)
class Folder:
    root: Path
    path: str

    def source(self, file: str) -> str:
        """Returns the file's path from the project's folder."""
        return str(PurePosixPath(self.path, file))

    def text(self, file: str) -> str:
        """Returns a file's text without lines of comments."""
        return re.sub(r"(?m)^[ \t]*(#|//).*", "", read_text(self.root / self.source(file)))

    def default(self, kind: Kind, key: str, value: str, file: str) -> Key:
        """Returns a key that counts unless the deployment sets it."""
        return Key(kind, key.removeprefix("env."), self.source(file), key, value, is_default=True)
