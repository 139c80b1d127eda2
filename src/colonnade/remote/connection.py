"""One SSH connection to a server. What is sent travels on standard input, never in a command line."""

from __future__ import annotations

import json
import shlex
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from colonnade.errors import UserError
from colonnade.model.site import Access, Server
from colonnade.onhost.lib.developer_keys import EXEC, LOGS, REQUESTS
from colonnade.remote.channels import Channels, Process
from colonnade.remote.greeting import Greeting
from colonnade.remote.login import log_in, unreachable
from colonnade.remote.ssh_library import asyncssh
from colonnade.remote.waiting import pending

PIECE = 256 << 10
# A hardened image has 027 or 077, with which daemons could not read what a command creates.
UMASK = "umask 022; "
AGAIN = "run the command again"


# What a connection raises when it ends under its user.
LOST = (OSError, asyncssh.Error)


class Result(NamedTuple):
    """The exit status and the output of a command that has ended."""

    status: int
    """-1 if the connection was lost."""
    output: bytes
    errors: bytes

    @property
    def text(self) -> str:
        return self.output.decode(errors="replace")

    @property
    def detail(self) -> str:
        """Returns all that the command printed, for an error's detail."""
        return (self.output + self.errors).decode(errors="replace")


@dataclass(frozen=True)
class AgentProcess:
    """A command that runs, and both ends of its pipes."""

    process: Process
    known: set[str] = field(default_factory=set)
    """Names of what the command was given once and for all."""
    _received: bytearray = field(default_factory=bytearray)

    def write(self, data: bytes) -> None:
        offer_input(self.process, data)

    def send_line(self, line: bytes) -> None:
        self.process.stdin.write(line + b"\n")

    async def line(self) -> bytes:
        """Reads the next line, of any length. Returns b"" at the end."""
        while (end := self._received.find(b"\n") + 1) == 0:
            data = await self.process.stdout.read(1 << 16)
            if not data:
                return b""
            self._received.extend(data)
        line = bytes(self._received[:end])
        del self._received[:end]
        return line


@dataclass(eq=False)
class Remote:
    """An open connection."""

    server: Server
    connection: asyncssh.SSHClientConnection
    sudo: bool
    greeting: Greeting = field(default_factory=lambda: Greeting(is_possible=False), repr=False)
    _idle: dict[str, list[AgentProcess]] = field(default_factory=dict, repr=False)
    _channels: Channels | None = field(default=None, repr=False)

    async def is_alive(self) -> bool:
        """Return whether the server answers over this connection. After a computer's sleep it only seems to be open."""
        try:
            return (await self.run("true")).status != -1
        except LOST:
            return False

    def replace_connection(self, connection: asyncssh.SSHClientConnection) -> None:
        self.connection, self._channels = connection, None
        self._idle.clear()

    async def start(self, command: str) -> Process:
        """Starts what `command` or `shell` has returned."""
        self._channels = self._channels or Channels(self.connection)
        return await self._channels.start(command, self.greeting)

    @asynccontextmanager
    async def _running(self, words: str) -> AsyncIterator[Process]:
        """Starts a command as root, and closes it when the block ends."""
        with pending(self.server.name):
            async with await self.start(self.command(words)) as process:
                yield process

    def command(self, words: str) -> str:
        """Returns the command line that runs the words as root's shell would.

        sudo alone would take one command, without `cd` and `&&`.
        """
        return self.shell(words) if self.sudo else UMASK + words

    def shell(self, script: str) -> str:
        """Returns the command line that runs the script with /bin/sh as root, whatever the login shell is."""
        return f"{'sudo -n ' if self.sudo else ''}/bin/sh -c {shlex.quote(UMASK + script)}"

    async def require(self, words: str, problem: str, stdin: bytes = b"", hint: str = AGAIN) -> bytes:
        """Runs a script with /bin/sh as root: its standard output. UserError with the problem if it fails."""
        result = await self.run(words, stdin)
        if result.status:
            raise UserError(self.server.name, problem, hint, detail=result.detail)
        return result.output

    async def require_or_step(self, words: str, step: str, problem: str, text: str) -> bytes:
        """Runs the words like `require`, with the text as input. A deploy key runs its step of that name instead."""
        return await self.require(words, problem, text.encode(), hint="")

    async def run(self, words: str, stdin: bytes = b"") -> Result:
        """Runs a shell command as root, and returns its result. Unlike `require`, a failure raises no error."""
        with pending(self.server.name):
            process = await self.start(self.shell(words))
            offer_input(process, stdin)
            process.stdin.write_eof()
            done = await process.wait()
        return Result(_status(done), _bytes(done.stdout), _bytes(done.stderr))

    async def stream(self, words: str, stdin: bytes, line: Callable[[bytes], None]) -> tuple[int, bytes]:
        """Calls `line` for each line of standard output as it comes; exit status and standard error."""
        async with self._running(words) as process:
            offer_input(process, stdin)
            process.stdin.write_eof()
            async for received in process.stdout:
                # The end of the stream may arrive as one more, empty line.
                if received.strip():
                    line(received)
            error = await process.stderr.read()
            await process.wait_closed()
            return -1 if process.exit_status is None else process.exit_status, error

    async def lines(self, words: str, stdin: bytes = b"") -> AsyncGenerator[list[bytes], None]:
        """Yields the lines of the command's output, as many at a time as have come.

        Ending the loop closes the command's standard output, and so ends any command that watches it. Raises UserError
        if the command or the connection fails.
        """
        try:
            async with self._running(words) as process:
                offer_input(process, stdin)
                process.stdin.write_eof()
                rest = b""
                while piece := await process.stdout.read(PIECE):
                    *lines, rest = (rest + piece).split(b"\n")
                    yield lines
                error_text = await process.stderr.read()
                await process.wait_closed()
        except (OSError, asyncssh.Error) as error:
            raise unreachable(self.server, f"the connection was lost: {error}", "run the command again") from error
        if process.exit_status is None:
            raise unreachable(self.server, "the connection was lost", "run the command again")
        if process.exit_status:
            raise UserError(self.server.name, error_text.decode(errors="replace").strip() or "the command failed")

    async def feed(
        self, words: str, head: bytes, source: Path | Iterator[bytes], sent: Callable[[int], None]
    ) -> tuple[int, bytes, bytes]:
        """Feeds `head`, and then a local file or its pieces, to a command. Returns its status, output and errors."""
        async with self._running(words) as process:
            try:
                process.stdin.write(head)
                for piece in _pieces(source) if isinstance(source, Path) else source:
                    process.stdin.write(piece)
                    await process.stdin.drain()
                    sent(len(piece))
                process.stdin.write_eof()
            except (BrokenPipeError, ConnectionResetError):
                # The command ended early: what it says explains why.
                pass
            output, error = await process.stdout.read(), await process.stderr.read()
            await process.wait_closed()
            return -1 if process.exit_status is None else process.exit_status, output, error

    async def save(
        self, words: str, target: Path, on_progress: Callable[[int], None], stdin: bytes = b""
    ) -> tuple[int, bytes]:
        """Writes a command's standard output to a local file; its status and errors."""
        async with self._running(words) as process:
            offer_input(process, stdin)
            process.stdin.write_eof()
            with target.open("wb") as file:
                while piece := await process.stdout.read(PIECE):
                    file.write(piece)
                    on_progress(len(piece))
            error = await process.stderr.read()
            await process.wait_closed()
            return -1 if process.exit_status is None else process.exit_status, error

    @asynccontextmanager
    async def open_process(self, words: str) -> AsyncIterator[AgentProcess]:
        """Starts a command whose standard input stays open during the block."""
        async with await self.start(self.command(words)) as process:
            yield AgentProcess(process)

    @asynccontextmanager
    async def borrow_agent(self, words: str) -> AsyncIterator[AgentProcess]:
        """Lends a process that answers request after request: an idle one, or a new one.

        An interrupted caller ends the process, because what it still answers would be taken for the answer to another
        request.
        """
        idle = self._idle.setdefault(words, [])
        # The command that knows most has to be sent least.
        idle.sort(key=lambda agent_process: len(agent_process.known))
        agent_process = idle.pop() if idle else AgentProcess(await self.start(self.command(words)))
        try:
            yield agent_process
        except BaseException:
            agent_process.process.close()
            raise
        idle.append(agent_process)


class KeyRemote(Remote):
    """The connection of a deploy key or a developer. Its usual command reads requests from standard input."""

    def command(self, words: str) -> str:
        """Returns a developer's `logs` or `exec` as it is, and the usual command for all other words."""
        return words if words.partition(" ")[0] in (LOGS, EXEC) else REQUESTS

    def shell(self, script: str) -> str:
        """Returns the same as `command`: the server has no shell for this key."""
        return self.command(script)

    async def require_or_step(self, words: str, step: str, problem: str, text: str) -> bytes:
        return await self.require_step(step, problem, text)

    async def run_step(self, name: str, argument: str = "", source: Path | None = None) -> Result:
        """Runs one of the scripts that `apply` has left on the server for the key."""
        request = json.dumps({"verb": "step", "name": name, "argument": argument}).encode() + b"\n"
        return Result(*await self.feed(REQUESTS, request, source or iter(()), lambda size: None))

    async def require_step(self, name: str, problem: str, argument: str = "") -> bytes:
        """Runs the step and returns its output. Raises `problem` if the step fails."""
        result = await self.run_step(name, argument)
        if result.status:
            raise UserError(self.server.name, problem, "see colonnade status", detail=result.detail)
        return result.output


def offer_input(process: Process, data: bytes) -> None:
    """Writes to the command's standard input, unless the command has ended. Its output then says why."""
    with suppress(BrokenPipeError):
        process.stdin.write(data)


def _pieces(source: Path) -> Iterator[bytes]:
    """Yields a file's content in pieces."""
    with source.open("rb") as file:
        while piece := file.read(PIECE):
            yield piece


def _status(done: asyncssh.SSHCompletedProcess) -> int:
    """Returns the process's exit status, or -1 if it has none."""
    return -1 if done.exit_status is None else done.exit_status


def _bytes(data: object) -> bytes:
    return data if isinstance(data, bytes) else str(data or "").encode()


@asynccontextmanager
async def connect(server: Server, access: Access) -> AsyncIterator[Remote]:
    """Logs in; UserError with exit code 4 when that fails, saying why."""
    async with AsyncExitStack() as way:
        with pending(server.name, "accept the login"):
            connection = await log_in(server, access, way)
        async with connection:
            sudo = access.user != "root"
            # A deploy key has an account of its own, whose forced command would print no mark.
            yield (
                KeyRemote(server, connection, sudo)
                if access.is_granted
                else Remote(server, connection, sudo, Greeting())
            )
