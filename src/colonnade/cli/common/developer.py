"""Lets a command go on as a developer, if a developer sits at this terminal."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from colonnade.cli.common.session import check_addresses, terminal
from colonnade.spec import load

if TYPE_CHECKING:
    from colonnade.operations.deploy.access.developer import DeveloperKey


def own_developer(
    file: Path, environment: str | None, app: str | None, *, needs_code: bool = False
) -> DeveloperKey | None:
    """Returns the developer's key, or None for an operator. Refuses addresses that may not be the site's."""
    loaded = load(file, environment, needs_code=needs_code)
    if not any(known.developers for known in loaded.site.apps):
        return None
    # Here, not above: `logs` needs nothing else of a deploy.
    from colonnade.operations.deploy.access.developer import find_developer

    if developer := find_developer(loaded, app, terminal()):
        check_addresses(loaded)
    return developer
