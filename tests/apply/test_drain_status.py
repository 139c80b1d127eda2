"""What is drained, and when one more may not be."""

from __future__ import annotations

import subprocess
from dataclasses import replace

import pytest

from colonnade.apply.drain.plan import drains_of
from colonnade.apply.drain.preconditions import require_tier_survives
from colonnade.apply.drain.status import status_script
from colonnade.errors import UserError
from colonnade.model.probe import Status
from tests.readings import all_well, lost
from tests.sites import designed, example


def test_a_server_that_is_out_at_one_place_is_told() -> None:
    layout = designed("guestbook").layout
    drain, other = drains_of(layout, layout.site.by_name["app2"])
    script = status_script([(("app", "app2"), [replace(drain, is_drained="false"), replace(other, is_drained="true")])])
    assert said(script) == "app app2"
    assert said(status_script([(("app", "app2"), [replace(drain, is_drained="false")])])) == ""


def said(script: str) -> str:
    # Where there is no systemd no timer runs.
    done = subprocess.run(["/bin/sh", "-c", f"systemctl() {{ false; }}\n{script}"], capture_output=True, text=True)
    return done.stdout.strip()


def test_the_last_one_in_rotation_stays() -> None:
    site = example("guestbook")
    app2 = site.by_name["app2"]
    require_tier_survives(site, all_well(site), frozenset(), app2, {"app"})
    with pytest.raises(UserError, match="nothing would be left of the app servers"):
        require_tier_survives(site, all_well(site), frozenset({("app", "app1")}), app2, {"app"})
    with pytest.raises(UserError, match="nothing would be left of the app servers"):
        require_tier_survives(site, lost(all_well(site), "app1"), frozenset(), app2, {"app"})


def test_a_server_with_slow_checks_is_not_called_down() -> None:
    site = example("guestbook")
    late = tuple(replace(reading, status=Status.UNKNOWN, is_late=True) for reading in all_well(site)["app1"])
    with pytest.raises(UserError, match=r"unknown whether other app servers take work: .* on app1"):
        require_tier_survives(site, {**all_well(site), "app1": late}, frozenset(), site.by_name["app2"], {"app"})


def test_one_database_of_three_may_be_drained_at_a_time() -> None:
    site = example("guestbook")
    require_tier_survives(site, all_well(site), frozenset(), site.by_name["db1"], {"patroni"})
    with pytest.raises(UserError, match="nothing would be left of the database servers"):
        require_tier_survives(site, all_well(site), frozenset({("patroni", "db2")}), site.by_name["db1"], {"patroni"})
