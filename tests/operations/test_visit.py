"""The visitor's request at the end of a recovery, against an HTTPS server that stands in for the load balancers."""

import asyncio
import ssl
from collections import defaultdict
from functools import partial

import pytest
from cryptography.hazmat.primitives import serialization

from colonnade.components.haproxy.own_requests import HEADER
from colonnade.errors import UserError
from colonnade.model.probe import Reading, Status
from colonnade.observe import external_check
from colonnade.observe.https import get
from colonnade.operations import visit
from colonnade.operations.operator import Operator
from colonnade.operations.session import Session, load_session
from colonnade.operations.uploads import mounts
from colonnade.remote.connection import Remote, Result
from tests.observe.test_external_check import KEY, certificate
from tests.spec.conftest import ALL, APP, HEAD

WEB = APP + 'health = "/up"\nstart = 1\n'
API = WEB.replace("apps.web", "apps.api").replace("/up", "/api/up") + 'prefix = "/api"\n'
PRIVATE = API.replace('prefix = "/api"', "private = true")
VIP = "10.0.0.10"


class Site:
    """`statuses` are each path's next answers, of which the last stays. The status 0 closes the connection."""

    def __init__(self, steps):
        self.steps, self.log, self.requests = steps, [], []
        self.statuses, self.deployed, self.maintenance, self.dead = defaultdict(lambda: [200]), "web api", "", ()
        steps.connect(visit)
        steps.note(Remote, "run", self.run)
        steps.monkeypatch.setattr(visit, "routed_addresses", lambda site: site.addresses)
        for module, seconds in ((visit, "SECONDS"), (mounts, "MOUNT_SECONDS")):
            steps.monkeypatch.setattr(module, seconds, 0)
            steps.monkeypatch.setattr(module, "POLL_SECONDS", 0.05)

    def run(self, remote, words):
        return Result(0, (self.deployed if "/current" in words else self.maintenance).encode(), b"")

    async def answer(self, reader, writer):
        request = (await reader.readuntil(b"\r\n\r\n")).decode()
        self.requests.append(request)
        statuses = self.statuses[request.split()[1]]
        if status := statuses.pop(0) if statuses[1:] else statuses[0]:
            writer.write(f"HTTP/1.1 {status} X\r\nContent-Length: 0\r\n\r\n".encode())
        writer.close()

    async def get(self, port, address, host, *arguments, **options):
        if address in self.dead:
            raise ConnectionRefusedError("refused")
        return await get("127.0.0.1", "shop.example.com", *arguments, **options, port=port)

    def visit(self, apps, lost=(), head=HEAD):
        self.steps.spec.write_text(head + ALL + apps)
        session = load_session(self.steps.spec, None, Operator(log=self.log.append))
        pem, file = certificate("shop.example.com", 1), self.steps.spec.with_name("server.pem")
        formats = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        file.write_text(pem + KEY.private_bytes(*formats).decode())
        self.steps.monkeypatch.setattr(Session, "visitor_cas", pem)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(file)

        async def serve_and_visit():
            async with await asyncio.start_server(self.answer, "127.0.0.1", 0, ssl=context) as server:
                port = server.sockets[0].getsockname()[1]
                self.steps.monkeypatch.setattr(external_check, "get", partial(self.get, port))
                return str(await visit.connect_and_visit(session, lost))

        return asyncio.run(serve_and_visit())


@pytest.fixture
def site(steps):
    return Site(steps)


def test_it_serves_once_every_app_has_answered(site):
    site.steps.monkeypatch.setattr(visit, "SECONDS", 60)
    site.statuses |= {"/api/up": [0, 503, 200], "/": [404]}
    assert site.visit(WEB + API) == "shop serves: a visitor's request to web and api was answered"
    assert site.statuses["/api/up"] == [200]


@pytest.mark.parametrize(
    ("path", "status", "problem"),
    [
        ("/api/up", 503, "/api/up answers 503"),
        ("/api/up", 404, "/api/up answers 404"),
        ("/api", 500, "/api answers 500"),
    ],
)
def test_one_app_that_fails_is_an_error(site, path, status, problem):
    site.statuses[path] = [status]
    with pytest.raises(UserError, match=f"(?s)^api: does not answer visitors at {VIP}: {problem}.*web answers"):
        site.visit(WEB + API)


def test_no_answer_is_an_error(site):
    site.statuses["/"] = [0]
    with pytest.raises(UserError, match="/: the connection was closed without an answer"):
        site.visit(WEB)


def test_apps_without_a_release_or_in_maintenance_are_named_and_not_asked(site):
    site.deployed = "web"
    assert site.visit(WEB + API).splitlines() == [
        "shop serves only web: a visitor's request to web was answered",
        "api has no release: colonnade deploy --app api",
    ]
    site.maintenance, site.requests = "maintenance web", []
    text = site.visit(WEB + API)
    assert "serves" not in text
    assert "web is in maintenance: colonnade maintenance off --app web" in text
    assert not site.requests


def test_a_private_app_is_asked_with_the_pass_that_reaches_it(site):
    assert "web and api was answered" in site.visit(WEB + PRIVATE)
    assert all(f"{HEADER}: " in request for request in site.requests)


def test_an_app_whose_only_server_is_lost_does_not_count_as_without_a_release(site):
    site.steps.monkeypatch.setattr(visit, "SECONDS", 3600)
    site.deployed, site.statuses["/api/up"] = "web", [503]
    with pytest.raises(UserError, match=r"(?s)^api: does not answer.*bring c back"):
        site.visit(WEB + PRIVATE + 'servers = ["c"]\ndisk = "data"\n', lost=("c",))


def test_the_address_of_a_lost_load_balancer_is_not_asked_and_a_dead_address_is_a_warning(site):
    site.dead = ("10.0.0.11", "10.0.0.12")
    assert site.visit(WEB, lost=("a",), head=HEAD.replace(f'vip = "{VIP}"\n', "")).startswith("shop serves: ")
    warnings = [line for line in site.log if line.startswith("warning")]
    assert warnings == ["warning: web does not answer at 10.0.0.12: /up: refused"]


def test_an_app_does_not_serve_without_its_uploaded_files(site):
    states = {"a": Status.OK, "b": Status.DOWN, "c": Status.UNKNOWN}
    unit, spec = "colonnade-uploads-web.service", WEB + 'uploads = "media"\n'
    site.steps.note(mounts, "run_probes", lambda *_: {n: (Reading("uploads", unit, s),) for n, s in states.items()})
    with pytest.raises(UserError, match="web: its uploaded files are not mounted on b, c"):
        site.visit(spec)
    states |= {"b": Status.OK, "c": Status.OK}
    assert site.visit(spec).startswith("shop serves: ")
