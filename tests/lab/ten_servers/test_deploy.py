"""Releases come and go while visitors read and write, and no request fails."""

from __future__ import annotations

import pytest

from colonnade.components.base.api import drain_script, undrain_script
from colonnade.components.nginx.access_log import ACCESS_LOG
from colonnade.model.drain import Drain
from colonnade.model.site import Role
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.releases import CRASH, require_rolled_back, rewritten
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
UNANSWERED = f"""grep '"status":444' {ACCESS_LOG.path} || true"""


def test_a_release_that_crashes_goes_back_and_nobody_notices(guestbook: LabSite) -> None:
    require_rolled_back(guestbook, "main.py", CRASH, "no such table: visitors")


def test_a_unit_starts_when_the_last_unit_of_its_journal_has_just_ended(guestbook):
    """So does `migrate` after `collect`, on a server where the app has no worker yet."""
    server = guestbook.session.site.with_role(Role.APP)[0].name
    run_unit = "systemd-run --quiet --wait --collect --property=LogNamespace=unused true"
    on(guestbook, server, f"for _ in $(seq 10); do {run_unit} || exit 1; done")


@pytest.mark.parametrize("lease", [60, None])
def test_a_drain_holds_when_the_lease_of_the_drain_before_is_just_ending(guestbook, lease):
    server = guestbook.session.site.servers[0].name
    # A child with much memory is slow to die, and so outlives the stop of its service.
    child = "import time; memory = b'x' * 200_000_000; open('/run/undraining', 'w'); time.sleep(2)"
    slow_undrain = f'python3 -c "{child}"; rm /run/drained'
    drain = Drain("app", "none", server, "touch /run/drained", slow_undrain, "true", "test -e /run/drained")
    on(guestbook, server, f"rm -f /run/undraining; {drain_script(drain, 1)}")
    ending = "timeout 20 sh -c 'until test -e /run/undraining; do sleep .1; done'"
    on(guestbook, server, f"{ending} || exit 1\n{drain_script(drain, lease)}")
    on(guestbook, server, f"sleep 3; {drain.is_drained} && {undrain_script(drain)}")


def test_a_web_server_that_has_missed_a_release_serves_none_of_its_static_files(guestbook):
    def answers():
        return {asked(guestbook, guestbook.session.site.domain, "/static/style.css")[2] for _ in range(12)}

    def reasons():
        return str(guestbook.status()["reasons"])

    with rewritten(guestbook.spec.parent / "static/style.css", "p {}"):
        guestbook.lab("stop", "web2")
        try:
            guestbook.run("deploy", "-e", "lab", "--reachable")
        finally:
            guestbook.lab("start", "web2")
        until(lambda: "has missed release" in reasons(), "status does not say what web2 has missed", 90)
        until(lambda: answers() == {"p {}"} and on(guestbook, "web2", UNANSWERED), "web2 gets no request", 60)
        assert answers() == {"p {}"}
        guestbook.run("apply", "-e", "lab", "--yes")
        guestbook.await_verdict()
