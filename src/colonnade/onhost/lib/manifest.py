"""The manifest: what colonnade has put on this server."""

from __future__ import annotations

import json
import os

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.document_versions import stamp
from colonnade.onhost.lib.files import write_atomically

STATE = "/var/lib/colonnade"
MANIFEST = STATE + "/manifest.json"
UNCONFIRMED = "unconfirmed"
"""The key under which the manifest has what a change of the firewall or of sshd replaced, until a login confirms it."""


def load_manifest() -> Document:
    """Returns the files, units, tasks, packages and users by name, and the members of the site."""
    try:
        with open(MANIFEST) as file:
            manifest: Document = json.load(file)
    except (FileNotFoundError, ValueError):
        # Without it everything is done once more, and ends the same.
        manifest = {}
    for key in ("files", "directories", "programs", "units", "tasks", "packages", "users"):
        manifest.setdefault(key, {})
    manifest.setdefault("servers", [])
    return manifest


def save_manifest(manifest: Document) -> None:
    """Writes the manifest after a step. That also flushes the step's links, folders and removals on the same disk."""
    os.makedirs(STATE, mode=0o700, exist_ok=True)
    write_atomically(MANIFEST, json.dumps(stamp("manifest.json", manifest), sort_keys=True).encode(), 0o600)
