"""The site's lock over real SSH connections that break. Each server is an SSH server in this process."""

import asyncio
from contextlib import asynccontextmanager
from functools import partial

import pytest

from colonnade.errors import Exit, UserError
from colonnade.onhost.steps import lock as onhost
from colonnade.operations.opening import lock, lock_holders
from colonnade.operations.operator import Operator
from colonnade.remote import fleet as fleets
from colonnade.remote.agent import request_line
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import open_fleet
from colonnade.remote.waiting import Wait
from tests.remote.server import served
from tests.remote.test_ask import started
from tests.sites import example

SITE = example("trio")
pytestmark = pytest.mark.timeout(120)


class Servers:
    """`refusals` has the servers whose login fails. A broken connection holds its lock until `noticed`."""

    def __init__(self, monkeypatch, folder):
        self.folder, self.refusals, self.log = folder, {}, []
        self.noticed = asyncio.Event()
        self.noticed.set()
        self.commands = set()
        monkeypatch.setattr(fleets, "connect", self.connect)
        monkeypatch.setattr(lock_holders, "request_line", self.request_line)
        for module, name in ((lock, "GRACE_SECONDS"), (lock, "POLL_SECONDS"), (lock_holders, "POLL_SECONDS")):
            monkeypatch.setattr(module, name, 0.02)

    def request_line(self, remote, *arguments):
        return request_line(remote, *arguments).replace(onhost.PATH.encode(), bytes(self.folder / remote.server.name))

    @asynccontextmanager
    async def connect(self, server, access):
        if problem := self.refusals.get(server.name):
            raise UserError(server.name, problem, f"look at {server.name}", exit_code=Exit.UNREACHABLE)
        async with served(self.run) as connection:
            yield Remote(server, connection, sudo=False)

    async def run(self, process):
        """Runs a command until its connection ends, and the server has noticed that."""
        read = process.stdin.read

        async def read_until_noticed(size):
            try:
                return await read(size)
            except Exception:
                await self.noticed.wait()
                return b""

        process.stdin.read = read_until_noticed
        command = asyncio.current_task()
        self.commands.add(command)
        command.add_done_callback(self.commands.discard)
        await started(process)

    @asynccontextmanager
    async def locked(self, verb, wait=0, **options):
        async with (
            open_fleet(SITE.servers, SITE.access) as fleet,
            lock.majority_lock(SITE, fleet, verb, wait, log=self.log.append, **options),
        ):
            yield fleet

    async def ask(self, meanwhile):
        loop = asyncio.get_running_loop()

        def think(question):
            asyncio.run_coroutine_threadsafe(meanwhile(), loop).result()

        await Operator(self.log.append, think).ask("Go on?")


@pytest.fixture
def servers(monkeypatch, tmp_path):
    return Servers(monkeypatch, tmp_path)


async def cut(fleet, names):
    for name in names:
        fleet.remotes[name].connection.abort()
    # Long enough for the watch to stop a command by mistake.
    await asyncio.sleep(0.2)


async def require_locked(servers, verb):
    with pytest.raises(UserError, match=f"locked by .*, {verb}, since"):
        async with servers.locked("deploy"):
            pass


def test_an_error_about_the_lock_gives_the_reason_for_each_failed_login(servers):
    servers.refusals = {"a": "the host key of a is not the one in known_hosts", "c": "login as root was refused"}

    async def deploy():
        async with servers.locked("deploy"):
            pass

    with pytest.raises(UserError) as caught:
        asyncio.run(deploy())
    assert caught.value.exit_code == Exit.UNREACHABLE
    assert [line.strip() for line in str(caught.value).splitlines()] == [
        f"{SITE.name}: the lock needs a majority of a, b, c; 1 answered",
        *("a: the host key of a is not the one in known_hosts", "try: look at a"),
        *("c: login as root was refused", "try: look at c"),
    ]


@pytest.mark.parametrize("names", ["", "a", "abc"])
def test_what_breaks_during_a_question_is_made_again(servers, names):
    async def restore():
        async with servers.locked("restore") as fleet:
            await servers.ask(partial(cut, fleet, names))
            assert await fleet.require("echo alive", "fails") == dict.fromkeys("abc", b"alive\n")
            await require_locked(servers, "restore")

    asyncio.run(restore())
    assert sorted(line[0] for line in servers.log if "is made again" in line) == list(names)
    assert not any("warning" in line for line in servers.log)


def test_the_lock_is_taken_again_once_the_servers_have_noticed_the_broken_connection(servers):
    async def restore():
        async with servers.locked("restore") as fleet:
            servers.noticed.clear()
            asyncio.get_running_loop().call_later(3, servers.noticed.set)
            await servers.ask(partial(cut, fleet, "abc"))
            assert servers.noticed.is_set()
            await require_locked(servers, "restore")

    asyncio.run(restore())


@pytest.mark.parametrize("event", ["colleague", "boot"])
def test_an_answer_does_not_count_if_another_operator_may_have_had_the_lock(servers, event):
    async def meanwhile(fleet):
        await cut(fleet, "abc")
        if event == "colleague":
            async with servers.locked("deploy", wait=60):
                pass
        await asyncio.gather(*servers.commands)
        for name in "abc" if event == "boot" else "":
            (servers.folder / name).unlink()

    async def restore():
        async with servers.locked("restore") as fleet:
            await servers.ask(partial(meanwhile, fleet))

    with pytest.raises(UserError, match="lost during the question, and the site may have been changed") as caught:
        asyncio.run(restore())
    assert caught.value.exit_code == Exit.LOCKED


def test_a_server_that_is_lost_during_a_question_ends_the_command(servers):
    async def restore():
        async with servers.locked("restore") as fleet:
            servers.refusals = {"b": "no answer"}
            await servers.ask(partial(cut, fleet, "b"))

    with pytest.raises(UserError, match="b: was lost during the question, so this was not done: no answer"):
        asyncio.run(restore())


def test_a_command_goes_on_with_a_majority_and_is_stopped_without(servers):
    steps = []

    async def rotate():
        async with servers.locked("secrets rotate") as fleet:
            await cut(fleet, "a")
            steps.append("went on")
            await cut(fleet, "c")
            await asyncio.Event().wait()

    with pytest.raises(
        UserError, match="connection was lost to a, c, and with it the lock; secrets rotate has stopped"
    ):
        asyncio.run(rotate())
    assert steps == ["went on"]


def test_a_drill_goes_on_with_a_warning(servers):
    async def drill():
        async with servers.locked("drill", stops=False) as fleet:
            await cut(fleet, "ab")
            wait = Wait(60, 0.02)
            while not servers.log and await wait.pause():
                pass
            await cut(fleet, "")

    asyncio.run(drill())
    assert servers.log == [f"warning: the lock of {SITE.name} has ended with the connection to a, b"]
