"""A site whose writes hang is never healthy, and a copy is waited for while it makes progress."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from colonnade.cli.output.status import as_text
from colonnade.components.patroni import stop_objection
from colonnade.components.patroni.probes import (
    UNIT,
    read_commit,
    read_election,
    read_forks,
    read_member,
    read_promotion,
)
from colonnade.model.probe import Output, ProbeFacts, Reading, Status
from colonnade.observe.status import judge
from colonnade.onhost.programs.patroni.forks import summarise
from colonnade.remote import waiting
from tests.readings import all_well, spoiled
from tests.sites import example

SITE = example("trio")


def sending(**senders):
    readings = all_well(SITE)
    primary = (replace(r, facts=replace(r.facts, senders=senders)) if r.name == UNIT else r for r in readings["a"])
    return {**readings, "a": tuple(primary)}


def test_replicas_to_which_the_primary_sends_nothing_are_not_healthy():
    status = judge(SITE, sending(), ())
    assert status.verdict == "down" and "database: 1 of 3 healthy, too few to serve" in status.reasons


def test_a_replica_that_catches_up_lets_the_other_one_not_stop():
    readings = sending(b="streaming", c="catchup")
    assert judge(SITE, readings, ()).reasons == ("c: patroni.service: replica, catching up",)
    assert stop_objection(SITE, readings, SITE.by_name["b"])
    assert not stop_objection(SITE, readings, SITE.by_name["c"])


def test_a_server_whose_patroni_is_slow_may_be_the_primary():
    assert read_member(Output(28, "\n"))[0] is Status.UNKNOWN
    readings = spoiled(all_well(SITE), "a", "patroni", Status.UNKNOWN)
    assert "may be the primary" in stop_objection(SITE, readings, SITE.by_name["a"]).reason


@pytest.mark.parametrize(
    ("code", "text", "status"),
    [
        (0, "confirmed\ncommitted\n", Status.OK),
        (0, "no-primary\n", Status.OK),
        (0, "asynchronous\ncommitted\n", Status.DEGRADED),
        # psql prints the row when its wait is cancelled.
        (124, "confirmed\nWARNING:  canceling wait\ncommitted\n", Status.DEGRADED),
        (124, "unconfirmed\nWARNING:  canceling wait\ncommitted\n", Status.DOWN),
        (1, "confirmed\nERROR:  could not write\n", Status.DOWN),
    ],
)
def test_a_commit_is_tried(code, text, status):
    assert read_commit(True, Output(code, text))[0] is status


def test_a_site_whose_primary_commits_is_not_down_while_its_patroni_is_slow():
    readings = spoiled(all_well(SITE), "a", "patroni", Status.UNKNOWN)
    assert judge(SITE, readings, ()).verdict == "down"
    commit = Reading("patroni", "commits", *read_commit(True, Output(0, "confirmed\ncommitted\n")))
    assert judge(SITE, {**readings, "a": (*readings["a"], commit)}, ()).verdict == "degraded"


@pytest.mark.parametrize(("lag", "status"), [(16 << 20, Status.OK), (17 << 20, Status.DEGRADED)])
def test_without_durability_lag_blocks_a_promotion(lag, status):
    assert read_promotion("b", Output(0, json.dumps({"members": [{"name": "b", "lag": lag}]})))[0] is status


def test_only_progress_renews_the_time_limit(monkeypatch):
    clock, reports = [0.0], []
    monkeypatch.setattr(waiting, "monotonic", lambda: clock[0])
    wait = waiting.Wait(60, 0, lambda *report: reports.append(report))

    def is_over(at, text):
        clock[0] = at
        return wait.is_over(
            waiting.progress_of({"b": (Reading("patroni", "", Status.DOWN, "", ProbeFacts(progress=text)),)})
        )

    assert not any(is_over(at, f"{at} MB") for at in range(50, 5000, 50))
    assert reports[-1] == ("b", "4950 MB")
    assert not is_over(5000, "4950 MB") and is_over(5011, "4950 MB")


def test_status_gives_the_reason_of_an_election_that_waits():
    reason = "the election waits for a drained server; try: colonnade undrain c"
    readings = all_well(SITE)
    for text, reasons in ((f"{reason}\n", (f"b: election: {reason}",)), ("\n", ())):
        reading = Reading("patroni", "election", *read_election(Output(0, f"{text}end\n")))
        assert judge(SITE, {**readings, "b": (*readings["b"], reading)}, ()).reasons == reasons


def test_status_names_the_commits_that_a_member_has_given_up():
    summary = summarise(["2027-01-04 10:00:01", "2027-01-04 10:00:09"], "/kept")
    readings = all_well(SITE)
    readings = {
        **readings,
        "b": (*readings["b"], Reading("patroni", "forks", *read_forks(Output(0, f"{summary}\nend\n")))),
    }
    status = judge(SITE, readings, ())
    assert status.verdict == "serving"
    assert (
        "  on b, 2 commits from 2027-01-04 10:00:01 to 2027-01-04 10:00:09 UTC are not in the primary's history; "
        "their WAL is in /kept"
    ) in as_text(SITE, status).splitlines()
