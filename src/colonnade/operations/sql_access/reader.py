"""The settings with which a reader's tool connects."""

from __future__ import annotations

from colonnade.components.shared.postgres.readers import ACCOUNT, PORT, reader_purpose
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.readers import Reader
from colonnade.model.site import Role, Site
from colonnade.model.vault import Login
from colonnade.operations.session import Session
from colonnade.operations.sql_access.gateway import Destination, open_gateway


def find_reader(app: App, name: str) -> Reader:
    """Returns the app's reader of that name, or raises UserError."""
    readers = {reader.name: reader for reader in app.database.readers}
    if name not in readers:
        problem = f"has no reader {name}; it has {', '.join(readers) or 'none'}"
        hint = f'add {name} = {{ ssh_key = "ssh-ed25519 …" }} to [apps.{app.spec_name}.database.readers], and apply'
        raise UserError(app.spec_name, problem, hint, exit_code=Exit.USAGE)
    return readers[name]


async def tested_settings(session: Session, reader: Reader) -> dict[str, str]:
    """Returns the reader's settings. Raises UserError unless the database accepts its login."""
    login = Login(reader.role, session.vault.password(reader_purpose(reader)))
    async with open_gateway(session) as gateway:
        await gateway.require_login(Destination(PORT, login, reader.app))
    database = {"host": "127.0.0.1", "port": str(PORT), "database": reader.app}
    return {**ssh_settings(session.site), **database, "user": login.user, "password": login.password, "SSL": "off"}


def ssh_settings(site: Site) -> dict[str, str]:
    """Returns the settings of the tool's SSH tunnel. It needs a jump host if all app servers are private."""
    servers = site.with_role(Role.APP)
    direct = [server for server in servers if site.access.is_direct(server)]
    settings = {"SSH host": " or ".join(server.ssh_host for server in direct or servers)}
    if not direct:
        settings["SSH jump host"] = " or ".join(server.ssh_host for server in site.access.via)
    return {**settings, "SSH port": str(site.access.port or site.access.open_ports[0]), "SSH user": ACCOUNT}
