"""What a database server needs to read the backups of the site's partner."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.configuration import archive_configuration
from colonnade.components.shared.programs import python_program
from colonnade.model.layout import Layout
from colonnade.model.postgres import DEFAULT
from colonnade.model.resources import File, Resource, Task
from colonnade.model.site import Server
from colonnade.onhost.lib import standby_paths as state

PARTNER_CONFIG = "/etc/colonnade/backups/partner.conf"
FOLLOW = "/etc/colonnade/backups/follow"
CONVERT = "/etc/colonnade/backups/convert"
SETTINGS = {"PARTNER_CONFIG": PARTNER_CONFIG, "STANDS_BY": state.STANDS_BY, "FROZEN": state.FROZEN}
"""What `fetch-wal` reads on a site with a partner."""


def partner_files(layout: Layout, server: Server, settings: str) -> Iterable[Resource]:
    if partner := layout.site.partner:
        text = archive_configuration(layout, server, folder=partner.name)
        yield File(PARTNER_CONFIG, text, group="postgres", mode=0o640, secret=True)
        yield from python_program(FOLLOW, "pgbackrest.follow")
        yield from python_program(CONVERT, "pgbackrest.convert")
        if layout.postgres != DEFAULT:
            yield Task("the follower's packages", f"{FOLLOW} packages", on=(settings,), within=900)
