"""What runs beside a migration, so that visitors do not queue behind it."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbouncer.api import ENDPOINTS_USER
from colonnade.components.shared.postgres.clients import GUARD, PRIMARY_PORT, Client
from colonnade.components.shared.programs import program
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Resource
from colonnade.model.site import Role, Server

PROGRAM = "/etc/colonnade/apps/guard-migration"
UNIT = "/etc/systemd/system/colonnade-migration-guard@.service"
REPORTS = "/run/colonnade-migration-guard-{app}.json"


def guard_unit(app: App) -> str:
    return f"colonnade-migration-guard@{app.name}.service"


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    tls = layout.certificate(Client.MIGRATIONS, server)
    login = {"host": layout.site.role_name(Role.DB), "port": PRIMARY_PORT, "role": GUARD, "tls": tls}
    unit = render("app", UNIT, program=PROGRAM, user=ENDPOINTS_USER, reports=REPORTS.format(app="%i"), **login)
    yield File(PROGRAM, program("app", "guard_migration.py"), mode=0o755)
    yield File(UNIT, unit)
