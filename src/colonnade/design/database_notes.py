"""What `check` says of apps whose queries go elsewhere than the spec suggests."""

from __future__ import annotations

import re
from collections.abc import Iterator

from colonnade.components.shared.postgres.clients import PORTS
from colonnade.components.shared.postgres.options import has_read_barrier
from colonnade.model.app import App
from colonnade.model.design import Note
from colonnade.model.site import Site
from colonnade.model.vault import Vault

URL = "DATABASE_URL"
OWN_DATABASE = re.compile(
    r"(?<!\$)\$\{DATABASE_(URL|DIRECT_URL|SESSION_URL|REPLICA_URL|HOST|SOCKET_HOST|PORT)\}"
    rf"|\b(127\.0\.0\.1|localhost):({'|'.join(map(str, PORTS.values()))})\b"
)


def database_notes(site: Site, vault: Vault) -> Iterator[Note]:
    """Yields a warning for each app that uses another database than the site's, or cannot read from a replica."""
    for app in site.apps:
        if _leads_away(app, vault):
            effect = "the backups, failover, `psql` and `db export` do not cover that data"
            yield Note("warning", f"{app.spec_name}: {URL} leads away from the site's database, so {effect}")
        if has_read_barrier(site) and app.database.pool == "session":
            problem = 'all its reads go to the primary, because a session cannot have reads = "consistent" on a replica'
            hint = f'for replicas to serve them, set pool = "transaction" in [apps.{app.spec_name}.database]'
            yield Note("warning", f"{app.spec_name}: {problem}; {hint}")


def _leads_away(app: App, vault: Vault) -> bool:
    """Returns whether the app's own variable or secret replaces DATABASE_URL with the address of another database."""
    url = vault.value(URL) if URL in app.secrets else dict(app.env).get(URL)
    return bool(url) and not OWN_DATABASE.search(url or "")
