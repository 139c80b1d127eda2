"""What a database server needs to read the backups of the site's partner."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.configuration import CONFIG, archive_configuration
from colonnade.components.pgbackrest.keeper import FULL_DUE
from colonnade.model.layout import Layout
from colonnade.model.resources import File
from colonnade.model.site import Server
from colonnade.onhost.lib import standby_paths as state

PARTNER_CONFIG = "/etc/colonnade/backups/partner.conf"
FOLLOW = "/etc/colonnade/backups/follow"
SETTINGS = {
    "OWN_CONFIG": CONFIG,
    "PARTNER_CONFIG": PARTNER_CONFIG,
    "FULL_DUE": FULL_DUE,
    "STANDS_BY": state.STANDS_BY,
    "STANDBY_STATE": state.STATE,
    "FOLLOWS": state.FOLLOWS,
    "DISPENSABLE": state.DISPENSABLE,
    "FROZEN": state.FROZEN,
    "EXPORTS": state.EXPORTS,
    "FOLLOWER": state.FOLLOWER,
    "FOLLOWER_SOCKETS": state.FOLLOWER_SOCKETS,
}
"""Of the shell programs, on a site with a partner."""


def partner_files(layout: Layout, server: Server) -> Iterable[File]:
    if partner := layout.site.partner:
        text = archive_configuration(layout, server, folder=partner.name)
        yield File(PARTNER_CONFIG, text, group="postgres", mode=0o640, secret=True)
