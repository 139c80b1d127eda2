"""The channel that waits for a connection's next command. The SSH server is in this process."""

import asyncio
from contextlib import asynccontextmanager, suppress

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
        # The client may have closed the channel. An error here would end the whole connection.
        with suppress(BrokenPipeError):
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
@pytest.mark.parametrize("sessions", [1, 3])
def test_the_waiting_channel_takes_no_session_from_a_command(monkeypatch, sessions, fresh):
    open_session = asyncssh.SSHServerConnection._process_session_open

    def open_unless_full(connection, packet):
        if len(connection._channels) >= sessions:
            raise asyncssh.ChannelOpenError(asyncssh.OPEN_CONNECT_FAILED, "open failed")
        return open_session(connection, packet)

    async def run():
        async with after_a_command() as (remote, _):
            for _ in range(3):
                processes = await asyncio.gather(*(remote.start("cat") for _ in range(sessions)))
                with pytest.raises(asyncssh.ChannelOpenError, match="open failed"):
                    await remote.start("one too many")
                assert [await process.communicate(b"1") for process in processes] == [(b"1", b"")] * sessions
                # Also with a channel that was refused.
                processes = await asyncio.gather(*(remote.start("cat") for _ in range(sessions)))
                assert [await process.communicate(b"2") for process in processes] == [(b"2", b"")] * sessions

    monkeypatch.setattr(channels, "FRESH_SECONDS", fresh)
    monkeypatch.setattr(asyncssh.SSHServerConnection, "_process_session_open", open_unless_full)
    asyncio.run(run())


@pytest.mark.parametrize("is_gone", [False, True])
def test_commands_work_if_asyncssh_stops_using_the_method_that_holds_them_back(monkeypatch, is_gone):
    create = asyncssh.SSHClientChannel.create
    names = tuple(name.replace("_make_request", "_renamed") for name in create.__code__.co_names)
    assert "_renamed" in names
    monkeypatch.setattr(asyncssh.SSHClientChannel, "_renamed", asyncssh.SSHClientChannel._make_request, raising=False)
    monkeypatch.setattr(create, "__code__", create.__code__.replace(co_names=names))
    if is_gone:
        monkeypatch.delattr(asyncssh.channel.SSHChannel, "_make_request")

    async def run():
        async with after_a_command() as (remote, _):
            for text in (b"%d" % number for number in range(12)):
                assert await remote.run("cat", text) == (0, text, b"")
            # sshd has ten sessions for a connection.
            assert len(remote.connection._channels) <= 2

    asyncio.run(run())


def test_a_lost_connection_is_an_error_and_leaves_no_task():
    async def run():
        async with after_a_command() as (remote, _):
            remote.connection.abort()
            await remote.connection.wait_closed()
            with pytest.raises(asyncssh.Error):
                await remote.run("lost")
            await asyncio.gather(*(asyncio.all_tasks() - {asyncio.current_task()}), return_exceptions=True)

    asyncio.run(run())
