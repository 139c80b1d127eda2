"""How an operation reaches the person who runs it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from threading import Thread

from colonnade.errors import Exit, UserError
from colonnade.model.plan import Plan
from colonnade.model.progress import Log, Progress, TransferProgress, silent
from colonnade.model.site import Site
from colonnade.remote.questions import open_question


def refuse(question: str) -> None:
    raise UserError("", "confirmation required", "run it again with --yes", exit_code=Exit.NEEDS_CONFIRMATION)


@dataclass(frozen=True)
class Preview:
    """A plan as it is shown to the operator."""

    site: Site
    plan: Plan
    seconds: float
    servers: int
    """How many have answered."""


@dataclass(frozen=True)
class Operator:
    """By default nothing is shown, and whatever needs a confirmation is refused."""

    log: Log = silent
    confirm: Callable[[str], None] = refuse
    """Asks a question. Raises UserError unless the operator agrees. A coroutine calls `ask` instead."""
    show_plan: Callable[[Preview], None] = silent
    """Before a confirmation."""
    show_summary: Callable[[Plan], None] = silent
    """Of a plan that needs none."""
    apply_progress: Callable[[Plan], AbstractContextManager[Progress]] = lambda plan: nullcontext(Progress())
    transfer_progress: Callable[[], AbstractContextManager[TransferProgress]] = lambda: nullcontext(silent)

    async def ask(self, question: str) -> None:
        """Asks as `confirm` does. Connections and locks are kept alive, and made again if they break all the same."""
        answer = Future[None]()
        answer.set_running_or_notify_cancel()

        def read_answer() -> None:
            try:
                self.confirm(question)
            except BaseException as error:
                answer.set_exception(error)
            else:
                answer.set_result(None)

        async with open_question(self.log):
            # Not asyncio.to_thread: after Ctrl-C, asyncio.run would wait for that thread, and so for an answer.
            Thread(target=read_answer, daemon=True).start()
            await asyncio.wrap_future(answer)
