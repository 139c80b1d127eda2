"""Each failover is on the timeline once, with its cause."""

from __future__ import annotations

import time

import pytest

from tests.lab.machines import lost, on
from tests.lab.observing.looking import since
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(420, func_only=True)]


def causes(site, moment, of, monitor):
    return [
        cause for kind, text, cause in since(site, moment, monitor) if kind == "failover" and f"of the {of}" in text
    ]


def test_a_switchover_and_a_lost_server_have_different_causes(trio):
    trio.await_verdict()
    began, first = time.time(), trio.primary("patroni")
    on(trio, first, f"patronictl -c /etc/patroni/config.yml switchover {trio.name} --force --leader {first}")
    until(lambda: causes(trio, began, "database", first) == [f"{first} was asked to hand over"], "no switchover", 60)
    trio.await_verdict()

    second = trio.primary("patroni")
    with lost(trio, second):
        until(lambda: len(causes(trio, began, "database", first)) == 2, "no failover", 90)
    assert causes(trio, began, "database", first)[1:] == [f"{second} did not answer its replicas"]


def test_a_lost_cache_is_listed_once_though_three_sentinels_see_it(trio):
    trio.await_verdict()
    began, primary = time.time(), trio.primary("valkey")
    monitor = next(name for name in "abc" if name != primary)
    with lost(trio, primary):
        until(lambda: bool(causes(trio, began, "cache", monitor)), "no failover", 90)
    assert causes(trio, began, "cache", monitor) == [f"{primary} did not answer the Sentinels"]
