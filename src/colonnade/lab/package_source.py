"""The lab's package source: one process that serves this computer's Debian mirror, and apt's files on a machine.

It has a network namespace and a link on the bridge, like a machine. So only the lab reaches it, and neither this
computer's firewall nor a web server on its port 80 is in the way.
"""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path

from colonnade.errors import UserError
from colonnade.lab import apt_sources, cgroups, host, keys, locks, network, nspawn, package_server
from colonnade.lab.spec import LabSpec, Machine

NAME = ".packages"
"""No server can have this name."""
SOURCES = "etc/apt/sources.list"
CONFIG = "etc/apt/apt.conf.d/00colonnade-lab"
# The source answers when it has the whole file, which can take minutes on a slow line.
TIMEOUT = 'Acquire::http::Timeout "600";'


def start(spec: LabSpec) -> None:
    """Returns when it listens; one that runs with the same mirrors goes on. Raises UserError when it does not start."""
    source = Machine(spec.site, NAME, spec.package_source)
    settings = json.dumps({"address": source.address, "mirrors": apt_sources.mirrors(apt_sources.host_sources())})
    path = source.folder / package_server.SETTINGS
    with locks.folder_lock(source.folder):
        before = path.read_text() if path.exists() else None
        if before != settings or not network.exists(source.link):
            if before:
                nspawn.halt(source)
            # The URL of a mirror may hold a password.
            keys.replace(path, settings, 0o600)
            _spawn(source)
        network.connect(source, spec.bridge)


def stop(site: str) -> None:
    nspawn.halt(Machine(site, NAME, ""))


def apt_files(spec: LabSpec, suite: str) -> dict[str, str]:
    """What makes a machine's apt use it: text by path, from the machine's root."""
    archives = apt_sources.mirrors(apt_sources.host_sources())
    entries = apt_sources.entries({name: f"http://{spec.package_source}/{name}" for name in archives}, suite)
    config = [*apt_sources.host_settings(*apt_sources.DATE_CHECKS), TIMEOUT]
    return {CONFIG: "\n".join([*config, ""]), SOURCES: "\n".join([*entries, ""])}


def _spawn(source: Machine) -> None:
    """The namespace and the link end with the process."""
    with Path("/proc/self/ns/net").open("rb") as namespace, source.log.open("wb") as log:
        server = [sys.executable, "-I", "-S", package_server.__file__, str(source.folder), str(namespace.fileno())]
        # Machines remember the link address, so it stays the same after a restart.
        card = f"host0 address {network.link_address(source.id)}"
        script = [
            f"ip link add {card} type veth peer name {source.link} netns {os.getpid()}",
            f"ip address add {network.with_prefix(source.address)} dev host0",
            "ip link set host0 up",
            f"exec {shlex.join(server)}",
        ]
        done = subprocess.run(
            [*cgroups.enter(source), "unshare", "--net", "sh", "-ec", "; ".join(script)],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            pass_fds=[namespace.fileno()],
            cwd="/",
            env=host.environment(),
            check=False,
        )
    if done.returncode:
        detail = host.last_lines(source.log.read_text(errors="replace").splitlines())
        raise UserError(source.site, "the lab's package source did not start", f"see {source.log}", detail=detail)
