"""The recording of a command, against servers that note what they are asked."""

import asyncio
from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest

from colonnade.errors import UserError
from colonnade.model.site import Access, Server
from colonnade.remote import agent, command_event, connection, fleet
from colonnade.remote.command_event import CommandEvent, note_detail

SERVERS = [Server(name, f"192.0.2.{number}", frozenset()) for number, name in enumerate("abcde")]


@pytest.fixture
def site(monkeypatch):
    """`failures` has the errors of a server's next requests."""
    site = SimpleNamespace(written=[], down=set(), failures={}, event=CommandEvent("deploy", "anna@desk"))

    @asynccontextmanager
    async def connect(server, access):
        if server.name in site.down:
            raise UserError(server.name, "no answer")
        yield connection.Remote(server, None, sudo=False)

    async def ask(remote, step, run, command, client, status, detail):
        if (errors := site.failures.get(remote.server.name)) and (error := errors.pop(0)):
            raise error
        site.written.append((remote.server.name, status, detail if status is not None else ""))

    for module in (connection, fleet):
        monkeypatch.setattr(module, "connect", connect)
    monkeypatch.setattr(agent, "ask", ask)
    monkeypatch.setattr(command_event, "current", site.event)
    monkeypatch.setattr(command_event, "OTHERS_SECONDS", 60)
    return site


def open_servers(servers):
    async def run():
        async with fleet.open_fleet(servers, Access()):
            pass

    asyncio.run(run())


def test_three_servers_that_answer_record_the_beginning_and_the_end_once(site):
    site.down = {"a"}
    open_servers(SERVERS)
    open_servers(SERVERS[2:])
    note_detail("web: release 1")
    assert site.event.end(5) == ""
    assert {name: [row[1:] for row in site.written if row[0] == name] for name, *_ in site.written} == {
        name: [(None, ""), (5, "web: release 1")] for name in "bcd"
    }


def test_a_second_site_gets_its_own_event(site):
    open_servers(SERVERS[:1])
    open_servers(SERVERS[4:])
    site.event.end(0)
    assert sorted(name for name, status, _ in site.written if status == 0) == ["a", "e"]


def test_a_command_that_reaches_no_server_connects_to_none(site):
    assert (site.event.end(64), site.written) == ("", [])


def test_the_end_is_recorded_after_a_reboot(site):
    site.failures = {"a": [None, ConnectionResetError()]}
    open_servers(SERVERS[:1])
    assert (site.event.end(0), site.written) == ("", [("a", None, ""), ("a", 0, "")])


def test_the_reason_is_returned_if_no_server_records_it(site):
    site.failures = {"a": [UserError("a", "the disk is full")] * 2}
    open_servers(SERVERS[:1])
    assert site.event.end(0) == "a: the disk is full"
