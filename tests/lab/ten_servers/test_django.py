"""A new Django project joins the running site, with what `init` writes and no line changed for colonnade."""

from __future__ import annotations

import re
from pathlib import Path
from time import sleep

import pytest

from tests.lab.browser import Browser
from tests.lab.curl import asked
from tests.lab.django_projects import create_superuser, run_tool
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
DJANGO, HOST, APP = "django==5.2.9", "mysite.example.com", ("--app", "mysite")
# What Django's manual says to write for a model with a file.
FIRST_MODEL = {
    "papers/models.py": "\nclass Paper(models.Model):\n    file = models.FileField()\n",
    "papers/admin.py": "from .models import Paper\n\nadmin.site.register(Paper)\n",
    "mysite/settings.py": 'INSTALLED_APPS += ["papers"]\nMEDIA_ROOT = BASE_DIR / "media"\nMEDIA_URL = "/media/"\n',
    "mysite/urls.py": 'urlpatterns += [path("boom", lambda request: 1 / 0)]\n',
    "requirements.txt": f"{DJANGO}\nredis==6.4.0\n",
}
SESSIONS_IN_CACHE = """
import os
CACHES = {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.getenv("REDIS_URL")}}
SESSION_ENGINE = "django.contrib.sessions.backends.cache"
"""


def test_an_admin_logs_in_and_uploads_a_file(guestbook: LabSite, tmp_path: Path) -> None:
    site, paper = guestbook, tmp_path / "paper.txt"
    site.spec.write_text(site.spec.read_text() + new_project(tmp_path / "mysite"))
    site.run("apply", "-e", "lab", "--yes")
    site.run("deploy", "-e", "lab", *APP)
    create_superuser(site, *APP)
    cookies = ("-b", str(tmp_path / "cookies"), "-c", str(tmp_path / "cookies"))

    style = re.search(r'"(/static/[^"]+\.css)"', asked(site, HOST, "/admin/login/")[2])
    assert style and asked(site, HOST, style[1])[0] == 200
    assert submit(site, "/admin/login/", cookies, "username=ops", "password=only-here", "next=/admin/") == "/admin/"
    # The worker keeps the connection through which it has stored the session.
    connections = "".join(on(site, server, "ss -Hx state established") for server in ("app1", "app2"))
    assert "/run/colonnade-endpoints/cache-mysite/valkey.sock" in connections

    paper.write_text("peer reviewed")
    assert submit(site, "/admin/papers/paper/add/", cookies, f"file=@{paper}") == "/admin/papers/paper/"
    assert "/media/paper.txt" in asked(site, HOST, "/admin/papers/paper/1/change/", *cookies)[2]
    assert asked(site, HOST, "/media/paper.txt")[::2] == (200, "peer reviewed")
    # Both web servers have a copy then.
    assert [asked(site, HOST, "/media/paper.txt")[0] for _ in range(3)] == [200] * 3
    for server in ("app1", "app2"):
        read = site.run("exec", "-e", "lab", *APP, "--on", server, "--", "cat", "media/paper.txt")
        assert read.stdout == "peer reviewed"
    site.run("exec", "-e", "lab", *APP, "--", "rm", "media/paper.txt")
    sleep(5)
    assert [asked(site, HOST, "/media/paper.txt")[0] for _ in range(4)] == [404] * 4

    check_exception_is_found(site)
    site.await_verdict()
    assert "Served by" in Browser(site).get(site.addresses[0])[1]


def check_exception_is_found(site: LabSite) -> None:
    """Raises an exception in a view, and finds its request and its whole traceback with `logs`."""
    status, headers, _ = asked(site, HOST, "/boom")
    assert status == 500
    request = headers["x-request-id"]
    parts = (f"500 GET {HOST}/boom", "Internal Server Error: /boom", "urls.py", "ZeroDivisionError: division by zero")

    def logs(*options: str) -> str:
        return site.run("logs", "-e", "lab", *options).stdout

    # nginx writes its access log from a buffer.
    until(lambda: parts[0] in logs(*APP, "--status", "5xx"), "the request is not in the app's logs", 60)
    for output in (logs(*APP, "--level", "error"), logs("--request", request)):
        assert all(part in output for part in parts), output
        assert output.count(f"id={request}") == 1, output


def new_project(folder: Path) -> str:
    """Returns the tables that `init` writes for the app, with the name, folder and host that a second app needs."""
    folder.mkdir()
    run_tool(folder, DJANGO, "django-admin", "startproject", "mysite", ".")
    run_tool(folder, DJANGO, "django-admin", "startapp", "papers")
    for name, text in (*FIRST_MODEL.items(), ("mysite/settings.py", SESSIONS_IN_CACHE)):
        with (folder / name).open("a") as file:
            file.write(text)
    run_tool(folder, DJANGO, "python", "manage.py", "makemigrations")
    own = LabSite(folder / "colonnade.toml")
    own.run("init")
    tables = "\n[apps.web]" + own.spec.read_text().partition("\n[apps.web]")[2]
    return tables.replace("[apps.web", "[apps.mysite").replace('path = "."', f'path = "{folder}"\nhost = "{HOST}"')


def submit(site: LabSite, path: str, cookies: tuple[str, ...], *fields: str) -> str:
    """Fills in the form of a page. Returns where the browser is sent."""
    token = re.search(r'csrfmiddlewaretoken" value="(\w+)"', asked(site, HOST, path, *cookies)[2])
    assert token
    form = [word for field in (*fields, f"csrfmiddlewaretoken={token[1]}") for word in ("-F", field)]
    status, headers, page = asked(site, HOST, path, *cookies, "-H", f"Origin: https://{HOST}", *form)
    assert status == 302, page
    return headers["location"]
