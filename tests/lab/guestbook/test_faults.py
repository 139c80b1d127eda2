"""Each kind of fault made on real machines: what it does there, and that it is undone."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from time import monotonic

import pytest

from colonnade.drill.fault import on_server
from colonnade.drill.fault.inject import injected_fault
from colonnade.drill.fault.result import Injected, NotInjected, identity
from colonnade.model.site import Role
from colonnade.remote.connection import connect
from tests.lab.bench import bench, done, in_force, left
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

STATES = "ps -o stat= -p"
POSTMASTER = "head -n 1 /var/lib/postgresql/17/colonnade/postmaster.pid"
POSTGRES = "ps -C postgres -o stat="
QUERY = ". /etc/colonnade/apps/web.env; timeout 2 psql -AtXc 'SELECT 1' \"$DATABASE_URL\" 2>&1"


@pytest.fixture(autouse=True, scope="module")
def nothing_is_left(guestbook: LabSite) -> Iterator[None]:
    yield
    assert done(left(guestbook)) == {}
    assert list((guestbook.spec.parent / ".colonnade/lab").glob("lost-*")) == []


FROZEN = {
    "a daemon": ("nginx", "freeze", f"{STATES} $(cat /run/nginx.pid)"),
    "a daemon's workers": ("haproxy", "freeze", f"{STATES} $(pgrep -d, -P $(systemctl show -P MainPID haproxy))"),
    "PostgreSQL": ("patroni", "freeze", POSTGRES),
    "Patroni": ("patroni", "freeze-patroni", f"{STATES} $(systemctl show -P MainPID patroni)"),
}


@pytest.mark.parametrize("what", FROZEN)
def test_what_is_frozen_stands_still_until_it_is_undone(guestbook: LabSite, what: str) -> None:
    component, name, states = FROZEN[what]

    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault(component, name, await own.standby() if component == "patroni" else "")
            async with injected_fault(own.breaker, fault, 10):
                assert {each[0] for each in (await own.run(fault.server, states)).split()} == {"T"}
                others = {"Patroni": POSTGRES, "PostgreSQL": FROZEN["Patroni"][2]}.get(what)
                assert not others or "T" not in await own.run(fault.server, others)
            assert "T" not in await own.run(fault.server, states)

    done(work())


WORKER = "pgrep -P $(systemctl show -P MainPID haproxy)"
KILLED = {
    "nginx": ("nginx", "kill", "systemctl show -P MainPID nginx"),
    "HAProxy's worker": ("haproxy", "kill", WORKER),
    "PostgreSQL": ("patroni", "kill", POSTMASTER),
    "all of PostgreSQL": ("patroni", "kill-all", POSTMASTER),
    "Patroni": ("patroni", "kill-patroni", "systemctl show -P MainPID patroni"),
}


@pytest.mark.parametrize("what", KILLED)
def test_what_is_killed_comes_back_as_another_process(guestbook: LabSite, what: str) -> None:
    component, name, pid = KILLED[what]

    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault(component, name, await own.standby() if component == "patroni" else "")
            before, postmaster = await own.run(fault.server, pid), await own.run(fault.server, f"{POSTMASTER} 2>&1")
            async with injected_fault(own.breaker, fault, 10) as fault_run:
                assert isinstance(fault_run.injected, Injected), fault_run.injected
            other = f'p=$({pid}); [ -n "$p" ] && [ "$p" != 0 ] && [ "$p" != \'{before}\' ] && kill -0 $p && echo yes'
            await own.until(fault.server, other, "yes")
            if what == "Patroni":
                assert await own.run(fault.server, POSTMASTER) == postmaster

    done(work())


@pytest.mark.parametrize("component", ["app", "etcd", "pgbouncer"])
def test_what_is_stopped_is_started_again(guestbook: LabSite, component: str) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault(component, "stop")
            # Of an app, the shell on the server finds the instance that serves.
            ask = f"systemctl is-active {fault.inject.partition('--no-block ')[2]}"
            async with injected_fault(own.breaker, fault, 10):
                await own.until(fault.server, ask, "inactive")
                refused = await own.breaker.inject(own.fault(component, "kill", fault.server), 10)
                assert isinstance(refused, NotInjected)
                assert "does not run" in refused.reason
            await own.until(fault.server, ask, "active")

    done(work())


def test_a_forgotten_pause_ends_by_itself(guestbook: LabSite) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault("pgbouncer", "pause")
            assert await own.run(fault.server, QUERY) == "1"
            injected = await on_server.inject(own.breaker.fleet, fault, 5)
            assert isinstance(injected, Injected)
            assert await own.run(fault.server, QUERY) == ""
            await own.until(fault.server, QUERY, "1")
            undone = await own.breaker.revert(injected)
            assert undone.itself
            assert undone.at > injected.until - 0.5

    done(work())


@pytest.mark.parametrize("name", ["cut-peers", "cut-in", "cut-out"])
def test_a_server_is_cut_from_its_peers_and_not_from_the_operator(guestbook: LabSite, name: str) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault("base", name, await own.standby())
            peer = next(server for server in own.session.site.with_role(Role.DB) if server.name != fault.server)
            reach = f"timeout 1 bash -c '</dev/tcp/{peer.address}/5432' 2>/dev/null && echo yes || echo no"
            assert await own.run(fault.server, reach) == "yes"
            async with injected_fault(own.breaker, fault, 10):
                assert await own.run(fault.server, reach) == "no"
                async with connect(own.servers[fault.server], own.session.site.access) as anew:
                    assert (await anew.run("true"))[0] == 0
            assert await own.run(fault.server, reach) == "yes"

    done(work())


def test_a_server_without_any_network_comes_back_by_itself(guestbook: LabSite) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault("base", "cut", await own.standby())
            async with injected_fault(own.breaker, fault, 4) as fault_run:
                assert isinstance(fault_run.injected, Injected)
                await asyncio.sleep(fault_run.injected.at + 0.5 - monotonic())
                with pytest.raises(TimeoutError):
                    await asyncio.wait_for(asyncio.open_connection(own.servers[fault.server].address, 22), 2)
            assert fault_run.reverted and fault_run.reverted.itself and fault_run.reverted.injected_at
            assert fault_run.reverted.at - fault_run.reverted.injected_at > 3.5

    done(work())


def test_a_full_disk_has_room_again_afterwards(guestbook: LabSite) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault("base", "fill-disk", "" if len(own.servers) > 3 else await own.standby())
            write = "runuser -u nobody -- dd if=/dev/zero of=/var/tmp/more bs=1M count=8 2>&1; rm -f /var/tmp/more"
            async with injected_fault(own.breaker, fault, 10) as fault_run:
                in_force(fault_run)
                await asyncio.sleep(0.5)
                assert "No space left on device" in await own.run(fault.server, write)
            assert "8+0 records out" in await own.run(fault.server, write)

    done(work())


def test_on_a_full_disk_the_database_and_etcd_write_on(guestbook: LabSite) -> None:
    """60 MB of tables, and as much WAL: far more than the files have room for that are there already."""
    table = "CREATE TABLE full_disk AS SELECT md5(i::text) FROM generate_series(1, 1000000) AS i"
    query = 'runuser -u postgres -- psql -AtXqc "{}" 2>&1'

    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault("base", "fill-disk", guestbook.primary("patroni"))
            starts = "systemctl show -P NRestarts etcd valkey-server@web"
            before = await own.run(fault.server, starts)
            async with injected_fault(own.breaker, fault, 20) as fault_run:
                in_force(fault_run)
                await asyncio.sleep(0.5)
                assert await own.run(fault.server, "df --output=avail /var/lib/postgresql | tail -n 1") == "0"
                assert await own.run(fault.server, query.format(table)) == ""
            assert await own.run(fault.server, query.format("DROP TABLE full_disk")) == ""
            assert await own.run(fault.server, starts) == before

    done(work())


@pytest.mark.parametrize(("component", "name"), [("patroni", "squeeze-memory"), ("base", "jump-clock")])
def test_what_a_lab_cannot_make_is_said_and_not_made(guestbook: LabSite, component: str, name: str) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            async with injected_fault(own.breaker, own.fault(component, name), 10) as fault_run:
                assert isinstance(fault_run.injected, NotInjected)
                assert fault_run.injected.reason
            assert fault_run.reverted is None

    done(work())


def test_the_moment_is_known_by_the_operators_clock(guestbook: LabSite) -> None:
    """Machines of the lab share this computer's clock: it lies between what the server wrote down and the answer."""

    async def work() -> None:
        async with bench(guestbook) as own:
            fault = own.fault("nginx", "freeze")
            async with injected_fault(own.breaker, fault, 10) as fault_run:
                learned = monotonic()
                assert isinstance(fault_run.injected, Injected)
                written = json.loads(await own.run(fault.server, f"cat /run/colonnade.faults/{identity(fault)}.json"))
            assert written["at"] <= fault_run.injected.at <= learned

    done(work())
