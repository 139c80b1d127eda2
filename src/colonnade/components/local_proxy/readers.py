"""The logins that can only read, and the local proxy's sections for readers."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.components.local_proxy.paths import ROOT
from colonnade.components.local_proxy.session_logins import SessionLogin, digest_of
from colonnade.components.shared.postgres.clients import Client, app_logins
from colonnade.components.shared.postgres.readers import (
    PORT,
    TUNNEL_ROLE,
    has_replicas,
    reader_purpose,
    readers_of,
    tunnel_purpose,
)
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.site import Role


def reading_logins(layout: Layout) -> tuple[SessionLogin, ...]:
    return (*_tunnel_logins(layout), *_reader_logins(layout))


def _tunnel_logins(layout: Layout) -> Iterator[SessionLogin]:
    """Yields the logins of `db tunnel --read-only`, which use the backends of their app's login."""
    for app, logins in app_logins(layout).items():
        for password in layout.vault.passwords(tunnel_purpose(app)):
            yield SessionLogin(app, logins[0].user, digest_of(TUNNEL_ROLE, password), role=TUNNEL_ROLE)


def _reader_logins(layout: Layout) -> Iterator[SessionLogin]:
    """Yields a login for each valid password of each reader. Each has its own backend, which ends with it."""
    for reader in readers_of(layout.site):
        for password in layout.vault.passwords(reader_purpose(reader)):
            digest = digest_of(reader.role, password)
            yield SessionLogin(reader.app, f"{reader.role}-{digest[:8]}", digest, role=reader.role, is_reader=True)


def reader_sections(layout: Layout, ca: str) -> str:
    """Returns the end of an app server's configuration, which is empty on a site without readers."""
    site = layout.site
    if not readers_of(site):
        return ""
    return render(
        "local_proxy",
        f"{ROOT}/readers.cfg",
        port=PORT,
        source="replicas" if has_replicas(site) else "primary",
        logins=tuple(_reader_logins(layout)),
        databases=layout.with_role(Role.DB),
        ca=ca,
        db_name=site.role_name(Role.DB),
        certificate=layout.certificate(Client.SESSIONS, layout.with_role(Role.APP)[0]),
    )
