"""The logins that login.lua accepts."""

from __future__ import annotations

from dataclasses import dataclass
from hashlib import sha256

from colonnade.components.shared.postgres.clients import app_logins
from colonnade.model.layout import Layout


@dataclass(frozen=True, slots=True)
class SessionLogin:
    app: str
    user: str
    """Names the login's backends."""
    digest: str
    is_for_workers: bool = False
    """Whether the app's workers use sessions, and not the pool."""
    role: str = ""
    """In PostgreSQL, if that is not the app's."""
    is_reader: bool = False


def digest_of(user: str, password: str) -> str:
    return sha256(f"{user}:{password}".encode()).hexdigest()


def session_logins(layout: Layout) -> tuple[SessionLogin, ...]:
    unpooled = {app.name for app in layout.site.apps if app.database.pool == "session"}
    return tuple(
        SessionLogin(app, login.user, digest_of(user, login.password), app in unpooled)
        for app, logins in app_logins(layout).items()
        for login in logins
        # The direct path has one user for all its hosts, and PostgreSQL knows only the app's name.
        for user in dict.fromkeys((login.user, app))
    )
