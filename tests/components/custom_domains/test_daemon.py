"""Daemons with a site's own files, which talk over loopback. The CA, DNS and the app's page are stand-ins."""

import json
import re
import socket
import subprocess
import threading
import time
from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path

import pytest

from colonnade.components.custom_domains import PROGRAM, SETTINGS
from colonnade.components.custom_domains.paths import FOLDER
from colonnade.components.custom_domains.probes import read_lists
from colonnade.model.diagnostic import Answer
from colonnade.onhost.programs.custom_domains import leader, serve_domains
from colonnade.onhost.programs.custom_domains.neighbours import serve_neighbours
from colonnade.onhost.programs.custom_domains.running_haproxy import Haproxy
from colonnade.onhost.programs.public_certificates.account import Account
from colonnade.onhost.programs.public_certificates.certificate import Certificate
from tests.components.test_public_certificates import Authority
from tests.sites import LETSENCRYPT, design_of, example, file_of, install_program, with_options

pytestmark = pytest.mark.slow

ADA, BEN = "ada.example.org", "ben.example.org"
ADDRESSES = {"a": "127.0.0.21", "b": "127.0.0.22", "c": "127.0.0.23"}


@pytest.fixture(scope="module")
def design():
    site = with_options(example("trio"), LETSENCRYPT)
    servers = tuple(replace(server, address=ADDRESSES[server.name]) for server in site.servers)
    return design_of(replace(site, servers=servers, apps=(replace(site.apps[0], custom_domains="/domains"),)))


@dataclass
class World:
    design: object
    folder: Path
    port: int
    names: list = field(default_factory=lambda: [ADA])
    ca: Authority = field(default_factory=Authority)
    orders: list = field(default_factory=list)
    age: timedelta = timedelta(0)
    servers: dict = field(default_factory=dict)

    def start(self, server, seed="seed"):
        folder = self.folder / server
        folder.mkdir(exist_ok=True)
        settings = json.loads(file_of(self.design, server, SETTINGS).replace(FOLDER, str(folder)))
        for key in ("bundle", "site_ca"):
            (folder / key).write_text(file_of(self.design, server, settings[key]))
        moved = {"bundle": f"{folder}/bundle", "site_ca": f"{folder}/site_ca", "haproxy": f"{folder}/none"}
        settings |= {**moved, "port": self.port, "metrics": f"{folder}/metrics"}
        (self.folder / "seed").write_text(seed)
        account = Account(settings)
        account.order = lambda name: self._sign(server, account, name)
        daemon = serve_domains.Daemon(settings, account)
        daemon.haproxy.look = lambda: setattr(daemon.haproxy, "configuration", settings["configuration"])
        self.stop(server)
        self.servers[server] = serve_neighbours(ADDRESSES[server], self.port, moved["bundle"], daemon.answer)
        daemon.run_round()
        return daemon

    def stop(self, server):
        if running := self.servers.pop(server, None):
            running.shutdown()
            running.server_close()

    def _sign(self, server, account, name):
        self.orders.append((server, name))
        key = account.private_key(name, time.time() - self.age.total_seconds())
        return Certificate([self.ca.sign(key.public_key(), self.age)], key)

    def state(self, server, name):
        return json.loads((self.folder / server / "status.json").read_text())["web"]["names"][name]

    def warnings(self, server):
        """Returns the findings of `doctor` with their days, and the metrics that are not 0."""
        problems = read_lists(Answer(time.time(), (self.folder / server / "status.json").read_text()))
        metrics = re.findall(r"(?m)^colonnade.* [1-9]\d*$", (self.folder / server / "metrics").read_text())
        return [(problem.text, round(problem.days)) for problem in problems], metrics

    def served(self, server):
        lines = (self.folder / server / "certificates.list").read_text().splitlines()
        return {name: Path(path).read_text() for path, name in map(str.split, lines)}


@pytest.fixture
def world(design, tmp_path, monkeypatch):
    with socket.create_server((ADDRESSES["a"], 0)) as free:
        world = World(design, tmp_path, free.getsockname()[1])
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(tmp_path))
    monkeypatch.setattr(serve_domains, "TAKEOVER", 1000)
    monkeypatch.setattr(leader, "LIST_EVERY", 0)
    monkeypatch.setattr(leader.Leader, "_read_list", lambda *_: list(world.names))
    monkeypatch.setattr(leader, "resolve", lambda name: set(design.layout.site.addresses))
    yield world
    for server in list(world.servers):
        world.stop(server)


def settle(*daemons):
    for daemon in daemons * 4:
        daemon.run_round()
        for order in daemon.leader.orders.values():
            order.result()


def test_one_load_balancer_orders_and_all_serve_the_same_certificate(world):
    a, b = world.start("a"), world.start("b")
    settle(a)
    assert world.state("a", ADA) == {"state": "pending", "reason": "its certificate has not arrived yet"}
    settle(b, a)
    assert (world.orders, world.served("a")) == ([("a", ADA)], world.served("b"))
    assert world.state("a", ADA)["state"] == world.state("b", ADA)["state"] == "active"
    assert "PRIVATE" not in a.answer([ADA])[ADA]


def test_the_installed_daemon_serves_what_it_has_stored_and_tells_systemd(world):
    settle(a := world.start("a"))
    world.stop("a")
    folder = world.folder / "a"
    for name in ("metrics", "certificates.list"):
        (folder / name).unlink()
    (folder / "settings.json").write_text(json.dumps(a.settings))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{folder.parent.name}{world.port}")
        systemd.settimeout(60)
        variables = {"CREDENTIALS_DIRECTORY": world.folder, "NOTIFY_SOCKET": f"@{folder.parent.name}{world.port}"}
        with subprocess.Popen([install_program(world.design, "a", PROGRAM, folder)], env=variables) as daemon:
            try:
                assert systemd.recv(64) == b"READY=1"
            finally:
                daemon.kill()
    assert (list(world.served("a")), world.warnings("a")) == ([ADA], ([], []))


def test_the_next_one_takes_over_with_the_pauses_and_the_first_one_catches_up(world):
    a, b = world.start("a"), world.start("b")
    settle(a, b)
    world.stop("a")
    world.names.append(BEN)
    b.leads_from = 0
    settle(b)
    assert b.registry.domains[ADA].retry_at == a.registry.domains[ADA].retry_at > 0
    a = world.start("a")
    assert world.served("a") == world.served("b")
    settle(a, b)
    assert world.orders == [("a", ADA), ("b", BEN)]


def test_each_load_balancer_warns_before_names_are_removed_in_bulk(world):
    world.names.append(BEN)
    a, b = world.start("a"), world.start("b")
    settle(a, b)
    assert world.warnings("b") == ([], [])
    world.names.clear()
    settle(a, b)
    assert world.warnings("a") == world.warnings("b")
    assert world.warnings("b") == (
        [("2 custom domains of web will be removed, because its list lacks them", 1)],
        ['colonnade_custom_domains_leaving{app="web"} 2'],
    )


def test_a_certificate_that_is_not_renewed_is_reported(world):
    world.age = timedelta(days=70)
    settle(world.start("a"))
    assert world.warnings("a") == (
        [("certificates of web's custom domains are not renewed: 1 overdue", 20)],
        ['colonnade_custom_domains_unrenewed{app="web"} 1'],
    )


def test_a_load_balancer_with_a_full_disk_does_not_lead(world, monkeypatch):
    monkeypatch.setattr(serve_domains, "LEAST_FREE", 1 << 60)
    settle(a := world.start("a"))
    assert (world.orders, a.report["can_lead"]) == ([], False)


def test_nothing_is_read_or_ordered_before_haproxy_has_the_same_settings(world):
    a = world.start("a")
    a.haproxy = Haproxy(a.haproxy.admin_socket)
    settle(a)
    assert (a.registry.domains, a.report["can_lead"]) == ({}, False)


@pytest.mark.parametrize(("days", "seed", "orders"), [(59, "seed", 1), (61, "seed", 2), (1, "rotated", 2)])
def test_a_certificate_is_renewed_when_it_is_due_or_has_a_former_key(world, days, seed, orders):
    world.age = timedelta(days=days)
    a, b = world.start("a"), world.start("b")
    settle(a, b)
    old, world.age = world.served("b"), timedelta(0)
    a, b = world.start("a", seed), world.start("b", seed)
    assert world.served("b") == old
    a.registry.domains[ADA].retry_at = 0
    settle(a, b)
    assert (len(world.orders), world.served("b") == old) == (orders, orders == 1)
    assert world.served("a") == world.served("b")


def test_only_expired_certificates_that_haproxy_has_not_are_deleted(world):
    a = world.start("a")
    settle(a)
    for in_use, days, files in (((), 89, 1), (a.files_in_use, 91, 1), ((), 91, 0)):
        a.store.delete_expired(in_use, time.time() + days * 86400)
        assert len(list((world.folder / "a").glob("*.pem"))) == len(a.store.newest) == files


def test_a_damaged_certificate_is_copied_anew(world):
    settle(world.start("a"), world.start("b"))
    next((world.folder / "a").glob("*.pem")).write_text("")
    world.start("c")
    world.start("a")
    assert world.served("a") == world.served("b") == world.served("c")


def test_a_failure_is_forgotten_when_the_certificate_has_come_from_another_load_balancer(world):
    a = world.start("a")
    settle(a)
    a.registry.domains[ADA].ca_problem, a.registry.domains[ADA].looked_up_at = "the CA is down", 0
    settle(a)
    assert "reason" not in world.state("a", ADA)


def test_a_name_server_that_hangs_delays_no_other_name(world, monkeypatch):
    released, resolve = threading.Event(), leader.resolve
    monkeypatch.setattr(leader, "resolve", lambda name: resolve(name) if name == ADA else released.wait() and set())
    world.names.insert(0, BEN)
    try:
        settle(world.start("a"))
        assert world.orders == [("a", ADA)]
    finally:
        released.set()


def test_a_refusal_of_the_ca_is_the_reason_in_one_harmless_line(world):
    def refuse(name):
        failure = {"error": "CAA\n\x1b[2J forbids", "failures": 1, "allowed_at": 0}
        Path(a.leader.account.path(name, "error")).write_text(json.dumps(failure))

    a = world.start("a")
    a.leader.account.order = refuse
    settle(a)
    assert world.state("a", ADA) == {"state": "pending", "reason": "the CA has not signed: CAA [2J forbids"}
    assert a.registry.domains[ADA].refusals == 1


@pytest.mark.parametrize(
    ("records", "site", "problem"),
    [
        ({"192.0.2.1"}, ["192.0.2.1", "192.0.2.2"], ""),
        ({"192.0.2.1", "2001:db8::1"}, ["192.0.2.1"], "its AAAA record leads elsewhere: expected 192.0.2.1"),
        ({"198.51.100.1"}, ["192.0.2.1"], "its A record leads elsewhere: expected 192.0.2.1"),
        ({"198.51.100.1"}, [], ""),
        ({"192.0.2.1"}, [], "its A record leads elsewhere: expected 198.51.100.1"),
    ],
)
def test_each_record_must_lead_to_the_site_or_to_what_is_in_front(monkeypatch, records, site, problem):
    monkeypatch.setattr(leader, "resolve", {ADA: records, "shop.example.com": {"198.51.100.1"}}.get)
    assert leader.dns_problem(ADA, "shop.example.com", site) == problem
