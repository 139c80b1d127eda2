"""Lab machines whose files cloud-init writes at each boot, and whose network ifupdown or netplan sets up."""

from __future__ import annotations

import json

from colonnade import lab
from colonnade.lab.keys import operator_key
from colonnade.lab.network import with_prefix
from colonnade.lab.nspawn import write_files
from colonnade.lab.root_filesystem import NETWORKS

USER = "debian"
PACKAGES = ("cloud-init", "ifupdown", "netplan.io")
RENDERERS = {"ifupdown": "eni", "netplan": "netplan"}
SEED = "/var/lib/cloud/seed/nocloud"
CONFIG = """\
#cloud-config
datasource_list: [NoCloud]
manage_etc_hosts: true
ssh_deletekeys: false
system_info: {{network: {{renderers: [{renderer}]}}}}
"""
# The lab's own settings would count before those of netplan.
OWN_NETWORK = f"[Service]\nExecStartPre=-+/bin/sh -c 'rm /{NETWORKS}/10-colonnade-lab*'\n"
AGENT = """\
[Service]
ExecStart=/bin/sh -c 'while :; do echo "options timeout:3" >/etc/resolv.conf; sleep 10; done'
[Install]
WantedBy=multi-user.target
"""
"""As some providers' agents do, it writes a file of the server again and again."""


def files(spec: lab.LabSpec, name: str, network: str) -> dict[str, str]:
    """What a provider's image brings, and what the provider tells it."""
    address = str(with_prefix(dict(spec.machines)[name]))
    meta = {"instance-id": f"i-{name}", "local-hostname": f"vm-{name}", "public-keys": [operator_key(spec)]}
    card = {"type": "physical", "name": "host0", "subnets": [{"type": "static", "address": address}]}
    return {
        f"{SEED}/meta-data": json.dumps(meta),
        f"{SEED}/user-data": "#cloud-config\n{}\n",
        f"{SEED}/network-config": json.dumps({"version": 1, "config": [card]}),
        "/etc/cloud/cloud.cfg.d/95-test.cfg": CONFIG.format(renderer=RENDERERS[network]),
        "/etc/systemd/system/systemd-networkd.service.d/test.conf": OWN_NETWORK,
        "/etc/systemd/system/providers-agent.service": AGENT,
    }


def script(spec: lab.LabSpec, name: str, network: str) -> str:
    """Shell, on the machine: from its next boot on it is one of a cloud image."""
    brought = files(spec, name, network)
    folders = sorted({path.rpartition("/")[0] for path in brought})
    lines = ["set -e", f"mkdir -p {' '.join(folders)}", *write_files(brought)]
    lines.append("systemctl enable -q providers-agent $(cd /usr/lib/systemd/system && ls cloud-*.service)")
    if network == "ifupdown":
        lines.append(
            "systemctl mask -q systemd-networkd systemd-networkd-wait-online && systemctl enable -q networking"
        )
    return "\n".join([*lines, "sync"])
