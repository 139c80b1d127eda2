"""Reads what a command must know of a site before it does anything there."""

from __future__ import annotations

import os
from typing import TypedDict

from colonnade.onhost.lib.manifest import load_manifest
from colonnade.onhost.lib.postgres import RECORD
from colonnade.onhost.lib.standby_paths import STANDS_BY
from colonnade.onhost.steps.content import text


class Identity(TypedDict):
    versions: tuple[str, str] | None
    """Of colonnade, which have begun and finished the last applies. None on a server that was never set up."""
    partner: str
    """The text that names the partner, while the site stands by."""
    postgres: str
    """The major version that the server records, or nothing."""


def read_identity(partner_path: str) -> Identity:
    manifest = load_manifest()
    record = manifest.get("last_apply") or {}
    finished = record.get("colonnade", "")
    return {
        "versions": (record.get("recorded_by", finished), finished) if manifest["units"] else None,
        "partner": (text(partner_path) or "its partner") if os.path.exists(STANDS_BY) else "",
        "postgres": (text(RECORD) or "").strip(),
    }
