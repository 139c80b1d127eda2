"""The recipes on three servers: what their pages say is done, and the applications do their work."""

from __future__ import annotations

import asyncio
import json
import re
import ssl
from pathlib import Path

import aiohttp
import pytest

from tests.lab.curl import asked
from tests.lab.open_connections import OneAddress
from tests.lab.recipes import address_of, recipe
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
ALERT = {
    "resource": "web1",
    "event": "HttpError",
    "environment": "Production",
    "service": ["shop"],
    "severity": "major",
}
ACCOUNT = ("ara-manage", "createsuperuser", "--noinput", "--username", "ops", "--email", "ops@example.com")

RUN = b"\x5a\x00"
"""Streamlit's message that asks for a run of the script (protobuf)."""


def sent(
    site: LabSite, host: str, verb: str, path: str, document: object, *words: str
) -> tuple[int, dict[str, str], str]:
    """A document to the application, as JSON."""
    return asked(
        site, host, path, "-X", verb, "-H", "Content-Type: application/json", "-d", json.dumps(document), *words
    )


def test_ara_shows_its_pages_and_lets_an_account_write(tmp_path: Path) -> None:
    host = "ara.example.com"
    with recipe("ara", tmp_path) as site:
        site.run("exec", "-e", "lab", "--", "env", "DJANGO_SUPERUSER_PASSWORD=only-here", *ACCOUNT)
        status, _, page = asked(site, host, "/")
        assert status == 200 and "ara" in page.lower()
        static = re.search(r'"(/static/[^"]+\.css)"', page)
        assert static and asked(site, host, static.group(1))[0] == 200
        entry = ("-H", "Content-Type: application/json", "-d", json.dumps({"name": "web1", "playbook": 1}))
        assert asked(site, host, "/api/v1/labels", *entry)[0] in (401, 403)
        label = ("-H", "Content-Type: application/json", "-u", "ops:only-here", "-d", '{"name": "night"}')
        assert asked(site, host, "/api/v1/labels", *label)[0] == 201
        assert "night" in asked(site, host, "/api/v1/labels")[2]


def test_alerta_keeps_an_alert_and_its_housekeeping_runs_once(tmp_path: Path) -> None:
    host, key = "alerta.example.com", "5f3c0d1e2b4a69788796a5b4c3d2e1f00f1e2d3c"
    with recipe("alerta", tmp_path, ADMIN_KEY=key) as site:
        made = ("sh", "-c", 'alertad key -u "$ADMIN_USERS" -K "$ADMIN_KEY"')
        site.run("exec", "-e", "lab", "--", *made)
        login = ("-H", f"Authorization: Key {key}")
        assert asked(site, host, "/alerts")[0] == 401
        sent = asked(site, host, "/alert", *login, "-H", "Content-Type: application/json", "-d", json.dumps(ALERT))
        assert sent[0] == 201
        assert "HttpError" in asked(site, host, "/alerts", *login)[2]
        done = site.run("run-once", "housekeeping", "-e", "lab")
        assert "200" in done.stdout


def test_kinto_keeps_records_for_accounts(tmp_path: Path) -> None:
    host, login = "kinto.example.com", ("-u", "ops:only-here")
    with recipe("kinto", tmp_path) as site:
        account = sent(site, host, "PUT", "/v1/accounts/ops", {"data": {"password": "only-here"}})
        assert account[0] == 201
        tasks = "/v1/buckets/default/collections/tasks/records"
        assert sent(site, host, "POST", tasks, {"data": {"title": "ship it"}})[0] == 401
        assert sent(site, host, "POST", tasks, {"data": {"title": "ship it"}}, *login)[0] == 201
        assert "ship it" in asked(site, host, tasks, *login)[2]


def test_ihatemoney_keeps_a_budget_from_a_lock_of_poetry(tmp_path: Path) -> None:
    host, login = "money.example.com", ("-u", "holidays:only-here")
    budget = {"name": "Holidays", "id": "holidays", "password": "only-here", "contact_email": "ops@example.com"}
    with recipe("ihatemoney", tmp_path) as site:
        assert sent(site, host, "POST", "/api/projects", {**budget, "default_currency": "XXX"})[0] == 201
        assert sent(site, host, "POST", "/api/projects/holidays/members", {"name": "ada"}, *login)[0] == 201
        assert "ada" in asked(site, host, "/api/projects/holidays", *login)[2]
        status, _, page = asked(site, host, "/")
        static = re.search(r'"(/static/[^"?]+\.css)', page)
        assert status == 200 and static and asked(site, host, static.group(1))[0] == 200


def test_streamlit_answers_through_a_websocket(tmp_path: Path) -> None:
    """A script's page arrives as messages, once the browser asks for a run of the script."""

    async def page(address: str, ca: Path) -> bytes:
        connector = aiohttp.TCPConnector(resolver=OneAddress(address), ssl=ssl.create_default_context(cafile=ca))
        url, origin = "https://data.example.com/_stcore/stream", "https://data.example.com"
        async with (
            aiohttp.ClientSession(connector=connector) as session,
            session.ws_connect(url, origin=origin, protocols=("streamlit",)) as socket,
        ):
            await socket.send_bytes(RUN)
            seen = b""
            while b"Welcome to Streamlit" not in seen:
                seen += (await socket.receive(timeout=60)).data
            return seen

    with recipe("streamlit", tmp_path) as site:
        assert b"Welcome to Streamlit" in asyncio.run(page(address_of(site), site.ca))
