"""How long each part of the path waits for an application."""

from __future__ import annotations

from pathlib import Path

from colonnade.components.local_proxy import config
from colonnade.spec import load
from tests.sites import design_of

SPEC = """
name = "shop"
domain = "shop.example.com"
vip = "203.0.113.10"

[servers]
all = { a = "203.0.113.11", b = "203.0.113.12", c = "203.0.113.13" }

[web]
timeout = 20

[apps.one]
path = "."
asgi = "one:app"

[apps.two]
path = "."
asgi = "two:app"
host = "two.example.com"
timeout = 300
"""


def test_an_app_has_its_own_timeout_or_that_of_the_web_servers(tmp_path: Path) -> None:
    spec = tmp_path / "colonnade.toml"
    spec.write_text(SPEC)
    text = config(design_of(load(spec).site).layout, True, True, 1)
    waits = {
        app: text.partition(f"\nbackend app-{app}\n")[2].partition("timeout server ")[2].split()[0]
        for app in ("one", "two")
    }
    assert waits == {"one": "20s", "two": "300s"}
