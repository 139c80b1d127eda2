"""A takeover from a site whose load balancer has no app and no database, with two apps of which one fails."""

from __future__ import annotations

import re

import pytest

from tests.lab.standby.pair import PRODUCTION, STANDBY
from tests.operations.standby.pairs import OVERLAY

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
SERVERS = """lb = { edge = "203.0.113.2" }
web = ["edge"]
app = { app1 = "203.0.113.3" }
db = { db1 = "203.0.113.4" }
"""
API = """[apps.api]
path = "api"
wsgi = "api:app"
private = true
python = "3.12"
packages = ["libmagic1"]
workers = 1
start = 20

"""
CODE = """import ctypes
import os
import sys

ctypes.CDLL("libmagic.so.1")
assert sys.version_info[:2] == (3, 12)
assert "BROKEN" not in os.environ


def app(environ, start_response):
    start_response("200 OK", [])
    return [b"ok"]
"""


def prepare(spec):
    text = re.sub(r"(?m)^vip = .*\n", "", spec.read_text())
    text = re.sub(r"(?m)^all = .*\n", SERVERS, text)
    text = re.sub(r"(?m)^processes\..*\n", "", text)
    spec.write_text(text.replace("[apps.web]", f"{API}[apps.web]"))
    spec.with_name("api").mkdir()
    (spec.parent / "api/api.py").write_text(CODE)
    (spec.parent / "api/requirements.txt").touch()


def test_an_app_that_does_not_start_fails_the_takeover_while_the_other_app_serves(pair):
    overlay = pair.lab.spec.with_name("colonnade.standby.toml")
    overlay.write_text(f'{OVERLAY}[apps.api.env]\nBROKEN = "1"\n')
    pair.lab.lab("up")
    assert "follows shop" in pair.run(STANDBY, "apply", "--yes")
    with pair.visitor(PRODUCTION).writing() as visitor:
        said = pair.run(STANDBY, "take-over", "--yes", check=False)
        visitor.await_writes()
    assert "api has not started" in said and "Replace the DNS records" in said and "a full backup" in said
    assert visitor.get()["server"] == "s1"
    assert visitor.written.keys() <= set(visitor.get("/contents")["rows"])

    overlay.write_text(OVERLAY)
    pair.run(STANDBY, "apply", "--yes")
    assert "has taken over" in pair.run(STANDBY, "take-over", "--yes")
    pair.await_status(STANDBY, "serving")
    assert "export" not in pair.run(PRODUCTION, "stand-by", "--yes")
    pair.await_status(PRODUCTION, "standing by")
