"""The recipes with uploads and collected static files, on three servers."""

from __future__ import annotations

import re
from pathlib import Path
from uuid import uuid4

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.django_projects import create_superuser, run_tool
from tests.lab.recipes import address_of, recipe
from tests.lab.sites import LabSite, renamed
from tests.lab.uploaded_pictures import log_in, open_page, upload_to_wagtail, write_red_square

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
TASK = """
from pretalx.event.tasks import task_periodic_event_services as task
result = task.delay("no-such-event")
result.get(timeout=60)
print(result.state)
"""
DOCUMENT = """
from django.core.files.base import ContentFile
from wagtail.documents.models import Document
Document.objects.create(title="Plan", file=ContentFile(b"plan", "plan.txt"))
"""
# By the storage that its pages use: only speakers of a conference have pages for files.
UPLOAD = """
import django
django.setup()
from django.core.files.base import ContentFile
from django.core.files.storage import default_storage
print(default_storage.save("slides.txt", ContentFile(b"slides")))
"""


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
        site.run("exec", "-e", "lab", "--", "python", "manage.py", "shell", "-c", DOCUMENT)
        require_on_all_servers(site, "/media/documents/plan.txt")
        assert asked(site, "mysite.example.com", "/documents/1/plan.txt")[::2] == (200, "plan")
        assert asked(site, "mysite.example.com", "/media/documents/plan.txt")[0] == 403
        assert [collects_after_change(site, f"mysite/{name}.py") for name in ("wsgi", "settings/base")] == [False, True]


def new_project(folder: Path, requirement: str, *command: str) -> LabSite:
    """What the framework's own command writes, and the spec that `init` writes for it."""
    folder.mkdir()
    run_tool(folder, requirement, *command, "mysite", ".")
    site = LabSite(folder / "colonnade.toml")
    site.run("init", "--from", "requirements.txt")
    renamed(site.spec)
    return site


def require_on_all_servers(site: LabSite, source: str) -> None:
    """The uploaded file that pages show from this address."""
    name = source.partition("/media/")[2]
    for server in "abc":
        site.run("exec", "-e", "lab", "--on", server, "--", "test", "-s", f"media/{name}")


def collects_after_change(site: LabSite, name: str) -> bool:
    """Whether a deploy runs `collect` again: only for a file that the command has read."""
    file = site.spec.parent / name
    # This computer keeps the output of earlier runs of the test.
    file.write_text(f"{file.read_text()}# {uuid4()}\n")
    done = site.run("deploy", "-e", "lab")
    assert "is live" in done.stdout
    return "runs collect" in done.stdout + done.stderr
