"""Connections that a drill holds: what they receive, and what is said of them."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from colonnade.drill.judgement.verdict import Verdict
from colonnade.drill.streams.clients import lines
from colonnade.drill.streams.connections import judged
from colonnade.drill.streams.plan import Held, Tally

PLAN = Held(domain="a", addresses=("b",), ca_cert="", socket="/socket", events="/events")
WELL = Tally(sockets=1000, streams=200, returns=1200, silence=1.4, acknowledged=90)


@pytest.mark.parametrize(
    ("change", "verdict"),
    [
        ({}, Verdict.PASS),
        ({"refused": {"HTTP 429": 1}}, Verdict.FAIL),
        ({"silence": 5.1}, Verdict.FAIL),
        ({"lost": ("drill-1",)}, Verdict.FAIL),
        ({"sockets": 999}, Verdict.FAIL),
        ({"acknowledged": 0}, Verdict.UNKNOWN),
    ],
)
def test_none_is_refused_or_silent_and_no_message_lost(change: dict[str, object], verdict: Verdict) -> None:
    assert judged(PLAN, replace(WELL, **change)).verdict is verdict  # type: ignore[arg-type]


def test_where_no_connection_may_end_silence_is_no_fault_and_a_return_is() -> None:
    plan, quiet = replace(PLAN, may_end=False), replace(WELL, silence=15, returns=0)
    assert judged(plan, quiet).verdict is Verdict.PASS
    assert judged(plan, replace(quiet, returns=1)).verdict is Verdict.FAIL


def test_an_event_may_come_in_two_chunks_and_a_stream_may_break_off() -> None:
    async def read() -> list[str]:
        reader = asyncio.StreamReader()
        reader.feed_data(b"8\r\ndata: on\r\n6\r\ne\ndata\r\n7\r\n: two\n\n\r\n5\r\nda")
        reader.feed_eof()
        return [line async for line in lines(reader)]

    assert asyncio.run(read()) == ["data: one", "data: two", ""]
