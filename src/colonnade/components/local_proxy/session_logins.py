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
    digest: str
    is_for_workers: bool
    """Whether the app's workers use sessions, and not the pool."""


def session_logins(layout: Layout) -> tuple[SessionLogin, ...]:
    unpooled = {app.name for app in layout.site.apps if app.database.pool == "session"}
    return tuple(
        SessionLogin(app, login.user, sha256(f"{login.user}:{login.password}".encode()).hexdigest(), app in unpooled)
        for app, logins in app_logins(layout).items()
        for login in logins
    )
