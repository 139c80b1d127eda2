"""Explains why the site's firewall keeps the primary from the old database. Pure."""

from __future__ import annotations

import json

from colonnade.components.nftables.api import NftablesOptions
from colonnade.errors import UserError
from colonnade.model.site import Site
from colonnade.operations.dumps.sources import Source

# What libpq says of the firewall's refusal, for IPv4 and for IPv6.
REFUSALS = ("failed: No route to host", "failed: Permission denied")


def with_firewall_hint(error: UserError, site: Site, source: Source) -> UserError:
    """Returns an error that names the line for the spec, if the firewall may be the cause. Otherwise the same error."""
    port = dict(source.variables).get("PGPORT")
    if not port or not any(refusal in error.detail for refusal in REFUSALS):
        return error
    egress, rule = site.option(NftablesOptions).egress, f"{port}/tcp"
    if rule in egress:
        hint = "colonnade apply, if egress in [firewall] is new; otherwise check the address and the firewall there"
        return UserError(error.where, "cannot be reached; nothing was changed", hint, detail=error.detail)
    problem = f"the site's firewall lets no server connect to port {port} outside the site; nothing was changed"
    hint = f"write egress = {json.dumps([*egress, rule])} in [firewall], then colonnade apply"
    return UserError(error.where, problem, hint)
