"""`reads = "consistent"` on three servers. The site begins without the key."""

from __future__ import annotations

import asyncio
import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from bench.consistent_reads import with_key

from colonnade.cli.drill import drill_target, selected_drills
from colonnade.components.positions import NAME as POSITIONS
from colonnade.components.positions.faults import replay_process
from colonnade.components.shared.postgres.clients import Client
from colonnade.drill import campaign
from colonnade.drill.judgement.verdict import Verdict
from colonnade.drill.preconditions import require_healthy_site
from colonnade.model.postgres import DEFAULT
from tests.lab.database import psql, roles
from tests.lab.drilled import drilled, recovered_run
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


@pytest.fixture(scope="module")
def consistent(trio: LabSite) -> LabSite:
    # SQL clients make the reads that count here. With the usual 30 pages a second beside them, two cores are full.
    trio.spec.write_text(with_key(re.sub(r"^session = ", r"rate = 5\n\g<0>", trio.spec.read_text(), flags=re.M)))
    trio.run("apply", "-e", "lab", "--yes")
    trio.await_verdict()
    query(trio, "web", "CREATE TABLE written (id serial)")
    return trio


def query(site: LabSite, database: str, *lines: str, client: Client = Client.POOLS) -> str:
    """Lines for psql, as the app on the server `a`. Errors are in the output."""
    return on(site, "a", f"printf '%s\\n' {shlex.join(lines)} | {psql(site, database, client)} 2>&1 || true").strip()


def is_read_by_replica(site: LabSite) -> bool:
    return query(site, "web_replica", "SELECT pg_is_in_recovery()") == "t"


def read_back(site: LabSite, client: Client = Client.POOLS) -> str:
    """Writes a row, and reads it: `found|is a replica`, or an error."""
    row = query(site, "web", "INSERT INTO written DEFAULT VALUES RETURNING id")
    read = f"SELECT EXISTS (SELECT FROM written WHERE id = {int(row)}), pg_is_in_recovery()"  # noqa: S608
    return query(site, "web_replica", read, client=client)


@contextmanager
def on_replicas(site: LabSite, command: str, undo: str) -> Iterator[None]:
    """Replicas answer reads before and after."""
    _, *replicas = roles(site)
    until(lambda: is_read_by_replica(site), "no replica answers reads", 90)
    try:
        for replica in replicas:
            on(site, replica, command)
        yield
    finally:
        for replica in replicas:
            on(site, replica, undo)
    until(lambda: is_read_by_replica(site), "reads stay on the primary", 90)


def reads_of(run: dict[str, Any]) -> dict[str, Any]:
    assert all(injection["injected"] for injection in run["injections"])
    finding: dict[str, Any] = next(finding for finding in run["findings"] if finding["checker"] == "reads")
    print(finding["text"])
    return finding


def test_without_the_key_the_drill_finds_stale_reads_on_delayed_replicas(trio: LabSite) -> None:
    trio.await_verdict()
    target = drill_target(trio.session)
    (drill,) = selected_drills(["consistent-reads"], target)
    assert drill not in selected_drills(["all"], target)
    delayed = campaign.Run(replace(drill, steps=drill.steps[:1]), seed=7)
    outcome = asyncio.run(campaign.run_with_retries(target, delayed, print, require_healthy_site, first=True))
    (finding,) = (finding for finding in outcome.findings if finding.checker == "reads")
    print(finding.text)
    assert finding.verdict is Verdict.FAIL and finding.counts["stale"] > 0


def test_no_read_is_stale_through_delayed_frozen_and_lost_replicas_and_a_failover(
    consistent: LabSite, tmp_path: Path
) -> None:
    consistent.await_verdict()
    primary = consistent.primary("patroni")
    (drill,) = drilled(consistent, tmp_path, "consistent-reads")["drills"]
    (run,) = drill["runs"]
    # On two cores its load makes probes time out. So the site's health is judged once that has ended.
    assert run["error"] == "" or "the site had not recovered" in run["error"]
    consistent.await_verdict()
    assert reads_of(run)["verdict"] == "pass"
    assert consistent.primary("patroni") != primary


def test_a_read_that_its_replica_cannot_answer_fails_and_later_ones_go_to_the_primary(consistent: LabSite) -> None:
    """An open transaction keeps its connection, whatever becomes of the rotation."""
    write = f"\\! {psql(consistent, 'web')} -c 'INSERT INTO written DEFAULT VALUES'"
    # Replay stops, but replicas still receive and confirm commits. Only a write makes them fall behind.
    process = replay_process(DEFAULT)
    stop, resume = f"kill -STOP {process}", f"kill -CONT {process}"
    wait = "\\! touch /run/begun; until [ -e /run/stopped ]; do sleep 0.1; done"
    lines = ("BEGIN;", "SELECT pg_is_in_recovery();", wait, write, "SELECT 'answered';")
    until(lambda: is_read_by_replica(consistent), "no replica answers reads", 90)
    script = f"printf '%s\\n' {shlex.join(lines)} | {psql(consistent, 'web_replica')} >/run/read 2>&1; touch /run/ended"
    on(consistent, "a", f"systemd-run --quiet --collect /bin/bash -c {shlex.quote(script)}")
    until(lambda: bool(on(consistent, "a", "find /run -maxdepth 1 -name begun")), "the transaction does not begin")
    with on_replicas(consistent, stop, resume):
        on(consistent, "a", "touch /run/stopped")
        until(lambda: bool(on(consistent, "a", "find /run -maxdepth 1 -name ended")), "the read is never ended")
        output = on(consistent, "a", "cat /run/read")
        assert output.startswith("t\n") and "answered" not in output
        assert read_back(consistent) == "t|f"
        assert read_back(consistent, Client.SESSIONS) == "t|f"


def test_a_primary_that_no_other_server_confirms_gets_all_reads(consistent: LabSite) -> None:
    with on_replicas(consistent, f"systemctl stop {POSITIONS}", f"systemctl start {POSITIONS}"):
        until(lambda: read_back(consistent) == "t|f", "reads do not reach the primary", 45)
        assert "is unconfirmed" in on(consistent, "a", "journalctl -q -u colonnade-endpoints -o cat --since=-2min")


def test_a_proxy_that_a_reload_has_replaced_ends(consistent: LabSite) -> None:
    """Its questions to the database servers must not keep it."""
    main = "$(systemctl show -P MainPID colonnade-endpoints)"
    assert read_back(consistent).startswith("t|")
    old = on(consistent, "a", f"pgrep -n -P {main}").strip()
    on(consistent, "a", "systemctl reload colonnade-endpoints")
    # These would keep it too, and rightly.
    on(consistent, consistent.primary("valkey"), "/etc/colonnade/valkey/ask web CLIENT KILL USER web")
    until(lambda: old not in on(consistent, "a", f"pgrep -P {main}").split(), "the old process stays", 120)


def test_no_read_is_stale_when_a_paused_primary_resumes(consistent: LabSite, tmp_path: Path) -> None:
    consistent.await_verdict()
    finding = reads_of(recovered_run(consistent, tmp_path, "primary-paused", "--hold", "15"))
    assert finding["counts"]["checked"] > 0 and finding["counts"]["stale"] == 0


def test_without_the_key_again_the_position_service_is_gone(consistent: LabSite) -> None:
    consistent.spec.write_text(consistent.spec.read_text().replace('reads = "consistent"', ""))
    consistent.run("apply", "-e", "lab", "--yes")
    assert on(consistent, "a", f"systemctl is-active {POSITIONS} || true").strip() == "inactive"
    until(lambda: is_read_by_replica(consistent), "no replica answers reads", 90)
