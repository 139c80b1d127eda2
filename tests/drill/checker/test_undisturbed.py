"""Undisturbed: a cut, a moved primary and an alert each fail a drill."""

from __future__ import annotations

from colonnade.drill.checker.undisturbed import alerts, failovers, slow_clients
from colonnade.drill.judgement.verdict import Verdict
from colonnade.model.probe import ProbeFacts, Reading, Readings, Status
from tests.drill.checker.histories import history, ok


def cache_on(primary: str) -> Readings:
    roles = {server: "primary" if server == primary else "replica" for server in "ab"}
    return {
        server: (Reading("valkey", "web", Status.OK, facts=ProbeFacts(role=role)),) for server, role in roles.items()
    }


def test_one_cut_fails_and_no_client_proves_nothing() -> None:
    assert slow_clients({"uploads": 9}, []).verdict is Verdict.PASS
    assert slow_clients({"uploads": 9}, ["copies: reset"]).verdict is Verdict.FAIL
    assert slow_clients({}, []).verdict is Verdict.UNKNOWN


def test_a_primary_on_another_server_is_a_failover() -> None:
    assert failovers(cache_on("a"), cache_on("a"), history()).verdict is Verdict.PASS
    finding = failovers(cache_on("a"), cache_on("b"), history())
    assert (finding.verdict, finding.text) == (Verdict.FAIL, "valkey is primary on b")


def test_so_is_a_new_timeline_on_the_same_server() -> None:
    commits = (ok("probe", at, at + 1, "primaries.commit", "a", timeline) for at, timeline in ((1, 1), (5, 2)))
    assert failovers(cache_on("a"), cache_on("a"), history(*commits)).verdict is Verdict.FAIL


def test_an_alert_fails_and_a_silent_monitor_proves_nothing() -> None:
    verdicts = [alerts(fired).verdict for fired in (set(), {"ServerDown"}, None)]
    assert verdicts == [Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN]
