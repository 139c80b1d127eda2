"""Environments: overlays of the spec, by name."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

from colonnade.errors import Exit, UserError
from colonnade.spec.toml.document import Document, read

LAB = "lab"
PRODUCTION = "production"
"""What the spec without an overlay is called."""


def read_spec(path: Path, environment: str | None, drafts: Mapping[str, str]) -> Document:
    """Reads the spec with the environment's overlay laid over it. Raises UserError for an unknown environment.

    `drafts` hold, by file name, texts that are read in place of what the files have.
    """
    base = read(path, drafts)
    if environment is None:
        return base
    if not re.fullmatch(r"[a-z][a-z0-9-]*", environment) or environment == PRODUCTION:
        hint = "leave -e out for production; other names are lower-case letters, digits and hyphens"
        raise UserError("", f"no environment can be called {environment!r}", hint, exit_code=Exit.USAGE)
    if standby := standby_in_lab(path, environment):
        return _with_overlay(read_spec(path, LAB, drafts), _overlay(path, overlay_path(path, standby), drafts))
    overlay = overlay_path(path, environment)
    if environment == LAB and not overlay.exists():
        return base
    return _with_overlay(base, _overlay(path, overlay, drafts))


def overlay_path(path: Path, environment: str) -> Path:
    return path.with_name(f"{path.stem}.{environment}.toml")


def standby_in_lab(path: Path, environment: str | None) -> str | None:
    """Returns NAME for `lab-NAME`, which is the standby NAME on machines of the lab. An overlay of that name wins."""
    name = environment.removeprefix(f"{LAB}-") if environment else None
    if not (environment and name) or name == environment or overlay_path(path, environment).exists():
        return None
    return name if overlay_path(path, name).exists() else None


def is_lab(path: Path, environment: str | None) -> bool:
    """Returns whether the environment is the lab, or a standby in the lab."""
    return environment == LAB or standby_in_lab(path, environment) is not None


def _with_overlay(base: Document, overlay: Document) -> Document:
    """Lays the overlay over the spec. With `inherit = false`, the spec's servers, vip and mover are dropped."""
    servers = overlay.data.get("servers")
    if isinstance(servers, dict) and servers.get("inherit") is False:
        # Other servers would take the virtual addresses away from those of the spec.
        base = base.without("servers").without("vip").without("mover")
        overlay = overlay.without("servers", "inherit")
    return base.under(overlay)


def known_environments(path: Path) -> list[str]:
    """Return the names of the overlays beside the spec, and `lab`."""
    overlays = [file.name.split(".")[-2] for file in path.parent.glob(f"{path.stem}.*.toml")]
    return sorted({*overlays, LAB})


def _overlay(path: Path, overlay: Path, drafts: Mapping[str, str]) -> Document:
    """Reads an environment's overlay. Raises UserError if the file does not exist."""
    if overlay.exists():
        return read(overlay, drafts)
    names = ", ".join(known_environments(path))
    hint = f"write it beside {path.name}, or use -e with one of: {names}"
    raise UserError(overlay.name, "there is no such file", hint)
