"""A running app keeps its ports when another one comes before it in the spec."""

from __future__ import annotations

import json

import pytest

from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(120, func_only=True)]

FIRST = '[apps.first]\npath = "../guestbook"\nasgi = "guestbook.main:app"\nprefix = "/first"\n\n'


def test_an_app_in_front_moves_no_worker(trio: LabSite) -> None:
    before = trio.spec.read_text()
    trio.spec.write_text(before.replace("[apps.web]\n", f"{FIRST}[apps.web]\n"))
    try:
        plan = json.loads(trio.run("plan", "-e", "lab", "-o", "json").stdout)
    finally:
        trio.spec.write_text(before)
    targets = {target for change in plan["changes"] for target in change["target"].split()}
    assert "/etc/colonnade/apps/first-1.env" in targets
    assert "/etc/colonnade/apps/web-1.env" not in targets
