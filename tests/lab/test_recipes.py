"""The recipes on three servers: what their pages say is done, and the applications do their work."""

from __future__ import annotations

import asyncio
import json
import re
import shutil
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import aiohttp
import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.django_projects import create_superuser, run_tool
from tests.lab.open_connections import OneAddress
from tests.lab.sites import COMMAND, LabSite, renamed
from tests.lab.uploaded_pictures import log_in, open_page, upload_to_wagtail, write_red_square
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
ALERT = {
    "resource": "web1",
    "event": "HttpError",
    "environment": "Production",
    "service": ["shop"],
    "severity": "major",
}
ACCOUNT = ("ara-manage", "createsuperuser", "--noinput", "--username", "ops", "--email", "ops@example.com")
TASK = """
from pretalx.event.tasks import task_periodic_event_services as task
result = task.delay("no-such-event")
result.get(timeout=60)
print(result.state)
"""
# By the storage that its pages use: only speakers of a conference have pages for files.
UPLOAD = """
import django
django.setup()
from django.core.files.base import ContentFile
from django.core.files.storage import default_storage
print(default_storage.save("slides.txt", ContentFile(b"slides")))
"""

RUN = b"\x5a\x00"
"""Streamlit's message that asks for a run of the script (protobuf)."""


@contextmanager
def recipe(name: str, folder: Path, **secrets: str) -> Iterator[LabSite]:
    shutil.copytree(ROOT / "docs/recipes" / name, folder / name, ignore=shutil.ignore_patterns(".colonnade", "*.age"))
    site = LabSite(folder / name / "colonnade.toml")
    renamed(site.spec)
    for key, value in secrets.items():
        words = [COMMAND, "secrets", "set", key, "-e", "lab"]
        subprocess.run(words, cwd=site.spec.parent, input=value, text=True, check=True, capture_output=True)
    with standing(site):
        yield site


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


def test_pretalx_has_its_manifest_its_uploads_and_a_queue_that_works(tmp_path: Path) -> None:
    """Its pages name files of two manifests, a task comes back from a Celery worker, and all servers see an upload."""
    host = "talks.example.com"
    with recipe("pretalx", tmp_path) as site:
        account = ("DJANGO_SUPERUSER_EMAIL=ops@example.com", "DJANGO_SUPERUSER_PASSWORD=only-here")
        organiser = ("PRETALX_INIT_ORGANISER_NAME=Ops", "PRETALX_INIT_ORGANISER_SLUG=ops")
        site.run("exec", "-e", "lab", "--", "env", *account, *organiser, "python", "-m", "pretalx", "init", "--noinput")
        jar = ("-b", str(tmp_path / "jar"), "-c", str(tmp_path / "jar"), "-H", f"Origin: https://{host}")
        status, _, page = asked(site, host, "/orga/login/", *jar)
        files = re.findall(r'/static/[^"\s>]+\.(?:css|js)', page)
        assert status == 200 and files and {asked(site, host, file)[0] for file in files} == {200}
        token = re.search(r"csrfmiddlewaretoken[^>]* value=\"?(\w+)", page)
        assert token
        form = f"login_email=ops@example.com&login_password=only-here&csrfmiddlewaretoken={token.group(1)}"
        assert asked(site, host, "/orga/login/", *jar, "-d", form)[0] == 302
        assert "ops@example.com" in asked(site, host, "/orga/me", *jar)[2]
        done = site.run("exec", "-e", "lab", "--", "python", "-c", TASK)
        assert "SUCCESS" in done.stdout
        name = site.run("exec", "-e", "lab", "--on", "a", "--", "python", "-c", UPLOAD).stdout.split()[-1]
        assert asked(site, host, f"/media/{name}")[::2] == (200, "slides")
        require_on_all_servers(site, f"/media/{name}")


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


def test_wagtail_shows_a_picture_that_all_servers_have(tmp_path: Path) -> None:
    """As `wagtail start` leaves it. Not one line of it is changed."""
    site = new_project(tmp_path / "mysite", "wagtail==8.1.1", "wagtail", "start")
    with standing(site):
        create_superuser(site)
        with open_page("https://mysite.example.com", address_of(site)) as page:
            log_in(page, "/admin/login/?next=/admin/images/multiple/add/", username="ops", password="only-here")
            source = upload_to_wagtail(page, write_red_square(tmp_path / "red.png"))
        require_on_all_servers(site, source)
        require_on_all_servers(site, "/media/original_images/red.png")
        assert [collects_after_change(site, f"mysite/{name}.py") for name in ("wsgi", "settings/base")] == [False, True]


def new_project(folder: Path, requirement: str, *command: str) -> LabSite:
    """What the framework's own command writes, and the spec that `init` writes for it."""
    folder.mkdir()
    run_tool(folder, requirement, *command, "mysite", ".")
    site = LabSite(folder / "colonnade.toml")
    site.run("init")
    renamed(site.spec)
    return site


def address_of(site: LabSite) -> str:
    return site.addresses[0].removeprefix("https://").strip("/")


def require_on_all_servers(site: LabSite, source: str) -> None:
    """The uploaded file that pages show from this address."""
    name = source.partition("/media/")[2]
    for server in "abc":
        site.run("exec", "-e", "lab", "--on", server, "--", "test", "-s", f"media/{name}")


def collects_after_change(site: LabSite, name: str) -> bool:
    """Whether a deploy runs `collect` again: only for a file that the command has read."""
    file = site.spec.parent / name
    file.write_text(f"{file.read_text()}# changed\n")
    done = site.run("deploy", "-e", "lab")
    assert "is live" in done.stdout
    return "collects static files" in done.stdout + done.stderr
