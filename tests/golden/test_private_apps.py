"""A private app, through the real firewall, HAProxy and nginx."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from colonnade.apply.drain.plan import drains_of
from colonnade.components.app.environment import environment
from colonnade.components.base.api import drain_script, undrain_script
from colonnade.components.haproxy.own_requests import own_headers
from tests.golden.running_server import ADDRESS, DOMAIN, Answer, RunningServer, running
from tests.golden.test_accepted import root  # noqa: F401

pytestmark = pytest.mark.lab

HOST = "orders-api.private.shop.internal"
APPS = """
apps.web = { path = ".", command = "serve", workers = 1 }
apps.orders_api = { path = ".", command = "serve", workers = 1, private = true }
apps.search = { path = ".", command = "serve", workers = 1, private = true }
"""


@pytest.fixture(scope="module")
def server(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningServer]:  # noqa: F811
    with running(root, tmp_path_factory.mktemp("private"), APPS, {}) as started:
        yield started


def url(server: RunningServer, variable: str = "ORDERS_API_PRIVATE_URL") -> str:
    layout = server.design.layout
    return dict(environment(layout, layout.site.apps[0]))[variable]


def call(server: RunningServer, base: str, path: str, host: str = "", **more: Any) -> Answer:
    """As the app web does."""
    parts = urlsplit(base)
    to = (parts.hostname, parts.port)
    return server.ask(path, host or parts.netloc, to=to, source="", certified=None, account="app-web", **more)


def test_an_app_reaches_each_by_its_variable(server: RunningServer) -> None:
    echo = call(server, url(server), "/a//%62?c").echo
    assert (echo["app"], echo["path"], echo["headers"]["host"]) == ("orders_api", "/a//%62?c", HOST)
    assert call(server, url(server, "SEARCH_PRIVATE_URL"), "/").echo["app"] == "search"


def test_large_bodies_and_headers_pass(server: RunningServer) -> None:
    answer = call(server, url(server), "/", method="POST", body="a" * 900_000, headers={"Cookie": "a" * 30_000})
    assert answer.echo["size"] == 900_000
    assert "content-encoding" not in answer.headers


def test_its_redirects_lead_to_the_callers_url(server: RunningServer) -> None:
    assert call(server, url(server), "/").headers["location"] == f"{url(server)}/next"


def test_a_request_keeps_the_callers_id(server: RunningServer) -> None:
    assert call(server, url(server), "/", headers={"X-Request-ID": "abc-1"}).echo["headers"]["x-request-id"] == "abc-1"
    assert len(call(server, url(server), "/").echo["headers"]["x-request-id"]) == 36


def test_its_port_leads_to_no_other_app(server: RunningServer) -> None:
    for path in ("/", f"http://{DOMAIN}/"):
        assert call(server, url(server), path, DOMAIN).echo["app"] == "orders_api"


def test_an_app_cannot_connect_to_nginx(server: RunningServer) -> None:
    assert call(server, f"http://{ADDRESS}:8443", "/").status == 0


@pytest.mark.parametrize(("host", "status"), [(HOST, 421), (f"{HOST.upper()}:443", 421), (f"{HOST}:1,{DOMAIN}", 400)])
def test_a_visitor_does_not_reach_it(server: RunningServer, host: str, status: int) -> None:
    assert server.ask("/", host).status == status
    assert server.ask("/").echo["app"] == "web"


def test_a_deploy_reaches_it_through_a_load_balancer(server: RunningServer) -> None:
    own = own_headers(server.design.layout.site, server.design.layout.vault)
    assert server.ask("/", HOST, certified=HOST, headers=own).echo["app"] == "orders_api"


def test_a_drained_web_server_is_out_for_callers_too(server: RunningServer) -> None:
    layout = server.design.layout
    drains = [d for d in drains_of(layout, layout.site.by_name["a"]) if (d.component, d.run_on) == ("nginx", "a")]
    rows = "echo show stat | socat stdio /run/colonnade-endpoints/admin.sock"
    is_out = f"[ $({rows} | grep -cE '^(bodies-)?private,a,.*,DRAIN') = 2 ]"
    assert all(server.succeeds(drain_script(drain, None)) and server.succeeds(drain.is_idle) for drain in drains)
    assert server.succeeds(is_out)
    # It is the last one.
    assert call(server, url(server), "/").status == 200
    assert all(server.succeeds(undrain_script(drain)) for drain in drains)
    assert not server.succeeds(is_out)
