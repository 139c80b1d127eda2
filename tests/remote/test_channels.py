"""The channel that waits for a connection's next command. The SSH server is in this process."""

import asyncio
from contextlib import asynccontextmanager

import asyncssh
import pytest

from colonnade.remote import channels
from colonnade.remote.connection import Remote
from tests.remote.server import SERVER, served

pytestmark = pytest.mark.timeout(60)


@asynccontextmanager
async def after_a_command():
    """Gives a connection that has run a command, and the queue of the commands that its server gets from then on."""
    received = asyncio.Queue()

    async def handle(process):
        received.put_nowait(process)
        process.stdout.write(await process.stdin.read())
        process.exit(0)

    async with served(handle) as connection:
        remote = Remote(SERVER, connection, sudo=False)
        await remote.run("first")
        received.get_nowait()
        yield remote, received


def test_a_command_reaches_the_server_without_waiting_for_an_answer():
    async def run():
        async with after_a_command() as (remote, received):
            for name in ("second", "third"):
                remote.connection._transport.pause_reading()
                command = asyncio.create_task(remote.run(name, b"input"))
                assert (await received.get()).command == remote.shell(name)
                remote.connection._transport.resume_reading()
                assert await command == (0, b"input", b"")

    asyncio.run(run())


def test_after_a_pause_a_silent_server_gets_no_command_that_it_could_run_later(monkeypatch):
    async def run():
        async with after_a_command() as (remote, received):
            monkeypatch.setattr(channels, "FRESH_SECONDS", 0)
            remote.connection._transport.pause_reading()
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(remote.run("given up"), 0.2)
            remote.connection._transport.resume_reading()
            await remote.run("wanted")
            assert received.get_nowait().command == remote.shell("wanted") and received.empty()
            assert len(remote.connection._channels) == 1

    asyncio.run(run())


def test_commands_at_the_same_time_get_their_own_answers_and_leave_one_channel():
    async def run():
        async with after_a_command() as (remote, received):
            inputs = [b"%d" % number for number in range(5)]
            results = await asyncio.gather(*(remote.run("cat", text) for text in inputs))
            assert [result.output for result in results] == inputs
            assert (received.qsize(), len(remote.connection._channels)) == (5, 1)

    asyncio.run(run())


@pytest.mark.parametrize("fresh", [0, 60])
def test_a_server_that_allows_one_session_runs_each_command(monkeypatch, fresh):
    monkeypatch.setattr(channels, "FRESH_SECONDS", fresh)
    open_session = asyncssh.SSHServerConnection._process_session_open

    def open_one(connection, packet):
        if connection._channels:
            raise asyncssh.ChannelOpenError(asyncssh.OPEN_CONNECT_FAILED, "open failed")
        return open_session(connection, packet)

    async def run():
        async with after_a_command() as (remote, _):
            return [(await remote.run("cat", text)).output for text in (b"1", b"2", b"3")]

    monkeypatch.setattr(asyncssh.SSHServerConnection, "_process_session_open", open_one)
    assert asyncio.run(run()) == [b"1", b"2", b"3"]


def test_a_lost_connection_is_an_error_and_leaves_no_task():
    async def run():
        async with after_a_command() as (remote, _):
            remote.connection.abort()
            await remote.connection.wait_closed()
            with pytest.raises(asyncssh.Error):
                await remote.run("lost")
            await asyncio.gather(*(asyncio.all_tasks() - {asyncio.current_task()}), return_exceptions=True)

    asyncio.run(run())
