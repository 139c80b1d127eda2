"""Releases come and go while visitors read and write, and no request fails."""

from __future__ import annotations

import pytest

from colonnade.components.base.api import drain_script, undrain_script
from colonnade.model.drain import Drain
from colonnade.model.site import Role
from tests.lab.machines import on
from tests.lab.releases import CRASH, require_rolled_back
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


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
