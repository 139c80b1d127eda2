"""The programs of a server that keeps backups, and their settings."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.configuration import BACKUP_CONFIG, REPOSITORY, STATE
from colonnade.components.pgbackrest.options import STANZA, BackupOptions
from colonnade.components.shared.postgres.paths import CORRUPTION
from colonnade.components.shared.programs import json_settings, python_program
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Resource
from colonnade.model.site import Role, Server
from colonnade.onhost.programs.pgbackrest.keeper import Settings

FULL_DUE = f"{STATE}/full-due"
"""While this file exists, the next backup is a full one."""


def keeper_programs(layout: Layout, server: Server, folder: str) -> Iterable[Resource]:
    """Yields `backup` and `watch`, which read the same settings."""
    options = layout.site.option(BackupOptions)
    # In the order of their numbers in BACKUP_CONFIG, where this server has no host name.
    others = (member for member in layout.with_role(Role.DB) if member != server)
    hosts = [(server, None), *((member, f"{member.name}.{layout.site.internal}") for member in others)]
    settings: Settings = {
        "config": BACKUP_CONFIG,
        "stanza": STANZA,
        "state": STATE,
        "folder": None if options.bucket else REPOSITORY,
        "data": layout.postgres.data,
        "days": options.days,
        "corruption": CORRUPTION,
        "members": [{"name": member.name, "address": member.address, "host": host} for member, host in hosts],
    }
    yield File(f"{folder}/watch.json", json_settings(settings))
    yield from python_program(f"{folder}/watch", "pgbackrest.watch_and_prune")
    yield from python_program(f"{folder}/backup", "pgbackrest.backup")
