"""What an upgrade is followed by."""

from __future__ import annotations

import pytest

from colonnade.model.probe import Reading, Status
from colonnade.operations.patch.health import worse_readings
from colonnade.operations.patch.restarts import (
    outdated_apps,
    packages_of_units,
    restart_changes,
    units_to_restart,
    upgrade_changes,
)
from colonnade.operations.patch.server_updates import ServerUpdates, Update
from tests.sites import designed

OK, DEGRADED, DOWN, UNKNOWN = Status


@pytest.mark.parametrize(
    ("package", "reboot"),
    [
        ("linux-image-6.12.57+deb13-amd64", True),
        ("libc6", True),
        ("systemd", True),
        ("libc6-dev", False),
        ("haproxy", False),
    ],
)
def test_what_runs_from_the_first_moment_needs_a_reboot(package: str, reboot: bool) -> None:
    assert bool(ServerUpdates((Update(package, "1", "2"),)).reboot_reason) is reboot


def test_what_would_end_sessions_or_the_network_waits_for_a_reboot() -> None:
    outdated = [
        "dbus.service",
        "nginx.service",
        "systemd-networkd.service",
        "systemd-resolved.service",
        "user@0.service",
    ]
    assert units_to_restart(outdated) == ("nginx.service", "systemd-resolved.service")


def test_units_restart_in_the_order_in_which_they_start() -> None:
    design = designed("guestbook").servers["lb1"]
    changes = restart_changes(
        designed("guestbook").layout.site,
        design,
        ["colonnade-web@1b.service", "cron.service", "keepalived.service", "haproxy.service"],
    )
    assert [change.target for change in changes] == ["haproxy.service", "keepalived.service", "cron.service"]
    assert changes[0].step["ready"]


def test_an_app_whose_worker_or_process_runs_old_files_gets_a_generation() -> None:
    site = designed("pair").layout.site
    assert [app.name for app in outdated_apps(site, ["colonnade-notes-count@1c.service", "nginx.service"])] == ["notes"]
    assert [app.name for app in outdated_apps(site, ["colonnade-web@2b.service"])] == ["web"]


def test_a_program_in_python_is_known_by_its_package() -> None:
    packages = packages_of_units(designed("guestbook").servers["db1"])
    assert "patroni" in packages["patroni.service"]
    assert packages["etcd.service"] == ("etcd",)
    assert "ssh.service" not in packages


def test_new_versions_are_asked_about_the_files_that_they_have() -> None:
    upgrade, check = upgrade_changes(designed("guestbook").servers["lb1"], 3, "libc6")
    assert upgrade.step == {"op": "upgrade", "reboot": True}
    assert ("/etc/haproxy/haproxy.cfg", "haproxy -c -f {path}") in check.step["checks"]


def test_a_server_may_be_degraded_as_it_was_and_never_down() -> None:
    def worse(before: Status, after: Status) -> bool:
        return bool(worse_readings([Reading("haproxy", "x", before)], [Reading("haproxy", "x", after)]))

    assert not worse(OK, OK)
    assert worse(OK, DEGRADED)
    # A balancer that is drained with its own web server sees one server less.
    assert not worse(DEGRADED, DEGRADED)
    assert not worse(DOWN, DEGRADED)
    assert worse(DOWN, DOWN)
    assert worse(OK, UNKNOWN)
