"""`restore --app` and `db export --beside` with the real PostgreSQL and pgBackRest. The app's units are left out."""

from __future__ import annotations

import asyncio
import re
import subprocess
from contextlib import nullcontext
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.components.databases.api import APPLY
from colonnade.errors import UserError
from colonnade.lab.host import environment
from colonnade.operations.opening.unfinished_restore import app_restore_mark
from colonnade.operations.restore import beside, one_app
from colonnade.operations.restore.restore import RestoreRequest
from colonnade.remote import agent
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.daemons.servers import designed_site
from tests.daemons.test_replacement import exchange
from tests.operations.dumps.postgres_on_loopback import Postgres
from tests.operations.restore.test_programs import container, root, server

__all__ = ["container", "root", "server"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
AS_APP = "\\connect web web\n"


class OnServer(Remote):
    """Its `connection` is the server."""

    feed, save = Postgres.feed, Postgres.save

    async def run(self, words, stdin=b""):
        command = ["nsenter", "--all", f"--target={self.connection.init}", "sh", "-c", words]
        done = await asyncio.to_thread(subprocess.run, command, input=stdin, capture_output=True, env=environment())
        return Result(done.returncode, done.stdout, done.stderr)

    async def stream(self, words, stdin, receive):
        result = await self.run(words, stdin)
        for line in result.output.splitlines():
            receive(line)
        return result.status, result.errors


@pytest.fixture
def session(server, tmp_path, monkeypatch):
    layout, logged = designed_site(tmp_path, "a").layout, []
    remote = OnServer(layout.site.servers[0], server, sudo=False)
    monkeypatch.setattr(agent, "exchange", exchange)
    for module, name in ((one_app, "open_operation"), (beside, "open_fleet")):
        monkeypatch.setattr(module, name, lambda *_, **__: nullcontext(Fleet({"a": remote})))
    for module, name in ((one_app, "find_primary"), (beside, "find_primary"), (beside, "find_replica")):
        monkeypatch.setattr(module, name, AsyncMock(return_value=remote))
    monkeypatch.setattr(one_app, "switch_maintenance", AsyncMock())
    return SimpleNamespace(site=layout.site, layout=lambda: layout, visitor_cas="", log=logged.append, logged=logged)


def restore(session, moment):
    asyncio.run(one_app.restore_app(session, session.site.apps[0], moment, RestoreRequest(moment), yes=True))


def test_one_app_goes_back_and_forth_while_its_numbers_and_other_databases_stay(server, session, tmp_path):
    before_the_app = datetime.now(UTC)
    server.run(APPLY)
    server.ask(f"{AS_APP}CREATE TABLE invoices (id serial); CREATE TABLE other (); INSERT INTO invoices DEFAULT VALUES")
    moment = datetime.now(UTC)
    server.ask(f"{AS_APP}TRUNCATE invoices; SELECT setval('invoices_id_seq', 500); INSERT INTO invoices DEFAULT VALUES")
    server.write(1)

    with pytest.raises(UserError, match='database "web" does not exist'):
        restore(session, before_the_app)
    assert one_app.switch_maintenance.call_args.args[2:] == ("off", ["web"])

    restore(session, moment)
    assert server.ask(f"{AS_APP}TABLE invoices; SELECT nextval('invoices_id_seq')").split() == ["1", "502"]
    assert server.rows() == [1]
    server.run(f"[ ! -e {app_restore_mark('web')} ]; [ ! -e /var/lib/postgresql/beside ]")

    (undo,) = re.findall(r'state before: colonnade restore --to "(.*)" --app web', "\n".join(session.logged))
    asyncio.run(beside.restore_beside(session, datetime.fromisoformat(undo)))
    app, dump = session.site.apps[0], tmp_path / "dump"
    with pytest.raises(UserError, match="no matching tables"):
        asyncio.run(beside.export_beside(session, app, ["invoices", "mistyped"], dump))
    asyncio.run(beside.export_beside(session, app, ["invoices"], dump))
    server.ask(f"{AS_APP}DROP TABLE invoices")
    load = "pg_restore -1 -O -f - | psql -U web -v ON_ERROR_STOP=1"
    asyncio.run(OnServer(session.site.servers[0], server, sudo=False).require(load, "failed", dump.read_bytes()))
    assert server.ask(f"{AS_APP}TABLE invoices") == "501"
