"""The marks with which a server that is behind keeps its old generation from running. A boot removes them."""

from __future__ import annotations

import os

from colonnade.onhost.steps.app_settings import live_name
from colonnade.onhost.steps.release_state import pointed, root_of

FOLDER = "/run/colonnade-missed"


def hold_mark(app: str, release: str, settings: str) -> str:
    """Returns the path of the file that keeps each unit of this generation from starting."""
    return f"{FOLDER}/{app}.{release}.{settings}"


def current_hold_mark(app: str) -> str:
    return hold_mark(app, pointed(root_of(app), "current"), live_name(app))


def web_mark(app: str) -> str:
    """Returns the path of the file that keeps nginx from serving the static files of an outdated release."""
    return hold_mark(app, "static", "files")


def is_held(app: str) -> bool:
    return os.path.exists(current_hold_mark(app))


def missed_note(app: str) -> str:
    """Returns the path of the file that tells `status` what the server has missed."""
    return f"{FOLDER}/{app}"
