"""Three servers with nothing but sshd and Python become a site. The tests are the steps of one story, in order."""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess

import pytest

from colonnade.cli.common.session import open_session
from colonnade.cli.lab import spec_of
from colonnade.errors import Exit
from colonnade.lab import network, nspawn, package_source
from colonnade.lab.spec import Machine
from tests.lab.connections import complete
from tests.lab.machines import on
from tests.lab.sites import copied
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
SERVERS = ("a", "b", "c")
# The last only holds up a shutdown during an upgrade.
OF_DEBIAN = ("user@", "systemd-", "unattended-upgrades.")
# A socket starts one for each request.
ON_REQUEST = "colonnade-reconnect@"
SERVICES = "systemctl list-units --type=service --state=running,failed --plain --no-legend | cut -d' ' -f1"


@pytest.fixture(scope="module")
def bare(tmp_path_factory):
    site = copied("trio", tmp_path_factory.mktemp("bare"))
    site.lab("down")
    try:
        site.lab("up", "--bare")
        yield site
    finally:
        complete(site.connections.close())
        site.lab("down")


@pytest.fixture(scope="module")
def first_apply(bare):
    return bare.run("apply", "-e", "lab", "--yes", timeout=1200)


@pytest.fixture(scope="module")
def site(bare, first_apply):
    bare.run("deploy", "-e", "lab")
    bare.await_verdict()
    return bare


def source_of(site):
    spec = spec_of(open_session(site.spec, "lab"))
    return Machine(spec.site, package_source.NAME, spec.package_source)


def test_a_bare_machine_has_no_daemon_and_no_preparation_for_one(bare):
    packages = on(bare, "a", "dpkg-query -W -f '${Package} '").split()
    assert {"openssh-server", "python3"} <= set(packages)
    assert not {"haproxy", "nftables", "curl", "sudo"} & set(packages)
    on(bare, "a", "systemctl is-active systemd-timesyncd && systemctl is-active systemd-resolved")
    assert "/user.slice/" in on(bare, "a", "cat /proc/self/cgroup")
    on(bare, "a", "test ! -e /etc/postgresql-common && test ! -e /etc/systemd/system-preset")


def test_an_active_ufw_stops_the_first_apply_before_any_change(bare):
    on(
        bare,
        "b",
        "apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install ufw",
    )
    on(bare, "b", "ufw logging off && ufw allow 22/tcp && ufw --force enable && systemctl start ufw")
    try:
        refused = bare.run("apply", "-e", "lab", check=False, stdin="")
    finally:
        on(bare, "b", "ufw disable")
    assert "b: the other servers reach none of its ports, and ufw.service is active" in refused.stderr
    assert "ufw disable" in refused.stderr
    asked = bare.run("apply", "-e", "lab", check=False, stdin="")
    assert asked.returncode == Exit.NEEDS_CONFIRMATION and "warning" not in asked.stderr, asked.stderr


def test_the_first_apply_shows_apts_progress_for_each_server(first_apply):
    for server in SERVERS:
        progress = rf" {server}: apt: installing packages.* {server}: prepare install "
        assert re.search(progress, first_apply.stderr, re.DOTALL), first_apply.stderr


def test_the_site_serves_and_a_second_apply_changes_nothing(site):
    page = subprocess.run(["curl", "-fsS", "--cacert", site.ca, site.addresses[0]], capture_output=True, text=True)
    assert "guestbook" in page.stdout.lower(), page.stderr
    assert "nothing to do" in site.run("apply", "-e", "lab", "--yes").stdout


def test_nothing_of_the_cloud_image_is_left_outdated_and_logins_weigh_little(site):
    assert on(site, "a", "systemctl show --value -p MainPID systemd-timesyncd").strip() == "0"
    assert on(site, "a", "systemctl show --value -p CPUWeight user.slice").strip() == "10"
    assert "has replaced" not in site.run("doctor", "-e", "lab", check=False).stdout


def test_node_exporter_can_ask_systemd_before_the_first_reboot(site):
    on(site, "a", "busctl call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.DBus.Peer Ping")


def test_a_reboot_starts_what_apply_started_and_nothing_else(site):
    """Packages enable their own units, and the first boot after their installation starts them."""
    before = set(on(site, "c", SERVICES).split())
    site.lab("stop", "c")
    site.lab("start", "c")
    site.await_verdict()
    on(site, "c", "systemctl is-system-running --wait || { systemctl --failed; false; }")
    daemons = on(site, "c", f"{SERVICES} | xargs systemctl show -p Id -p Type").split("\n\n")
    after = {re.search(r"Id=(.*)", daemon)[1] for daemon in daemons if "Type=oneshot" not in daemon}
    assert {unit for unit in after - before if not unit.startswith((*OF_DEBIAN, ON_REQUEST))} == set()
    assert "nothing to do" in site.run("plan", "-e", "lab").stdout


def test_a_later_apply_installs_through_the_firewall_after_the_source_was_lost(site):
    nspawn.halt(source_of(site))
    site.lab("start", "c")
    on(site, "c", "nft list table inet colonnade && dpkg --purge socat && apt-get clean && rm -r /var/lib/apt/lists/*")
    on(site, "c", "echo 'deb file:/no-such-vendor ./' >/etc/apt/sources.list.d/broken.list && ! apt-get -qq update")
    assert "c: prepare install socat" in site.run("apply", "-e", "lab", "--yes").stderr
    on(site, "c", "socat -V")


def test_the_demo_of_a_new_clone_names_the_lab_and_a_command_that_removes_it(bare, tmp_path):
    source, clone = source_of(bare), copied("trio", tmp_path)
    assert nspawn.is_running(source)
    shutil.rmtree(bare.spec.parent / ".colonnade")
    demo = subprocess.run([ROOT / "scripts/demo", clone.spec], capture_output=True, text=True)
    assert demo.returncode == 1
    assert f"{source.site}: a lab with this name is left from an earlier clone" in demo.stderr
    assert str(bare.spec.parent) in demo.stderr
    subprocess.run(shlex.split(demo.stderr.rpartition("start over: ")[2]), cwd=ROOT, check=True)
    assert not source.folder.parent.exists()
    assert not nspawn.is_running(source)
    assert not network.exists(source.link)
