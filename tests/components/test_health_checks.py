"""How web servers ask the workers of an app whether they are healthy."""

from __future__ import annotations

import re
from dataclasses import replace

from colonnade.components.endpoints import CONFIG
from tests.sites import design_of, designed, example, file_of

SOCKET = "unix@/run/colonnade-endpoints/web.checks.sock"


def section(config: str, name: str) -> str:
    return config.partition(f"\n{name}\n")[2].partition("\n\n")[0]


def test_checks_go_through_connections_that_stay_open() -> None:
    config = file_of(designed("guestbook"), "web1", CONFIG)
    assert f"http-check connect addr {SOCKET}\n" in section(config, "backend app-web")
    assert f"bind {SOCKET} mode 600\n" in section(config, "frontend checks-web")
    checks = section(config, "backend checks-web")
    assert "http-reuse always\n" in checks
    # The same workers by the same names: the check of a worker names it.
    workers = re.findall(r"^    server (\S+ \S+) check", section(config, "backend app-web"), re.MULTILINE)
    assert len(workers) == 8
    assert re.findall(r"^    server (\S+ \S+)", checks, re.MULTILINE) == workers


def test_a_program_without_tls_is_asked_directly() -> None:
    site = example("guestbook")
    apps = tuple(replace(app, asgi=None, command="./serve") for app in site.apps)
    config = file_of(design_of(replace(site, apps=apps)), "web1", CONFIG)
    assert "http-check send meth GET uri /healthz ver HTTP/1.1 hdr Host guestbook.example.com\n" in config
    assert "checks-web" not in config


def test_an_app_server_is_asked_once_whether_it_is_ready_however_many_workers_it_has() -> None:
    config = file_of(designed("guestbook"), "web1", CONFIG)
    assert "8445" not in section(config, "backend app-web")
    lines = re.findall(r"^    server (\S+) \S+:8445 check$", section(config, "backend readiness-web"), re.MULTILINE)
    assert lines == ["app1", "app2"]
