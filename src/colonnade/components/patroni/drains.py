"""Drains a database server: Patroni does not promote it. It still acknowledges commits, as the last resort.

Patroni reads a folder of links, of which the later ones add to the first: the server's configuration, and while it is
drained a second one. So it stays drained over restarts, and an apply neither undoes it nor takes it for a change.
"""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.shared.rendering import as_yaml
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Resource
from colonnade.model.site import Role, Server

FOLDER = "/etc/colonnade/patroni/conf.d"
DRAINED = "/etc/colonnade/patroni/drained.yml"
LINK = f"{FOLDER}/drained.yml"
WATCH = "/etc/colonnade/patroni/heed"


def files() -> Iterable[Resource]:
    """Yields the Patroni settings that tag a drained server with `nofailover`."""
    yield Directory(FOLDER)
    # A link is created atomically: half a file would keep Patroni from starting.
    yield File(DRAINED, as_yaml({"tags": {"nofailover": True}}))


def drains(layout: Layout, server: Server) -> Iterable[Drain]:
    """Reads are kept away from it by those who send them; this is the server's own part."""
    if server.has(Role.DB):
        yield Drain(
            "patroni",
            server.name,
            server.name,
            drain=f"ln -sfn {DRAINED} {LINK} && {WATCH}",
            # It may be undrained when the server has left the site.
            undrain=f"rm -f {LINK} && {{ test ! -e {WATCH} || {WATCH}; }}",
            is_idle="true",
            is_drained=f"test -L {LINK}",
        )
