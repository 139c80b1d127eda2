"""A wait with a time limit loses no interruption."""

import asyncio

import pytest

from colonnade.onhost.lib.time_limit import wait_at_most


@pytest.mark.parametrize("fails", [False, True])
def test_an_interruption_that_comes_with_the_answer_is_not_lost(fails):
    async def interrupted():
        answer = asyncio.get_running_loop().create_future()
        waiting = asyncio.create_task(wait_at_most(answer, 60))
        await asyncio.sleep(0)
        answer.set_exception(OSError()) if fails else answer.set_result("done")
        waiting.cancel()
        await waiting

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(interrupted())


def test_what_cleans_up_after_an_interruption_gets_answers_and_timeouts():
    async def clean_up():
        asyncio.current_task().cancel()
        with pytest.raises(asyncio.CancelledError):
            await asyncio.sleep(60)
        with pytest.raises(TimeoutError):
            await wait_at_most(asyncio.sleep(60), 0.01)
        return await wait_at_most(asyncio.sleep(0, "withdrawn"), 60)

    assert asyncio.run(clean_up()) == "withdrawn"
