"""Releases come and go while visitors read and write: none of them notices, whatever the release is worth."""

from __future__ import annotations

import asyncio
import subprocess
import time
from collections.abc import Iterator

import pytest

from colonnade.apply.drain.execute import drain_servers, undrain_servers
from colonnade.apply.drain.plan import drains_of
from colonnade.drill.fault.inject import injected_fault
from tests.lab.bench import bench, done, in_force
from tests.lab.releases import (
    HANG,
    MIGRATION,
    SICK,
    configured,
    deploy,
    edited,
    killed_at,
    live,
    releases,
    require_rolled_back,
)
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# The endpoints see it as well, and may have taken the worker out before it is asked again.
UNHEALTHY = (
    "answers 500 on /healthz, after it had answered",
    "is not in rotation yet, after it had answered",
)
SOCKET = "/run/colonnade-endpoints/admin.sock"
OUT = f"echo show servers state app-web | socat stdio {SOCKET} | grep -c ' app1-[12]b* [^ ]* . 8 '"


@pytest.fixture(autouse=True, scope="module")
def original(guestbook: LabSite) -> Iterator[None]:
    """The tests that follow want the site as it was."""
    guestbook.await_verdict()
    before = live(guestbook)
    yield
    guestbook.run("apply", "-e", "lab", "--yes")
    deploy(guestbook)
    assert live(guestbook) == before
    guestbook.await_verdict()


def test_a_release_that_turns_unhealthy_goes_back_and_nobody_notices(guestbook: LabSite) -> None:
    require_rolled_back(guestbook, "api.py", SICK, *UNHEALTHY)


def test_a_release_whose_migration_fails_gets_no_request(guestbook: LabSite) -> None:
    require_rolled_back(guestbook, "migrate.py", MIGRATION, "column visitors.age is gone")


def test_a_release_that_hangs_goes_back_without_a_wait_for_its_requests(guestbook: LabSite) -> None:
    """It never began any. A wait for them would take all of `drain`."""
    began = time.monotonic()
    with configured(guestbook, "start = 20", "drain = 300"):
        require_rolled_back(guestbook, "main.py", HANG, "for 20 s")
    assert time.monotonic() - began < 280


def test_a_full_disk_is_told_before_anything_is_touched(guestbook: LabSite) -> None:
    before = live(guestbook)

    async def work() -> subprocess.CompletedProcess[str]:
        async with (
            bench(guestbook) as own,
            injected_fault(own.breaker, own.fault("base", "fill-disk", "app2"), 60) as fault_run,
        ):
            in_force(fault_run)
            return await asyncio.to_thread(deploy, guestbook, check=False)

    with traffic(guestbook) as running, edited(guestbook, "api.py", "# too much\n"):
        failed = done(work())
    assert failed.returncode == 1
    assert "error: app2: the disk is too full" in failed.stderr
    assert running.seen.failures == []
    assert live(guestbook) == before


def test_a_killed_deploy_is_finished_by_the_next(guestbook: LabSite) -> None:
    with traffic(guestbook) as running:
        with edited(guestbook, "api.py", "# killed\n"):
            killed_at(guestbook, "app1 runs")
            assert releases(guestbook)["unfinished"]
            assert "left a deploy of" in deploy(guestbook).stderr
            after = live(guestbook)
        assert guestbook.run("rollback", "-e", "lab").returncode == 0
    assert running.seen.failures == []
    assert live(guestbook) != after


def test_a_second_deploy_is_told_who_is_at_work(guestbook: LabSite) -> None:
    with edited(guestbook, "api.py", "# two at once\n"):
        command = [COMMAND, "deploy", "-e", "lab"]
        with subprocess.Popen(command, cwd=guestbook.spec.parent, stderr=subprocess.PIPE, text=True) as first:
            assert first.stderr
            assert next((line for line in first.stderr if "sent" in line or "migrated" in line), None)
            second = deploy(guestbook, check=False)
            first.stderr.read()
    assert second.returncode == 5
    assert ", deploy, since " in second.stderr
    assert first.returncode == 0


def test_what_is_drained_stays_out_through_reloads_and_restarts(guestbook: LabSite) -> None:
    async def work() -> None:
        async with bench(guestbook) as own:
            layout = own.session.known_design().layout
            drains = drains_of(layout, own.servers["app1"])
            await drain_servers(own.breaker.fleet, drains)
            try:
                for verb in ("reload", "restart"):
                    await own.until("web1", OUT, "4")
                    await own.run("web1", f"systemctl {verb} colonnade-endpoints.service")
                    await own.until("web1", OUT, "4")
            finally:
                await undrain_servers(own.breaker.fleet, drains)
            await own.until("web1", OUT, "0")

    done(work())
    with traffic(guestbook) as running:
        running.await_writes(30)
    assert running.seen.failures == []
