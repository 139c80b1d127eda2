"""How the load balancers know colonnade's own requests: those of `status`, `trace`, deploys and drills.

No rule of the spec applies to them, and they reach private apps. The operator's address would not do: CI has any.
"""

from __future__ import annotations

import hmac
from hashlib import sha256

from colonnade.model.app import App
from colonnade.model.site import Site
from colonnade.model.vault import Vault

HEADER = "X-Colonnade-Pass"
PURPOSE = "edge"


def has_rules(site: Site) -> bool:
    return site.edge.has_rules or bool(site.private_apps)


def own_headers(site: Site, vault: Vault) -> dict[str, str]:
    """Returns the header that marks colonnade's own requests, or no header where no load balancer would remove it."""
    return {HEADER: vault.password(PURPOSE)} if has_rules(site) else {}


def deploy_headers(site: Site, vault: Vault, app: App) -> dict[str, str]:
    """Returns the header that a load balancer adds to the requests of a deploy key, as `own_headers` does."""
    return {HEADER: deploy_passes(vault, app)[0]} if has_rules(site) else {}


def accepted_digests(vault: Vault) -> list[str]:
    return [_digest(password) for password in vault.passwords(PURPOSE)]


def gate_digests(vault: Vault) -> list[str]:
    """Returns the digests of the passwords with which the health gate chooses a worker."""
    return [_digest(password) for password in vault.passwords("gate")]


def deploy_passes(vault: Vault, app: App) -> list[str]:
    """Returns the passwords for deploy keys, the current one first.

    They open only the pages of the app's health gate.
    """
    return [hmac.new(password.encode(), app.name.encode(), sha256).hexdigest() for password in vault.passwords(PURPOSE)]


def deploy_digests(vault: Vault, app: App) -> list[str]:
    return [_digest(password) for password in deploy_passes(vault, app)]


def _digest(password: str) -> str:
    """Returns the password's SHA-256 in upper-case hexadecimal, as HAProxy computes it."""
    return sha256(password.encode()).hexdigest().upper()
