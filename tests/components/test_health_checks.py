"""How web servers ask the workers of an app whether they are healthy."""

from __future__ import annotations

import asyncio
import re
from dataclasses import replace

import pytest

from colonnade.components.local_proxy import CONFIG
from colonnade.model.app import ALIVE_PATH
from colonnade.onhost.programs.app import colonnade_scoreboard
from tests.sites import design_of, designed, example, file_of


def section(config: str, name: str) -> str:
    return config.partition(f"\n{name}\n")[2].partition("\n\n")[0]


def test_checks_reach_the_same_workers_by_the_same_names() -> None:
    config = file_of(designed("guestbook"), "web1", CONFIG)
    checks = section(config, "backend checks-web")
    workers = re.findall(r"^    server (\S+ \S+) check", section(config, "backend app-web"), re.MULTILINE)
    assert len(workers) == 8
    assert re.findall(r"^    server (\S+ \S+)", checks, re.MULTILINE) == workers


def test_a_program_without_tls_is_behind_a_relay_unless_the_site_has_one_server() -> None:
    site = replace(example("trio"), vips=())
    site = replace(site, apps=tuple(replace(app, asgi=None, command="./serve") for app in site.apps))
    config = file_of(design_of(replace(site, servers=site.servers[:1])), "a", CONFIG)
    checks = section(config, "backend checks-web")
    assert "default-server maxconn 1\n" in checks and "option http-server-close\n" in checks
    assert "relay" not in checks and ":8448" not in checks
    config = file_of(design_of(site), "a", CONFIG)
    for backend in ("app-web", "bodies-app-web", "any-web", "checks-web"):
        lines = re.findall(r"^    server (\w)-\S+ (unix|\S+ ssl)?", section(config, f"backend {backend}"), re.MULTILINE)
        assert set(lines) == {("a", "unix"), *((s.name, f"{s.address}:8448 ssl") for s in site.servers[1:])}


@pytest.mark.parametrize(("keys", "paths"), [({}, [ALIVE_PATH]), ({"asgi": None, "command": "./serve"}, [])])
def test_without_a_health_page_no_check_asks_the_app(keys, paths) -> None:
    site = example("guestbook")
    app = replace(site.apps[0], health="/", has_health_page=False, **keys)
    backend = section(file_of(design_of(replace(site, apps=(app,))), "web1", CONFIG), "backend app-web")
    assert re.findall(r"http-check send meth GET uri (\S+)", backend) == paths


def test_only_the_workers_of_a_single_server_are_checked_less_often() -> None:
    three = replace(example("trio"), vips=())
    for site, is_slower in ((three, False), (replace(three, servers=three.servers[:1]), True)):
        config = file_of(design_of(site), "a", CONFIG)
        assert ("default-server inter 2s\n" in section(config, "backend app-web")) is is_slower
        assert ("max-spread-checks 500ms\n" in config) is is_slower


def test_a_python_worker_answers_that_check_without_its_app(monkeypatch) -> None:
    monkeypatch.setattr(colonnade_scoreboard.faulthandler, "register", lambda *_, **__: None)
    statuses = []

    async def send(message):
        statuses.append(message.get("status"))

    colonnade_scoreboard.wsgi(None)({"PATH_INFO": ALIVE_PATH}, lambda status, _: statuses.append(status))
    asyncio.run(colonnade_scoreboard.asgi(None)({"type": "http", "path": ALIVE_PATH, "headers": []}, None, send))
    assert statuses == ["200 OK", 200, None]
