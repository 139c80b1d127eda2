"""JSON documents that outlive a run: each has its version and the version of the colonnade that wrote it.

Servers and the operator's computer use this module. Standard library only.
"""

from __future__ import annotations

from typing import Any

from colonnade.version import VERSION

STAMP = ("version", "written_by")


def add_table(document: dict[str, Any]) -> dict[str, Any]:
    """Moves the servers into a table. In version 1 their names were the document's own keys."""
    return {"servers": document}


# By document: the functions that make version 2 from version 1, version 3 from version 2, and so on.
# Add one when an older colonnade must not change the document any more. A field that it can ignore needs none.
MIGRATIONS = {
    "manifest.json": (),
    "deploy.json": (),
    "release.json": (),
    "history.jsonl": (),
    "restores.jsonl": (),
    "facts.json": (add_table,),
    "addresses.json": (add_table,),
}


def stamp(name: str, document: dict[str, Any]) -> dict[str, Any]:
    """Returns the document with its version and its writer's, as it is written."""
    return {**document, "version": newest_version(name), "written_by": VERSION}


def newest_version(name: str) -> int:
    return 1 + len(MIGRATIONS[name])


def version_of(document: dict[str, Any]) -> int:
    """Returns the document's version, which is 1 if the document names none."""
    return int(document.get("version", 1))


def is_newer(name: str, document: dict[str, Any]) -> bool:
    return version_of(document) > newest_version(name)


def migrate(name: str, document: dict[str, Any]) -> dict[str, Any]:
    """Returns the document in the newest version that is known here. A newer document stays as it is."""
    version = version_of(document)
    for migration in MIGRATIONS[name][version - 1 :]:
        version += 1
        document = {**migration(document), "version": version}
    return document
