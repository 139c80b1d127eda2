"""The drill `capacity` without servers: its search, what it blames, whom it loses, and what it says."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from colonnade.components.slo.api import SloOptions
from colonnade.drill.capacity import run
from colonnade.drill.capacity.answer import Capacity, Ramp
from colonnade.drill.capacity.bottleneck import Bottleneck, Evidence, find_bottleneck, first_explanation
from colonnade.drill.capacity.offer import Offer
from colonnade.drill.capacity.ramp import MOST_STEPS, PRECISION, Limits, Step, highest_held, judge_step, next_rate
from colonnade.drill.capacity.report import capacity_document, capacity_page
from colonnade.drill.capacity.run import most_important, single_point_of_failure
from colonnade.drill.capacity.usage import Usage, usage_between
from colonnade.drill.history import Operation, Result
from colonnade.drill.judgement.verdict import Verdict
from colonnade.drill.load import Summary
from colonnade.drill.target import DrillTarget
from colonnade.model.site import Role, Server
from colonnade.observe.top import Top
from colonnade.remote.fleet import Fleet
from colonnade.spec import load
from tests.sites import ROOT, designed, example

LIMITS = Limits.of(SloOptions())
GUESTBOOK = example("guestbook")
PUNCTUAL = Summary(sent=1000)


def step(rate: float, broken: bool = False, usage: Mapping[str, Usage] | None = None) -> Step:
    return Step(rate, rate, 0.004, 1.9 if broken else 0.02, "latency" if broken else "", usage=usage or {})


def search(breaks: Callable[[float], bool], first: float = 30) -> list[Step]:
    steps: list[Step] = []
    while rate := next_rate(steps, first):
        steps.append(step(rate, breaks(rate)))
    return steps


@pytest.mark.parametrize("capacity", [1.5, 17, 30, 59, 61, 480, 7000, 50_000])
def test_the_search_ends_just_below_the_capacity_and_never_asks_for_more_than_twice(capacity: float) -> None:
    steps = search(lambda rate: rate > capacity)
    assert capacity / PRECISION <= highest_held(steps).rate <= capacity
    assert max(each.rate for each in steps) <= max(30, 2 * capacity)


def test_one_hiccup_does_not_end_the_search() -> None:
    hiccups = [60]
    steps = search(lambda rate: rate > 500 or (rate in hiccups and bool(hiccups.pop())))
    assert not hiccups and highest_held(steps).rate > 500 / PRECISION


def test_the_search_ends_if_nothing_holds_or_nothing_breaks() -> None:
    assert highest_held(search(lambda rate: True)) is None
    assert len(search(lambda rate: False)) == MOST_STEPS


def judged(latency: Callable[[int], float], failed: int = 0, summary: Summary = PUNCTUAL) -> Step:
    """Of 1,000 requests in ten seconds."""
    operations = [
        Operation("c", "http.get", "", None, n / 100, n / 100, n / 100 + latency(n), Result.OK, "200")
        for n in range(1000)
    ]
    operations[:failed] = [replace(each, result=Result.FAIL, detail="503") for each in operations[:failed]]
    return judge_step(100, operations, (0, 10), LIMITS, [summary], {})


def test_a_step_is_judged_by_the_objectives_of_the_spec() -> None:
    assert judged(lambda n: 1.5 if n < 10 else 0.01, failed=1).broken == ""
    assert judged(lambda n: 1.5 if n < 11 else 0.01).broken == "latency"
    assert judged(lambda n: 0.01, failed=2).broken == "errors"
    assert Limits.of(SloOptions(latency="250ms", fast="95%", availability="99%")) == Limits(0.25, 0.05, 0.01)


def test_a_growing_queue_does_not_count_as_carried() -> None:
    queued = judged(lambda n: 0.9 * n / 1000)
    assert not queued.broken and Ramp((queued,), None).rate == pytest.approx(100 / 1.09, abs=0.5)


def test_usage_counts_against_the_quota_in_the_lab_and_against_the_kernel_elsewhere() -> None:
    before = {"at": 0, "cores": 4, "ticks": 0, "idle": 0, "used": 0, "disk": 0, "units": {"nginx": 9}}
    after = {**before, "at": 10, "ticks": 4000, "idle": 3000, "used": 4, "disk": 1, "units": {"nginx": 1, "new": 3}}
    assert usage_between(before, after, 0.5, in_lab=True) == Usage(0.5, 0.8, 0.25, 0.1, {"nginx": 0, "new": 0.3})
    assert usage_between(before, after, None, in_lab=False).processor == 0.25


def busy(share: float, units: Mapping[str, float] | None = None, **more: float) -> Usage:
    return replace(Usage(4, share, share, 0, units or {}), **more)


def evidence(usage: Mapping[str, Usage], name: str = "guestbook", tables: Any = None, **of_step: Any) -> Evidence:
    loaded = load(ROOT / "examples" / name / "colonnade.toml")
    servers = {server.name: busy(0.1) for server in loaded.site.servers} | dict(usage)
    top = Top(0, (), (), (), (), tables or {}, ())
    broken = replace(step(500, True, servers), **of_step)
    return Evidence(loaded.site, loaded.site.apps[0], loaded.listed, broken, top, "db1", in_lab=False)


@pytest.mark.parametrize(
    ("usage", "tables", "expected"),
    [
        ({"app2": busy(0.97, {"colonnade-web@1": 1.9})}, {}, ("app", "processor", "app=3")),
        ({"lb1": busy(0.9, {"haproxy": 3.5})}, {}, ("lb", "processor", "lb=3")),
        ({"db2": busy(0.95, {"patroni": 3.6})}, {}, ("db", "processor", "db=4")),
        ({"db1": busy(0.95, {"patroni": 3.6})}, {"pools": {"web": {"most_waiting": 9}}}, ("db", "processor", None)),
        ({"app1": busy(0.5, {"colonnade-web@1": 0.98})}, {}, ("app", "workers", "web.workers=4")),
        ({"app1": busy(0.5, {"pgbouncer": 0.98})}, {}, ("app", "pooler", "app=3")),
        ({"db1": busy(0.3, {"valkey-server@web": 0.95})}, {}, ("cache", "processor", None)),
        ({"db1": busy(0.3, disk=0.8)}, {}, ("db", "disk", None)),
        ({}, {"servers": {"app1": {"memory": 0.98}}}, ("app", "memory", None)),
        ({}, {"pools": {"web": {"most_waiting": 9}}}, ("db", "pool", None)),
        ({}, {"apps": {"web": {"most_in_progress": 80}}}, ("app", "workers", "web.workers=4")),
        ({}, {"pools": {"other": {"most_waiting": 9}}}, (None, "unknown", None)),
    ],
)
def test_the_bottleneck_and_the_scale_that_helps(usage: Mapping[str, Usage], tables: Any, expected: Any) -> None:
    cause = find_bottleneck(evidence(usage, tables=tables))
    assert (cause.tier, cause.resource, cause.scale and cause.scale.removeprefix("colonnade scale ")) == expected


def test_on_servers_with_all_roles_the_units_tell_the_tier() -> None:
    cause = find_bottleneck(evidence({"b": busy(0.99, {"nginx": 1, "colonnade-endpoints": 1, "patroni": 1.5})}, "trio"))
    assert (cause.tier, cause.server, cause.scale) == ("web", "b", "colonnade scale all=4")


def test_what_is_not_the_sites_limit_is_said_instead() -> None:
    late = judged(lambda n: 1.5, summary=Summary(sent=1000, late_p99=1.4, busiest=1.0)).generator
    cause = find_bottleneck(evidence({"app1": busy(0.9)}, generator=late))
    assert cause.resource == "generator" and "core is saturated" in cause.text
    assert find_bottleneck(evidence({}, failures={"429": 900})).resource == "rate limit"
    shared = replace(evidence({"app1": busy(0.4, computer=0.99)}), in_lab=True)
    assert "--cores" in find_bottleneck(shared).advice
    capacity = Capacity("shop", "", LIMITS, Ramp((step(400), step(430, True)), cause))
    assert capacity.verdict is Verdict.UNKNOWN and capacity.sentence.startswith("shop carries at least 400 requests")


def test_a_higher_rate_explains_a_break_at_which_nothing_was_saturated() -> None:
    assert first_explanation([evidence({}), evidence({"web1": busy(0.99)})]).tier == "web"
    assert first_explanation([evidence({}), evidence({}, generator="late")]).resource == "unknown"


def test_the_most_important_server_is_not_always_the_busiest() -> None:
    usage = evidence({"db1": busy(0.9), "web1": busy(0.6), "web2": busy(0.7)}).step.usage
    assert most_important(GUESTBOOK, usage, None).name == "web2"
    assert most_important(GUESTBOOK, usage, "db").name == "db1"


def test_a_role_with_one_server_is_a_single_point_of_failure() -> None:
    assert single_point_of_failure(GUESTBOOK) is None
    servers = tuple(server for server in GUESTBOOK.servers if server.name != "app2")
    assert single_point_of_failure(replace(GUESTBOOK, servers=servers)) == "app1"


class Simulated:
    """The guestbook, of which each app server carries 400 requests a second."""

    def __init__(self, patch: pytest.MonkeyPatch, recovers: bool = True) -> None:
        self.lost: list[str] = []
        self.is_back = True

        async def offer_step(offer: Offer, rate: float, seconds: float) -> Step:
            apps = [
                server.name for server in GUESTBOOK.with_role(Role.APP) if self.is_back or server.name not in self.lost
            ]
            share = rate / 400 / len(apps)
            usage = {server.name: busy(0.1) for server in GUESTBOOK.servers if not server.has(Role.APP)}
            return step(rate, share > 1, usage | dict.fromkeys(apps, busy(min(1, share))))

        @asynccontextmanager
        async def drained(_: object, server: Server) -> AsyncIterator[None]:
            self.lost, self.is_back = [*self.lost, server.name], False
            yield
            self.is_back = True

        @asynccontextmanager
        async def no_fleet(*_: object) -> AsyncIterator[Fleet]:
            yield Fleet({})

        async def redundant(*_: object) -> bool:
            return recovers

        patch.setattr(Offer, "step", offer_step)
        patch.setattr(run._Run, "_drained", drained)
        patch.setattr(run, "open_fleet", no_fleet)
        patch.setattr(run, "fully_redundant", redundant)

    def measure(self) -> Capacity:
        target = DrillTarget(designed("guestbook").layout, Path(), ())
        return asyncio.run(run._Run(Offer(target, Fleet({}), LIMITS, 1), evidence({}).listed, print, ()).measure())


def test_the_answer_is_one_sentence(monkeypatch: pytest.MonkeyPatch) -> None:
    site = Simulated(monkeypatch)
    capacity = site.measure()
    assert (site.lost, site.is_back, capacity.verdict) == (["app1"], True, Verdict.PASS)
    assert 800 / PRECISION <= capacity.whole.rate <= 800 and 400 / PRECISION <= capacity.reduced.rate <= 400
    assert re.fullmatch(
        r"guestbook carries \d+ requests a second, and \d+ with app1 lost; the app tier gives out first, by the "
        r"processor of app1 \(100% busy\); `colonnade scale app=3` would help\.",
        capacity.sentence,
    )


def test_a_site_that_does_not_recover_from_the_overload_loses_no_server(monkeypatch: pytest.MonkeyPatch) -> None:
    site = Simulated(monkeypatch, recovers=False)
    capacity = site.measure()
    assert (site.lost, capacity.verdict) == ([], Verdict.UNKNOWN) and "had not recovered" in capacity.sentence


def test_the_queue_of_a_first_step_that_is_too_high_does_not_lower_the_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    site, rates = Simulated(monkeypatch), [0.0]

    async def offer_step(offer: Offer, rate: float, seconds: float) -> Step:
        rates.append(rate)
        return step(rate, max(rates[-2:]) > 20)

    monkeypatch.setattr(Offer, "step", offer_step)
    assert 20 / PRECISION <= site.measure().whole.rate <= 20 < rates[1]


def test_the_report_draws_each_step_and_escapes_what_the_site_said() -> None:
    cause = Bottleneck("unknown", "requests fail with: <script>", "look")
    whole, reduced = (tuple(search(lambda rate, most=most: rate > most)) for most in (800, 400))
    capacity = Capacity("shop", "2026-12-28T10:00:00", LIMITS, Ramp(whole, cause), Ramp(reduced, cause, "app1"))
    page = capacity_page(capacity)
    plot = ElementTree.fromstring(re.search(r"<figure>\s*(<svg.*</svg>)\s*<figcaption", page, re.S)[1])  # noqa: S314
    points = [(float(point.get("cx")[:-1]), point.get("class")) for point in plot.find("g").iter("circle")]
    assert [kind for _, kind in sorted(points)] == sorted("over" if each.broken else "held" for each in whole)
    assert len(list(plot.iter("circle"))) == len(whole) + len(reduced) and "<script>" not in page
    document = json.loads(json.dumps(capacity_document(capacity)))["capacity"]
    assert (document["one_lost"]["without"], len(document["all_servers"]["steps"])) == ("app1", len(whole))
