"""JSON documents that outlive a run: each has its version and the version of the colonnade that wrote it.

Servers and the operator's computer use this module. Standard library only.
"""

from __future__ import annotations

from typing import Any

from colonnade.version import VERSION

STAMP = ("version", "written_by")
# A new version needs a conversion in upgrade/. A new field that may be missing needs neither.
VERSIONS = {
    "manifest.json": 1,
    "deploy.json": 1,
    "release.json": 1,
    "history.jsonl": 1,
    "restores.jsonl": 1,
    "facts.json": 2,
    "addresses.json": 2,
}


def stamp(name: str, document: dict[str, Any]) -> dict[str, Any]:
    """Returns the document with its version and its writer's, as it is written."""
    return {**document, "version": VERSIONS[name], "written_by": VERSION}


def version_of(document: dict[str, Any]) -> int:
    """Returns the document's version, which is 1 if the document names none."""
    return int(document.get("version", 1))


def is_newer(name: str, document: dict[str, Any]) -> bool:
    return version_of(document) > VERSIONS[name]
