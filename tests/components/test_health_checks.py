"""How web servers ask the workers of an app whether they are healthy."""

from __future__ import annotations

import re
from dataclasses import replace

from colonnade.components.local_proxy import CONFIG
from tests.sites import design_of, designed, example, file_of


def section(config: str, name: str) -> str:
    return config.partition(f"\n{name}\n")[2].partition("\n\n")[0]


def test_checks_reach_the_same_workers_by_the_same_names() -> None:
    config = file_of(designed("guestbook"), "web1", CONFIG)
    checks = section(config, "backend checks-web")
    workers = re.findall(r"^    server (\S+ \S+) check", section(config, "backend app-web"), re.MULTILINE)
    assert len(workers) == 8
    assert re.findall(r"^    server (\S+ \S+)", checks, re.MULTILINE) == workers


def test_a_program_without_tls_is_asked_directly() -> None:
    site = example("guestbook")
    apps = tuple(replace(app, asgi=None, command="./serve") for app in site.apps)
    config = file_of(design_of(replace(site, apps=apps)), "web1", CONFIG)
    assert "http-check send meth GET uri /healthz ver HTTP/1.1 hdr Host guestbook.example.com\n" in config
    assert "checks-web" not in config


def test_only_the_workers_of_a_single_server_are_checked_less_often() -> None:
    three = replace(example("trio"), vips=())
    for site, is_slower in ((three, False), (replace(three, servers=three.servers[:1]), True)):
        config = file_of(design_of(site), "a", CONFIG)
        assert ("default-server inter 2s\n" in section(config, "backend app-web")) is is_slower
        assert ("max-spread-checks 500ms\n" in config) is is_slower
