"""Requests to the on-host code over SSH, the server in this process, the agent a real one."""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing, suppress
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from colonnade.errors import UserError
from colonnade.onhost.steps.probe import run_commands
from colonnade.remote.agent import COMMAND, ask, payload, send
from colonnade.remote.connection import Remote
from tests.remote.server import SERVER, served


async def started(process: asyncssh.SSHServerProcess[bytes]) -> None:
    """What sshd does with a command."""
    pipe = asyncio.subprocess.PIPE
    child = await asyncio.create_subprocess_exec("sh", "-c", str(process.command), stdin=pipe, stdout=pipe, stderr=pipe)
    assert child.stdin and child.stdout and child.stderr
    task = asyncio.create_task(passed(process.stdin, child.stdin))
    # Also when the loop ends first: a child that outlives it is a warning in some later test.
    with closing(child._transport), suppress(OSError):
        await asyncio.gather(passed(child.stdout, process.stdout), passed(child.stderr, process.stderr))
        task.cancel()
        process.exit(await child.wait())


async def passed(source: Any, target: Any) -> None:
    """Until either end is gone."""
    with suppress(OSError, asyncssh.Error):
        while data := await source.read(1 << 16):
            target.write(data)
        target.write_eof()


@asynccontextmanager
async def connected() -> AsyncIterator[Remote]:
    async with served(started) as connection:
        yield Remote(SERVER, connection, sudo=False)


async def agent(remote: Remote, command: str = "echo $PPID") -> str:
    """What a command printed that the agent has started."""
    answer = await ask(remote, run_commands, commands=[command], timeout=20)
    return str(answer[0][1]).strip()


def test_one_process_answers_all_requests_of_a_connection() -> None:
    async def asked() -> list[str]:
        async with connected() as remote:
            return [await agent(remote) for _ in range(3)]

    assert len(set(asyncio.run(asked()))) == 1


def exit_codes(*commands: str, **limit: int) -> list[int]:
    async def asked() -> list[int]:
        async with connected() as remote:
            return [code for code, _ in await ask(remote, run_commands, commands=commands, timeout=20, **limit)]

    return asyncio.run(asked())


def test_commands_run_side_by_side(tmp_path: Path) -> None:
    """Each waits for the other to open the pipe."""
    os.mkfifo(tmp_path / "pipe")
    assert exit_codes(f"cat {tmp_path}/pipe", f"echo >{tmp_path}/pipe") == [0, 0]


def test_commands_run_in_turn_when_asked_to(tmp_path: Path) -> None:
    assert exit_codes(f"sleep 0.1; touch {tmp_path}/made", f"test -e {tmp_path}/made", at_once=1) == [0, 0]


def test_requests_at_the_same_time_have_a_process_each() -> None:
    async def asked() -> list[str]:
        async with connected() as remote:
            return list(await asyncio.gather(agent(remote, "sleep 0.2; echo $PPID"), agent(remote)))

    assert len(set(asyncio.run(asked()))) == 2


def test_a_request_goes_to_the_process_that_has_most_modules() -> None:
    async def asked() -> None:
        async with connected() as remote:
            async with remote.borrow_agent(COMMAND) as new:
                used = await agent(remote)
            assert not new.known and await agent(remote) == used

    asyncio.run(asked())


def test_modules_travel_compressed_also_before_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sizes, write = [], asyncssh.SSHClientChannel.write

    def measure(channel: Any, data: bytes, *rest: Any) -> None:
        sizes.append(len(data))
        write(channel, data, *rest)

    async def asked() -> None:
        async with connected() as remote:
            await agent(remote)
            answer = await send(remote, tmp_path / "file", lambda size: None, run_commands, ["echo sent"], 20)
            assert answer[0][1].strip() == "sent"

    (tmp_path / "file").touch()
    monkeypatch.setattr(asyncssh.SSHClientChannel, "write", measure)
    asyncio.run(asked())
    assert 0 < max(sizes) < 0.8 * len(payload(run_commands, ["echo sent"], 20))


def test_the_answer_to_a_request_that_nobody_waits_for_any_more_is_no_other_ones() -> None:
    async def asked() -> str:
        async with connected() as remote:
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(agent(remote, "sleep 0.3; echo late"), 0.1)
            await asyncio.sleep(0.4)
            return await agent(remote, "echo mine")

    assert asyncio.run(asked()) == "mine"


def test_an_agent_that_ends_is_told_with_what_it_wrote_and_the_next_request_has_another() -> None:
    async def asked() -> str:
        async with connected() as remote:
            with pytest.raises(UserError, match="failed on the server") as caught:
                await ask(remote, run_commands, commands=7, timeout=1)
            assert "Traceback" in caught.value.detail
            return await agent(remote, "echo here")

    assert asyncio.run(asked()) == "here"


def test_an_agent_that_is_killed_at_work_is_told() -> None:
    async def asked() -> None:
        async with connected() as remote:
            await agent(remote, "kill -9 $PPID; sleep 0.1; echo gone")

    with pytest.raises(UserError, match="web1: "):
        asyncio.run(asked())
