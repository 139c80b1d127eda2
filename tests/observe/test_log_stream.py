"""Ctrl-C ends a stream of logs at any moment, and a server that does not answer holds up no other."""

import asyncio
import sys
from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest

from colonnade.errors import UserError
from colonnade.observe import log_stream
from colonnade.observe.log_merge import LogMerge
from colonnade.observe.log_stream import Log, LogQuery, _take, past_lines
from colonnade.observe.logs import Reader
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.log_lines import parsed
from tests.sites import example


def test_a_stream_ends_although_a_server_speaks_in_the_same_moment():
    async def interrupted():
        queue, log, silent = asyncio.Queue(), Log("a", "journalctl"), Log("b", "journalctl")
        line = parsed("a", b'{"__CURSOR": "c", "__REALTIME_TIMESTAMP": "1", "MESSAGE": "held back for b"}')
        merging = LogMerge([log, silent], 1)
        merging.add(log, line, 0)
        taking = asyncio.create_task(_take(queue, merging))
        await asyncio.sleep(0)
        queue.put_nowait((log, [line]))
        # Python 3.11 reads the queue in a task of its own, which needs a turn to have its result.
        if sys.version_info < (3, 12):
            await asyncio.sleep(0)
        assert taking.cancel()
        await taking

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(interrupted())


def test_a_lost_server_and_a_late_server_come_after_the_others_and_are_named(monkeypatch):
    site, printed, is_a_printed = example("trio"), [], asyncio.Event()

    async def lines(command, stdin):
        yield [b'{"__CURSOR": "c", "__REALTIME_TIMESTAMP": "1", "MESSAGE": "hello"}']

    @asynccontextmanager
    async def connect(server, access):
        if server.name != "a":
            await is_a_printed.wait()
        if server.name == "b":
            raise UserError("b", "no answer")
        yield SimpleNamespace(server=server, lines=lines)

    async def read():
        readers = {name: [Reader("journalctl")] for name in "abc"}
        query = LogQuery(readers, site.access, LogFilter(), None, None, None, printed.append)
        async for batch, _ in past_lines(query, site.by_name):
            printed.extend(line.server for line in batch)
            is_a_printed.set()

    monkeypatch.setattr(log_stream, "connect", connect)
    monkeypatch.setattr(log_stream, "LATE_LOGIN", 0)
    asyncio.run(read())
    assert printed == ["a", "b: no answer", "c: answered late, so these lines follow those of the other servers", "c"]
