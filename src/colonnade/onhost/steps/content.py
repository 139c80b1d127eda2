"""Reads single files, and what the manifest says about earlier runs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.document_versions import STAMP
from colonnade.onhost.lib.manifest import load_manifest


class Revisions(TypedDict):
    secrets: str | None
    manifest: Document
    """Only its version, and who wrote it."""


def read_texts(paths: Sequence[str]) -> dict[str, str | None]:
    """Returns the text of each file, and None for a file that cannot be read."""
    return {path: text(path) for path in paths}


def read_revisions(path: str) -> Revisions:
    """Returns what commands compare before they change something. `path` has the revision of the secrets."""
    manifest = load_manifest()
    return {"secrets": text(path), "manifest": {key: manifest[key] for key in STAMP if key in manifest}}


def read_last_apply() -> Document | None:
    record: Document | None = load_manifest().get("last_apply")
    return record


def progress_of(history: Sequence[Document]) -> tuple[int, bool]:
    """Returns the number of a history's last apply, and whether that has finished."""
    return (history[-1]["number"], history[-1].get("finished", True)) if history else (0, True)


def text(path: str) -> str | None:
    """Returns the file's text, or None if it cannot be read."""
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except OSError:
        return None
