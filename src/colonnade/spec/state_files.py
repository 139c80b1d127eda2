"""Documents that colonnade keeps beside the spec, one value for each server."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from colonnade.model.document_versions import read_document
from colonnade.onhost.lib.document_versions import stamp
from colonnade.spec.atomic_files import make_parents, replace
from colonnade.upgrade.documents import upgraded_state_file


def load_by_server(file: Path) -> dict[str, Any]:
    """Loads the values by server. Returns none if the file is missing or damaged."""
    return dict(read_document("", file.name, upgraded_state_file(_document(file)))["servers"])


def save_by_server(file: Path, values: Mapping[str, Any]) -> None:
    """Saves the values by server."""
    new = stamp(file.name, {"servers": dict(values)})
    if new != _document(file):
        make_parents(file.parent)
        file.parent.mkdir(exist_ok=True)
        replace(file, json.dumps(new, indent=1).encode())


def _document(file: Path) -> dict[str, Any]:
    """Loads a JSON object, or returns {} if the file is missing or damaged."""
    try:
        document = json.loads(file.read_text())
    except (OSError, ValueError):
        return {}
    return document if isinstance(document, dict) else {}
