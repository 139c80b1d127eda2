"""What the two sites of a pair tell each other: which site serves, and which spec the serving site has."""

from __future__ import annotations

from hashlib import sha256
from typing import TYPE_CHECKING

from colonnade.components.pgbackrest.api import PASSPHRASE, bucket_access
from colonnade.model.partner import Partner
from colonnade.model.revision import revision_text
from colonnade.model.site import Site
from colonnade.model.vault import Vault

if TYPE_CHECKING:
    from colonnade.onhost.steps.takeover_record import Place


def first_site(site: Site) -> str:
    """Returns the name of the site that serves until the first takeover."""
    return site.partner.name if site.partner and site.partner.is_first else site.name


def record_place(site: Site, vault: Vault) -> Place:
    """Returns where the record of the last takeover is. Its key follows from the only secret that never rotates."""
    key = sha256(f"takeover {vault.value(PASSPHRASE)}".encode()).hexdigest()
    return {"bucket": {**bucket_access(site, vault), "folder": first_site(site)}, "key": key}


def applied_digest(partner: Partner, vault: Vault) -> str:
    """Returns a digest that is equal on both sites while both have applied the same spec and secrets."""
    return sha256(f"{partner.spec} {revision_text(vault)}".encode()).hexdigest()[:16]
