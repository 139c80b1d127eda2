"""What the load balancers of a site with a partner do with visitors while the site does not serve."""

from __future__ import annotations

from hashlib import sha256
from typing import Literal

from colonnade.components.haproxy.acl_file import add_entry, remove_entry
from colonnade.components.haproxy.maintenance import RETRY_AFTER, page_path
from colonnade.components.shared.haproxy_admin import BALANCER, FOLDER
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File
from colonnade.model.site import host_port

FILE = f"{FOLDER}/partner"
PASSWORD = "/etc/haproxy/partner.map"  # noqa: S105 - a path
PURPOSE = "partner"
Route = Literal["serve", "pass", "hold"]
"""Visitors get the site's own apps, the partner's apps, or the maintenance page."""


def route_visitors(route: Route) -> str:
    """Returns a shell script for a load balancer. The route lasts through reloads and reboots."""
    added = [] if route == "serve" else [add_entry(FILE, route, BALANCER)]
    return " && ".join([*added, *(remove_entry(FILE, word, BALANCER) for word in ("pass", "hold") if word != route)])


def password_files(layout: Layout) -> list[File]:
    """Returns the file with the password that marks a visitor as passed on. `plan` does not show its content."""
    text = f"password {layout.vault.password(PURPOSE)}\n"
    return [File(PASSWORD, text, mode=0o600, secret=True)] if layout.site.partner else []


def partner_rules(layout: Layout, ca: str) -> dict[str, str]:
    """Returns the parts of HAProxy's configuration by name. Without a partner they are empty."""
    site, parts = layout.site, ("arrival", "departure", "choice", "backend")
    if not site.partner:
        return dict.fromkeys(parts, "")
    passwords = layout.vault.passwords(PURPOSE)
    context = {
        "site": site,
        "file": FILE,
        "ca": ca,
        "addresses": [host_port(address, 443) for address in site.partner.addresses],
        "password_file": PASSWORD,
        "page_path": page_path,
        "retry_after": RETRY_AFTER,
        "digests": [sha256(password.encode()).hexdigest().upper() for password in passwords],
    }
    return {part: render("haproxy", "/etc/haproxy/partner.cfg", part=part, **context) for part in parts}
