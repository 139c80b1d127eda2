"""`try --on` with a machine that has nothing but sshd and Python. The tests run in this order."""

from __future__ import annotations

import json
import shutil
import socket

import pytest

from colonnade.errors import Exit
from tests.lab.connections import complete
from tests.lab.machines import on
from tests.lab.sites import LabSite, renamed
from tests.lab.trial.projects import SITE, Project

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
MARK = "/var/lib/colonnade-try"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    site = LabSite(tmp_path_factory.mktemp("server") / "colonnade.toml")
    one_server = SITE.replace(', b = "203.0.113.3", c = "203.0.113.4"', "").replace('"trial"', '"spare"')
    site.spec.write_text(f'{one_server}command = "true"\n')
    renamed(site.spec)
    site.lab("down")
    try:
        site.lab("up", "--bare")
        yield site
    finally:
        complete(site.connections.close())
        site.lab("down")


@pytest.fixture(scope="module")
def project(server, tmp_path_factory):
    project = Project.create(tmp_path_factory.mktemp("on-host") / "shop")
    ssh = f'[ssh]\nkey = "{server.state}/id_ed25519"\nknown_hosts = "{server.state}/known_hosts"\n'
    project.write("cookie", f'wsgi = "app:app"\nstatic = "static"\nmigrate = "python migrate.py"\n{ssh}')
    return project


def try_on(server, project, *options):
    return project.run("try", "--on", f"root@{server.address_of('a')}", *options)


def test_an_empty_server_is_not_changed_without_a_confirmation(server, project):
    assert try_on(server, project).returncode == Exit.NEEDS_CONFIRMATION
    on(server, "a", f"test ! -e {MARK} -a ! -e /etc/colonnade")


def test_without_a_terminal_it_ends_by_itself_with_its_facts(server, project):
    done = try_on(server, project, "--yes", "-o", "json")
    report = json.loads(done.stdout)
    assert done.returncode == Exit.FAILED
    assert [(fact["kind"], fact["subject"], fact["current"]) for fact in report["facts"]] == [("cookie", "cart", True)]
    assert report["not_seen"][:2] == ["a login", "an upload"]


def test_nobody_reaches_the_app_but_through_ssh_and_the_app_reaches_nobody(server, project):
    with pytest.raises(TimeoutError):
        socket.create_connection((server.address_of("a"), 443), timeout=2)
    # The lab's package source, which a site's firewall lets an app reach.
    request = f"curl -sS -m 10 -o /dev/null http://{server.network.prefix}.5/"
    on(server, "a", request)
    assert "Failed to connect" in try_on(server, project, "--run", request).stderr


def test_another_folder_is_refused(server, project, tmp_path):
    shutil.copytree(project.folder, tmp_path / "shop", ignore=shutil.ignore_patterns(".colonnade"))
    assert "has the trial of another folder" in try_on(server, Project(tmp_path / "shop"), "--yes").stderr


def test_a_server_with_a_site_is_refused(server, project):
    # Without the mark, it has what an apply leaves.
    on(server, "a", f"rm {MARK}")
    done = try_on(server, project, "--yes")
    assert done.returncode == Exit.FAILED
    assert "this server has a site; nothing was changed" in done.stderr
    on(server, "a", f"test ! -e {MARK}")
