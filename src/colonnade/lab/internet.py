"""The machine that plays the internet for a lab: a CA that speaks ACME, and the name server that everybody asks."""

from __future__ import annotations

import json

from colonnade.components.public_certificates.api import CertificateOptions
from colonnade.components.tls.api import issue, trusted
from colonnade.lab import name_server, nspawn
from colonnade.lab.spec import LabSpec
from colonnade.model.authority import Authority
from colonnade.model.layout import Certificate
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.spec.lab_site import ACME_PORT

NAME = "internet"
PACKAGES = ("bind9", "bind9-dnsutils", "curl", "pebble")
MANAGEMENT_PORT = 15000
FOLDER = "/etc/pebble"
# Seconds. Those of Let's Encrypt live 90 days.
LIFETIME = 90 * 86400
UNIT = """[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart={command}
Environment=PEBBLE_VA_NOSLEEP=1
Restart=always
[Install]
WantedBy=multi-user.target
"""


def start(spec: LabSpec, vault: Vault, site: Site) -> str:
    """Starts the name server, which knows the site's names, and the CA. Returns the CAs to trust in this lab, as PEM.

    It makes itself a new root whenever it starts.
    """
    machine = spec.named(NAME)
    leaf = issue(vault, Certificate(NAME, NAME, FOLDER, "root", "root", (machine.address,), machine.address))
    config = {
        "listenAddress": f":{ACME_PORT}",
        "managementListenAddress": f":{MANAGEMENT_PORT}",
        "certificate": f"{FOLDER}/cert.pem",
        "privateKey": f"{FOLDER}/key.pem",
        "httpPort": 80,
        "tlsPort": 443,
        "certificateValidityPeriod": LIFETIME,
    }
    if eab := site.option(CertificateOptions).eab:
        # Pebble wants it without padding, and some CAs hand it out with it.
        keys = {eab.id: (vault.value(eab.key) or "").rstrip("=")}
        config |= {"externalAccountBindingRequired": True, "externalAccountMACKeys": keys}
    authority = f"/usr/bin/pebble -config {FOLDER}/config.json -dnsserver 127.0.0.1:53"
    files = {
        f"{FOLDER}/cert.pem": leaf.certificate,
        f"{FOLDER}/key.pem": leaf.key,
        f"{FOLDER}/config.json": json.dumps({"pebble": config}),
        "/etc/systemd/system/pebble.service": UNIT.format(command=authority),
        **name_server.name_server_files(site, machine.address),
    }
    written = nspawn.write_files(files)
    root = f"curl -sfk https://127.0.0.1:{MANAGEMENT_PORT}/roots/0"
    started = [name_server.START, "systemctl daemon-reload", "systemctl enable --quiet --now pebble"]
    ready = (
        f"timeout 30 sh -c 'until {root}; do sleep 0.2; done' || {{ journalctl -u pebble -n 5 -o cat >&2; exit 1; }}"
    )
    script = "\n".join(["set -e", f"mkdir -p {FOLDER}", *written, *started, ready])
    return trusted(vault, Authority.SITE) + nspawn.run_script(spec, machine, script)
