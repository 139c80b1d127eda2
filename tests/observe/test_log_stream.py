"""Ctrl-C ends a stream of logs at any moment."""

import asyncio
import sys

import pytest

from colonnade.observe.log_merge import LogMerge
from colonnade.observe.log_stream import Log, _take
from colonnade.observe.logs import parsed


def test_a_stream_ends_although_a_server_speaks_in_the_same_moment():
    async def interrupted():
        queue, log, silent = asyncio.Queue(), Log("a", "journalctl"), Log("b", "journalctl")
        line = parsed("a", b'{"__CURSOR": "c", "__REALTIME_TIMESTAMP": "1", "MESSAGE": "held back for b"}')
        merging = LogMerge([log, silent], 1)
        merging.add(log, line, 0)
        taking = asyncio.create_task(_take(queue, merging))
        await asyncio.sleep(0)
        queue.put_nowait((log, line))
        # Python 3.11 reads the queue in a task of its own, which needs a turn to have its result.
        if sys.version_info < (3, 12):
            await asyncio.sleep(0)
        assert taking.cancel()
        await taking

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(interrupted())
