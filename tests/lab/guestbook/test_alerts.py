"""Each alert is made to fire by the fault it is for, as the monitor sees it, and is over once the fault is undone.

The other alerts are tested with promtool, in tests/rules.
"""

from __future__ import annotations

import asyncio
import shlex
import subprocess
from collections.abc import Awaitable, Callable, Iterable
from contextlib import AsyncExitStack
from dataclasses import dataclass

import pytest

from colonnade.drill.fault.inject import injected_fault
from colonnade.model.fault import Fault
from colonnade.model.site import Role
from tests.lab.bench import Bench, bench, done, in_force
from tests.lab.firing import fired, impatient, over
from tests.lab.releases import applied, deploy, edited
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
MONITOR = "mon1"
SQL = "runuser -u postgres -- psql -AtXqc"
# A rule's own time to wait, a scrape and an evaluation on either side of it.
AROUND = 100.0


@dataclass(frozen=True)
class Round:
    """Faults that leave each other alone, and what they must set off within `within` seconds."""

    alerts: str
    """Their names."""
    faults: Callable[[Bench], Awaitable[Iterable[Fault]]]
    within: float
    later: str = ""
    """The names of alerts that have `later_within` seconds instead."""
    later_within: float = 0
    visits: int = 0
    """How many pages are asked for meanwhile."""
    over: float = 180.0
    """Seconds after the undoing; 0 where more than that is needed."""


def by_hand(server: str, inject: str, undo: str) -> Fault:
    return Fault("base", "by-hand", server, inject, inject, undo)


async def parts(bench: Bench) -> list[Fault]:
    """One of each tier; what is lost is not missed."""
    primaries = await primary_of(bench), await cache_primary_of(bench)
    replica = next(server.name for server in bench.session.site.with_role(Role.DB) if server.name not in primaries)
    return [
        bench.fault("nginx", "stop", "web1"),
        bench.fault("exporters", "stop-nginx", "web2"),
        bench.fault("base", "fill-disk", "lb2"),
        bench.fault("app", "stop", "app1"),
        bench.fault("keepalived", "stop", "lb1"),
        bench.fault("base", "cut-databases", replica),
    ]


async def silent_replicas(bench: Bench) -> list[Fault]:
    """Nobody confirms a commit."""
    primary = await primary_of(bench)
    others = [server.name for server in bench.session.site.with_role(Role.DB) if server.name != primary]
    return [bench.fault("patroni", "stop", name) for name in others]


async def primary_of(bench: Bench, asked: str = f"{SQL} 'SELECT pg_is_in_recovery()'", answer: str = "f") -> str:
    for server in bench.session.site.with_role(Role.DB):
        if await bench.run(server.name, asked) == answer:
            return server.name
    raise AssertionError("no primary")


async def cache_primary_of(bench: Bench) -> str:
    return await primary_of(bench, "/etc/colonnade/valkey/ask web INFO replication | grep -c role:master", "1")


async def idle(bench: Bench) -> list[Fault]:
    """A replica that gets 40 MB of log and does not replay it; connections that do nothing."""
    replica, primary = await bench.standby(), await primary_of(bench)
    # Not by pg_wal_replay_pause: Patroni lets it go on.
    replay = "pkill -{} -f 'startup recoverin[g]'"
    log = "CREATE TABLE alerts AS SELECT repeat(md5(n::text), 30) FROM generate_series(1, 40000) n"
    clients = int(await bench.run(primary, f"{SQL} 'SHOW max_connections'")) * 4 // 5 + 1
    asleep = (
        "printf '%s\\n' '\\sleep 1800 s' > /run/asleep; "
        f"systemd-run -q --collect --unit asleep --uid postgres pgbench -n -f /run/asleep -c {clients} postgres"
    )
    return [
        by_hand(replica, replay.format("STOP"), f"{replay.format('CONT')} || true"),
        by_hand(primary, f'{SQL} "{log}"', f'{SQL} "DROP TABLE IF EXISTS alerts"'),
        by_hand(primary, asleep, "systemctl stop asleep || true"),
    ]


async def waiting(bench: Bench) -> list[Fault]:
    """Beside the faults of `idle`, queries wait, and visitors with them."""
    paused = [bench.fault("pgbouncer", "pause", app.name) for app in bench.session.site.with_role(Role.APP)]
    return [*await idle(bench), *paused]


async def tiers(bench: Bench) -> list[Fault]:
    """Nobody answers visitors; etcd has no majority."""
    primary = await primary_of(bench)
    others = [server.name for server in bench.session.site.with_role(Role.ETCD) if server.name != primary]
    return [
        *(bench.fault("nginx", "stop", web.name) for web in bench.session.site.with_role(Role.WEB)),
        *(bench.fault("etcd", "stop", name) for name in others),
    ]


async def leaderless(bench: Bench) -> list[Fault]:
    """No address, no database, no cache."""
    site = bench.session.site
    return [
        *(bench.fault("keepalived", "stop", server.name) for server in site.with_role(Role.LB)),
        *(bench.fault("patroni", "stop", server.name) for server in site.with_role(Role.DB)),
        *(bench.fault("valkey", "stop", server.name) for server in site.with_role(Role.CACHE)),
    ]


async def split(bench: Bench) -> list[Fault]:
    """A primary that hands over, balancers that do not hear each other, a cache's primary that no other one sees."""
    handed_over = bench.fault("patroni", "switchover", await primary_of(bench))
    rule = 'nft add table ip alerts; nft add chain ip alerts in "{ type filter hook input priority -50; }"; '
    rule += "nft add rule ip alerts in ip protocol vrrp drop"
    deaf = [
        by_hand(server.name, rule, "nft delete table ip alerts 2>/dev/null || true")
        for server in bench.session.site.with_role(Role.LB)
    ]
    return [handed_over, *deaf, bench.fault("base", "cut-databases", await cache_primary_of(bench))]


PARTS = "WebServerOut UnitDown TargetDown TierAtMinimum DiskFull WorkerOut AddressMoved ReplicaNotStreaming"
WAITING = "QueriesWait LatencyBudgetBurns:1h"
TIERS = "TierDown ErrorBudgetBurns:1h EtcdNoLeader FailsafeMode"
SPLIT = "AddressHeldTwice TwoCachePrimaries PrimaryChanged CachePrimaryChanged"
ROUNDS = {
    "replicas": Round("NoSynchronousStandby", silent_replicas, 60),
    "waiting": Round("ReplicationLag DatabaseConnectionsFull", waiting, 120, WAITING, 240, visits=45),
    "tiers": Round(TIERS, tiers, 120, visits=25),
    "split": Round(SPLIT, split, 90),
    "leaderless": Round("AddressUnheld NoPrimary NoCachePrimary", leaderless, 60),
}


def test_a_lost_part_is_an_alert_and_so_is_a_message_that_nobody_takes(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    # A port where nobody listens.
    with applied(guestbook, f'[alerts]\nwebhook = "http://{guestbook.network.gateway}:9/alerts"'):
        with impatient(guestbook, MONITOR):
            done(played(guestbook, Round(f"{PARTS} CacheReplicaAlone", parts, 120, "AlertsNotSent", 300)))
        guestbook.await_verdict(within=240)
    with impatient(guestbook, MONITOR):
        done(ended(guestbook, {"AlertsNotSent"}, 180))


@pytest.mark.parametrize("name", ROUNDS)
def test_alerts_fire_by_the_fault_they_are_for_and_end_with_it(guestbook: LabSite, name: str) -> None:
    guestbook.await_verdict()
    with impatient(guestbook, MONITOR):
        done(played(guestbook, ROUNDS[name]))
    guestbook.await_verdict(within=240)


async def played(site: LabSite, played: Round) -> None:
    async with bench(site) as own:
        wanted, later = set(played.alerts.split()), set(played.later.split())
        hold = max(played.within, played.later_within) + AROUND
        async with AsyncExitStack() as stack:
            for fault in await played.faults(own):
                in_force(await stack.enter_async_context(injected_fault(own.breaker, fault, hold)))
            if played.visits:
                visited(site, played.visits)
            await asyncio.gather(fired(own, MONITOR, wanted, played.within + AROUND), fired(own, MONITOR, later, hold))
    if played.over:
        # Messages fail for as long as the spec has their receiver.
        await ended(site, (wanted | later) - {"AlertsNotSent"}, played.over)


async def ended(site: LabSite, alerts: set[str], within: float) -> None:
    async with bench(site) as own:
        await over(own, MONITOR, alerts, within)


def test_what_is_left_half_done_is_an_alert(guestbook: LabSite) -> None:
    """A server that missed a deploy, a paused failover, a parameter that waits for a restart."""
    guestbook.await_verdict()
    guestbook.lab("stop", "app2")
    with edited(guestbook, "api.py", "# another\n"):
        guestbook.run("deploy", "-e", "lab", "--reachable")
    guestbook.lab("start", "app2")
    assert any("two releases at once" in each for each in guestbook.await_verdict("degraded")["reasons"])
    with impatient(guestbook, MONITOR):
        done(played(guestbook, Round("ReleaseMismatch FailoverPaused RestartPending", half_done, 120, over=0)))
        deploy(guestbook)
        done(ended(guestbook, {"ReleaseMismatch", "FailoverPaused", "RestartPending"}, 180))
    guestbook.await_verdict()


async def half_done(bench: Bench) -> list[Fault]:
    primary = await primary_of(bench)
    ctl = "patronictl -c /etc/patroni/config.yml"
    wish = f"{ctl} edit-config --force --quiet -s postgresql.parameters.max_worker_processes=11"
    restored = "for n in 1 2 3; do /etc/colonnade/patroni/apply-dynamic && exit; sleep 1; done"
    return [by_hand(primary, wish, restored), by_hand(primary, f"{ctl} pause --wait", f"{ctl} resume --wait || true")]


def visited(site: LabSite, times: int) -> subprocess.Popen[bytes]:
    """A page asked for every two seconds, by visitors patient enough to be answered by PgBouncer's limit of 60 s: were
    they all to come at once they would all be answered at once, and nobody wait for a moment."""
    domain, address = "guestbook.example.com", site.addresses[0].removeprefix("https://").strip("/")
    words = ["curl", "-s", "-m", "90", "-o", "/dev/null", "--cacert", str(site.ca)]
    one = shlex.join([*words, "--resolve", f"{domain}:443:{address}", f"https://{domain}/"])
    return subprocess.Popen(["/bin/sh", "-c", f"for n in $(seq {times}); do {one} & sleep 2; done; wait"])
