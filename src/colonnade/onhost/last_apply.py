"""What this server has recorded of the last apply."""

from __future__ import annotations

from colonnade.onhost.manifest import load_manifest
from colonnade.onhost.shared import reply


def main(request: dict) -> None:
    reply(load_manifest().get("last_apply"))
