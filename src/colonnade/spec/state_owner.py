"""Explains a state folder that a command under sudo has created in a user's project."""

from __future__ import annotations

import os
import shlex
from pathlib import Path

from colonnade.errors import UserError


def require_own_state(state: Path, *, is_lab: bool) -> None:
    """Raises UserError if the project is this user's, and only root can use the environment's folder in it."""
    top = state.parent
    if os.geteuid() == 0 or not top.exists() or top.parent.stat().st_uid != os.geteuid():
        return
    folder = state if os.access(state, os.F_OK) else top
    if folder.stat().st_uid != 0 or os.access(folder, os.W_OK):
        return
    hint = f"sudo chown -R {os.geteuid()}:{os.getegid()} {shlex.quote(str(folder))}"
    detail = "Run colonnade without sudo. It calls sudo itself for the lab's machines."
    if is_lab:
        start_over = f"colonnade lab down && rm -r {shlex.quote(str(state))}"
        detail += f"\nIf root has created the lab, only root's key opens its secrets. To delete that lab: {start_over}"
    raise UserError(str(folder), "belongs to root, who has run a command in this project", hint, detail=detail)
