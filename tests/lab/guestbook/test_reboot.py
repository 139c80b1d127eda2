"""What a server does by itself after a reboot."""

from __future__ import annotations

import pytest

from colonnade import lab
from colonnade.apply.drain.execute import drain_servers
from colonnade.apply.drain.plan import drains_of
from colonnade.cli.common.session import open_session
from colonnade.cli.lab import spec_of
from colonnade.components.haproxy import DRAINED
from colonnade.model.site import Role
from colonnade.onhost.steps.candidates import LEASES
from tests.lab.bench import bench, done
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]


def test_the_drains_of_a_killed_deploy_end(guestbook: LabSite) -> None:
    """The operator's computer dies, then a load balancer loses its power, and with it the timer of its drains."""
    session = open_session(guestbook.spec, "lab")
    (balancer, *_), (web, *_) = (session.site.with_role(role) for role in (Role.LB, Role.WEB))
    drains = drains_of(session.known_design().layout, web)
    (drain,) = (drain for drain in drains if drain.run_on == balancer.name)

    async def drained() -> None:
        async with bench(guestbook) as own:
            await drain_servers(own.breaker.fleet, (drain,), 600)
            await own.until(balancer.name, f"{drain.is_drained}; echo $?", "0")
            # The worst case: the drain has reached the disk, and nothing else that was not flushed.
            await own.run(balancer.name, f"sync {DRAINED}")

    async def undrained() -> None:
        async with bench(guestbook) as own:
            await own.until(balancer.name, f"{drain.is_drained}; echo $?", "1", 60)
            await own.until(balancer.name, f"ls {LEASES}", "")

    done(drained())
    lab.stop(spec_of(session), balancer.name)
    lab.start(spec_of(session), balancer.name)
    done(undrained())
    guestbook.await_verdict()
