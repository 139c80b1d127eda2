"""Injects and reverts a fault over SSH. A timer on the server reverts it as a fallback."""

from __future__ import annotations

import asyncio
import time
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from typing import Any

import asyncssh

from colonnade.drill.fault.result import Injected, NotInjected, Reverted, identity
from colonnade.errors import UserError
from colonnade.model.fault import Fault
from colonnade.model.site import Access
from colonnade.remote.agent import follow
from colonnade.remote.connection import Remote, connect
from colonnade.remote.fleet import Fleet
from colonnade.remote.login import unreachable
from colonnade.remote.waiting import Wait

# Time for the answer to leave before the network is gone.
DELAY = 0.2
# The longest that the server's side takes (see onhost/fault.py), and what a busy one needs beyond it.
INJECT_SECONDS = 40.0
UNDO_SECONDS = 75.0
# A server that was cut off or booted again answers by then; a large one tests its memory first.
RETURN_SECONDS = 300.0
PAUSE = 0.5
LOST = (OSError, TimeoutError, asyncssh.Error)


@dataclass
class FaultAnswers:
    """What the server said, and when it was heard. Its clock and ours run alike but begin elsewhere."""

    heard: list[tuple[float, dict[str, Any]]] = field(default_factory=list)

    def hear(self, answer: dict[str, Any]) -> None:
        self.heard.append((time.monotonic(), answer))

    @property
    def last(self) -> dict[str, Any]:
        return self.heard[-1][1]

    def local_time(self, there: float) -> float:
        """A time of the server's clock by ours; late by the latency of its fastest answer."""
        return there + min(arrived - float(answer["now"]) for arrived, answer in self.heard)


async def inject(fleet: Fleet, fault: Fault, within: float) -> Injected | NotInjected:
    """Makes the fault. The server undoes it itself after `within` seconds unless `undo` comes first.

    Raises UserError when the server cannot be spoken with; whether the fault was made is then unknown.
    """
    remote = fleet.remotes.get(fault.server)
    if remote is None:
        return NotInjected(fault, fleet.failures[fault.server].problem)
    request = {"needs": fault.needs, "inject": fault.inject, "undo": fault.undo}
    delay = DELAY if fault.isolates else 0.0
    times = {"within": within + delay, "delay": delay}
    answers = await _ask(remote, INJECT_SECONDS, do="inject", id=identity(fault), **times, **request)
    if not answers.last["made"]:
        return NotInjected(fault, answers.last["reason"])
    at = answers.local_time(answers.last["at"])
    return Injected(fault, at, at + within)


async def undo(fleet: Fleet, access: Access, injected: Injected) -> Reverted:
    """Undoes it now, or learns that the server has. May be called again. Raises UserError when it stays in force."""
    fault = injected.fault
    async with AsyncExitStack() as stack:
        remote = await _connect(stack, fleet.remotes[fault.server], access, injected)
        answers = await _ask(remote, UNDO_SECONDS, do="undo", id=identity(fault), undo=fault.undo)
    last, record = answers.last, answers.last["injected"]
    if not last["undone"]:
        hint = f"the server keeps retrying; to revert it by hand, run there: {fault.undo}"
        raise UserError(fault.server, f"{fault.component} {fault.name} is still active", hint, detail=last["reason"])
    return Reverted(
        answers.local_time(last["at"]), last["itself"], answers.local_time(record["at"]) if record else None
    )


async def _ask(remote: Remote, seconds: float, **request: Any) -> FaultAnswers:
    answers = FaultAnswers()
    try:
        async with asyncio.timeout(seconds):
            await follow(remote, "fault", answers.hear, **request)
    except LOST as error:
        raise unreachable(remote.server, f"no answer about the fault: {error or type(error).__name__}", "") from error
    return answers


async def _connect(stack: AsyncExitStack, remote: Remote, access: Access, injected: Injected) -> Remote:
    """The connection there is, where the fault has left it; else a new one as soon as the server takes one."""
    if injected.fault.isolates:
        await asyncio.sleep(max(0.0, injected.until - time.monotonic()))
    elif await _is_running(remote):
        return remote
    wait = Wait(RETURN_SECONDS, PAUSE)
    while True:
        try:
            return await stack.enter_async_context(connect(remote.server, access))
        except UserError:
            if not await wait.pause():
                raise


async def _is_running(remote: Remote) -> bool:
    try:
        async with asyncio.timeout(3):
            return (await remote.run("true"))[0] == 0
    except LOST:
        return False
