"""Installs the PostgreSQL of a partner with an older Debian, whose archive only that version can replay."""

from __future__ import annotations

import sys

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.files import remove, write_atomically
from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.replay import Replay
from colonnade.onhost.steps.packages import apt, fetch_lists, install_packages

SUITES = {"17": "trixie"}
"""The Debian that has each version."""
SOURCES = "/etc/apt/sources.list.d/colonnade-followed.list"
# The main archive and that of the security fixes, wherever this server has them from.
ARCHIVES = ("apt-get", "indextargets", "--format", "$(REPO_URI) $(CODENAME)", "Identifier: Packages", "Component: main")


def install_followed_version(data: Replay) -> None:
    """Installs the server and the site's extensions for the data's version, unless that is the site's own."""
    if not data.is_older:
        return
    if data.version not in SUITES:
        sys.exit(f"no Debian that colonnade supports has PostgreSQL {data.version}")
    log(f"progress: installs PostgreSQL {data.version}")
    try:
        remove(SOURCES)
        fetch_lists(apt)
        write_atomically(SOURCES, sources_for(SUITES[data.version], output(*ARCHIVES, "Origin: Debian")))
        # All other packages of that Debian are older than this server's, so apt takes only what this Debian lacks.
        install_packages([pattern.format(version=data.version) for pattern in data.settings["packages"]])
    except Failed as failed:
        sys.exit(f"{failed.problem}\n{failed.detail}")
    finally:
        remove(SOURCES)


def sources_for(suite: str, archives: str) -> str:
    """Returns apt's sources for the suite. Each line of `archives` has the address and the suite of a source."""
    sources = {
        f"deb {address} {suite}{'-security' if codename.endswith('-security') else ''} main\n"
        for address, codename in map(str.split, archives.splitlines())
    }
    return "".join(sorted(sources))
