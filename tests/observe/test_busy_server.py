"""A server that answers late is neither absent nor wrong."""

from __future__ import annotations

import asyncio
import json
import socket
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest

from colonnade.apply.preflight.read import clock_offset
from colonnade.cli.output.status import as_text
from colonnade.model.probe import Output, Probe, ProbeFacts, Reading, Status, by_exit_code
from colonnade.model.site import Access
from colonnade.observe import run_probes
from colonnade.observe.dashboard.page import parts
from colonnade.observe.status import judge
from colonnade.observe.status_json import as_document
from colonnade.onhost.steps.probe import run_commands
from tests.observe.dashboard import stories
from tests.readings import all_well, lost, spoiled
from tests.sites import designed, example

SITE, LAYOUT = example("trio"), designed("trio").layout
PAGE = (Reading("outside", SITE.addresses[0], Status.OK, "200 in 310 ms", ProbeFacts(status=200)),)


@pytest.mark.parametrize(("timeout", "status"), [(60, Status.UNKNOWN), (3600, Status.OK)])
def test_a_longer_timeout_of_ssh_lets_probes_answer_later(monkeypatch, timeout, status):
    async def late(*_, **__):
        await asyncio.sleep(0.4)
        return [(0, "")]

    monkeypatch.setattr(run_probes, "ask", late)
    monkeypatch.setattr(run_probes, "PROBE_SECONDS", 0.05)
    monkeypatch.setattr(run_probes, "ANSWER_SECONDS", 0.05)
    probe = Probe("base", "anything", "true", by_exit_code)
    (reading,) = asyncio.run(run_probes.readings(None, (probe,), Access(timeout=timeout).patience))
    assert reading.status is status


def test_the_answer_is_awaited_until_the_last_probe_has_had_its_turn_and_its_time(monkeypatch):
    wait_at_most = AsyncMock(return_value=[])
    monkeypatch.setattr(run_probes, "ask", Mock())
    monkeypatch.setattr(run_probes, "wait_at_most", wait_at_most)
    monkeypatch.setattr(run_probes, "ANSWER_SECONDS", 0)
    asyncio.run(run_probes.readings(None, (), patience=1))
    _, limit = wait_at_most.call_args.args
    assert limit == 7.5


@pytest.mark.parametrize(("at", "offset"), [(108, 0), (113, 3), (97, -3)])
def test_a_clock_is_wrong_only_outside_of_the_time_that_its_answer_took(at, offset):
    assert clock_offset(at, 100, 110) == offset


def timed_out(readings, component, servers="abc", code=124):
    """Returns the readings, with what the component's real probes make of a timeout on these servers."""
    probes = {name: run_probes.probes_of(LAYOUT, SITE.by_name[name], [component]) for name in servers}
    late = {name: [run_probes.as_reading(probe, Output(code, "")) for probe in own] for name, own in probes.items()}
    return readings | {name: (*(r for r in readings[name] if r.component != component), *late[name]) for name in late}


@pytest.mark.parametrize("code", [124, 28])
def test_every_probe_that_times_out_is_unknown(code):
    for probe in run_probes.probes_of(LAYOUT, SITE.servers[0]):
        reading = run_probes.as_reading(probe, Output(code, ""))
        assert (reading.status, reading.is_late) == (Status.UNKNOWN, True), probe.name


def test_a_worker_that_answers_late_is_unknown_and_a_closed_port_is_down():
    probe = next(probe for probe in run_probes.probes_of(LAYOUT, SITE.servers[0]) if "%{http_code}" in probe.command)

    def read(port):
        curl = f'curl() {{ command curl -s -m 0.2 -o /dev/null -w "$7" --noproxy "*" http://127.0.0.1:{port}/; }}; '
        others = "readlink() { echo releases/r1; }; systemctl() { echo 0; }; "
        (output,) = run_commands([curl + others + probe.command], 20)
        reading = run_probes.as_reading(probe, Output(*output))
        return reading.status, reading.is_late

    with socket.socket() as worker:
        worker.bind(("127.0.0.1", 0))
        assert read(worker.getsockname()[1]) == (Status.DOWN, False)
        worker.listen()
        assert read(worker.getsockname()[1]) == (Status.UNKNOWN, True)


def test_commits_that_no_replica_confirms_are_down_although_they_time_out():
    probe = next(probe for probe in run_probes.probes_of(LAYOUT, SITE.servers[0]) if probe.name == "commits")
    assert run_probes.as_reading(probe, Output(124, "unconfirmed\n")).status is Status.DOWN


@pytest.mark.parametrize(
    ("component", "tier"),
    [("haproxy", "balancer"), ("nginx", "web"), ("app", "app"), ("etcd", "etcd"), ("patroni", "database")],
)
def test_a_site_whose_probes_time_out_is_unknown_beside_its_page(component, tier):
    readings = timed_out(all_well(SITE), component)
    status = judge(SITE, readings, PAGE)
    document, text = as_document(SITE, status, "ca.crt"), as_text(SITE, status)
    assert (document["verdict"], document["unknown_tiers"]) == ("unknown", [tier])
    assert status.reasons[0].startswith(f"{tier}: unknown, because checks got no answer")
    assert not [words for words in ("does not serve", "too few", "no primary", "primary none") if words in text]
    strip = parts(stories.seen(replace(stories.calm("trio"), readings=readings, outside=PAGE), "trio"))["verdict"]
    assert "Unknown</h1>" in strip
    assert (strip.count("not seen"), strip.count("does not serve")) == (1, 0)


def members(**answers):
    """Returns a healthy site's readings, with what the real probe makes of these answers of Patroni."""
    readings = all_well(SITE)
    for name, answer in answers.items():
        probe = run_probes.probes_of(LAYOUT, SITE.by_name[name], ["patroni"])[0]
        read = run_probes.as_reading(probe, Output(0, json.dumps({"state": "running", **answer})))
        readings[name] = tuple(read if r.name == probe.name else r for r in readings[name])
    return readings


def test_a_late_primary_is_unknown():
    assert judge(SITE, timed_out(all_well(SITE), "patroni", "a"), PAGE).verdict == "unknown"


@pytest.mark.parametrize("unreachable", ["a", "ab"])
def test_an_unreachable_primary_is_unknown_while_a_replica_streams_and_down_afterwards(unreachable):
    streaming, waiting = {"role": "replica", "replication_state": "streaming"}, {"role": "replica"}
    status = judge(SITE, lost(members(b=streaming, c=streaming), *unreachable, why="login was refused"), PAGE)
    assert status.verdict == "unknown"
    assert "a: login was refused" in status.reasons
    assert "primary unknown" in as_text(SITE, status)
    assert not [reason for reason in status.reasons if "too few" in reason or "no primary" in reason]
    status = judge(SITE, lost(members(b=waiting, c=waiting), *unreachable), PAGE)
    assert status.verdict == "down"
    assert "database: no primary" in status.reasons


@pytest.mark.parametrize(("fed", "verdict"), [("bc", "unknown"), ("b", "unknown"), ("", "down")])
def test_unreachable_replicas_are_lost_only_if_their_primary_sends_them_nothing(fed, verdict):
    primary = {"role": "primary", "replication": [{"application_name": name, "state": "streaming"} for name in fed]}
    assert judge(SITE, lost(members(a=primary), "b", "c"), PAGE).verdict == verdict


def test_an_unreachable_primary_is_down_if_no_page_answers():
    assert judge(SITE, lost(all_well(SITE), "a"), (replace(PAGE[0], status=Status.DOWN),)).verdict == "down"


@pytest.mark.parametrize("role", ["lb", "web", "app"])
def test_a_tier_that_only_ssh_cannot_reach_is_unknown_beside_its_page(role):
    site = example("guestbook")
    readings = lost(all_well(site), f"{role}1", f"{role}2")
    assert judge(site, readings, PAGE).verdict == "unknown"
    assert judge(site, readings, (replace(PAGE[0], status=Status.DOWN),)).verdict == "down"


def test_late_probes_hide_no_proven_failure():
    late = timed_out(all_well(SITE), "etcd", "a")
    assert judge(SITE, lost(late, "b", "c"), PAGE).verdict == "down"
    late = timed_out(all_well(SITE), "nginx")
    assert judge(SITE, spoiled(late, "a", "patroni", Status.DOWN), PAGE).verdict == "down"
    assert judge(SITE, late, (replace(PAGE[0], status=Status.DOWN),)).verdict == "down"


@pytest.mark.parametrize(("component", "servers"), [("nginx", "ab"), ("valkey", "abc")])
def test_late_probes_only_degrade_a_site_that_serves_without_them(component, servers):
    status = judge(SITE, timed_out(all_well(SITE), component, servers), PAGE)
    assert status.verdict == "degraded"
    assert not [reason for reason in status.reasons if "too few" in reason or "no primary" in reason]
