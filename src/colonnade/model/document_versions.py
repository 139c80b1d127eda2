"""Reads documents that outlive a run. Refuses those of a newer colonnade."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields
from typing import Any, TypeVar

from colonnade.errors import UserError
from colonnade.onhost.lib.document_versions import STAMP, is_newer
from colonnade.version import VERSION

T = TypeVar("T")


def read_document(where: str, name: str, document: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the document's content without its stamp. `where` is its server, or empty for this computer."""
    if is_newer(name, dict(document)):
        raise newer_error(where, name, document.get("written_by"))
    return {key: value for key, value in document.items() if key not in STAMP}


def newer_error(where: str, name: str, written_by: str | None) -> UserError:
    """Returns the error for a document that a newer colonnade wrote."""
    writer = f"colonnade {written_by}" if written_by else "a newer colonnade"
    problem = f"written by {writer}: upgrade"
    hint = f"install {writer} or later; this is {VERSION}"
    return UserError(where or name, f"{name} was {problem}" if where else problem, hint)


def from_fields(kind: type[T], values: Mapping[str, Any]) -> T:
    """Builds a dataclass from a stored document, without the fields that only another version has."""
    return kind(**{field.name: values[field.name] for field in fields(kind) if field.name in values})  # type: ignore[arg-type]
