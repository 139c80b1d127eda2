"""Data that stays on a site after the spec has stopped using it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from colonnade.onhost.lib.sizes import format_size


@dataclass(frozen=True)
class StoredData:
    """A database, a folder on some servers, or a place in a bucket."""

    kind: Literal["database", "uploads", "cache", "releases", "disk", "backups", "bucket"]
    name: str
    """The name of the database, the path of the folder, or the address in the bucket."""
    servers: tuple[str, ...] = ()
    """The servers that have the folder."""
    size: int | None = None
    """The bytes of a database, if PostgreSQL has answered."""

    def __str__(self) -> str:
        size = f" ({format_size(self.size)})" if self.size is not None else ""
        if self.kind == "database":
            return f"the database {self.name}{size}"
        if self.kind == "uploads":
            return f"the uploaded files, in the database {self.name}{size}"
        if self.kind == "bucket":
            return f"the content of the uploaded files, in {self.name} (only you can delete this folder)"
        servers = f" on {', '.join(self.servers)}" if self.servers else ""
        return f"the {self.kind}, in {self.name}{servers}"


@dataclass(frozen=True)
class DataNote:
    """What an edit of the spec does to data."""

    key: str
    """The key or table of the spec."""
    text: str
    stays: tuple[StoredData, ...] = ()
    delete: str = ""
    """The command that deletes what stays, if there is such a command."""
