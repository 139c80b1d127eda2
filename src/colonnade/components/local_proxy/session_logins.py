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


def session_logins(layout: Layout) -> tuple[SessionLogin, ...]:
    return tuple(
        SessionLogin(app, login.user, sha256(f"{login.user}:{login.password}".encode()).hexdigest())
        for app, logins in app_logins(layout).items()
        for login in logins
    )
