"""The files that the daemon writes, and what HAProxy's configuration must know of it."""

from __future__ import annotations

from hashlib import sha256

from colonnade.components.public_certificates.api import CertificateOptions, thumbprint
from colonnade.model.custom_domains import apps_with_custom_domains
from colonnade.model.layout import Layout

FOLDER = "/var/lib/colonnade-domains"
CRT_LIST = f"{FOLDER}/certificates.list"
ROUTES = f"{FOLDER}/routes.map"
"""The app of each name."""
STATES = f"{FOLDER}/states.map"
"""The state as JSON, by `NAME@APP`."""
STATUS = f"{FOLDER}/status.json"
RUNTIME = "colonnade-domains"
"""Below /run, where node-exporter can read."""
METRICS, METRIC = f"/run/{RUNTIME}/metrics", "colonnade_custom_domains_"


def configuration_digest(layout: Layout) -> str:
    """Returns a text by which the daemon sees that HAProxy runs with the same apps and the same account at the CA."""
    apps = sorted(app.name for app in apps_with_custom_domains(layout.site))
    account = thumbprint(layout.vault, layout.site.option(CertificateOptions))
    return sha256(" ".join((account, *apps)).encode()).hexdigest()[:16]
