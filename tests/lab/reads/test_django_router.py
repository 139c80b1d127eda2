"""A new Django project, with the spec of `init` and the lines of the manual, reads its own writes from replicas."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.django_projects import run_tool
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
DJANGO = "django==5.2.9"
PAGE = (ROOT / "docs/consistent-reads.md").read_text()
VIEWS = """
import secrets
from django.contrib.auth.models import Group
from django.db import transaction
from django.db.models.expressions import RawSQL
from django.http import JsonResponse

def write_and_read(request):
    name = Group.objects.create(name=secrets.token_hex(8)).name
    rows = Group.objects.filter(name=name).annotate(on_replica=RawSQL("pg_is_in_recovery()", ()))
    return JsonResponse([row.on_replica for row in rows], safe=False)

urlpatterns += [path("plain", write_and_read), path("atomic", transaction.atomic(write_and_read))]
"""


def write_site(project: Path) -> LabSite:
    project.mkdir()
    run_tool(project, DJANGO, "django-admin", "startproject", "shop", ".")
    (project / "requirements.txt").write_text(f"{DJANGO}\n")
    site = LabSite(project / "colonnade.toml")
    site.run("init")
    with (project / "shop/urls.py").open("a") as urls:
        urls.write(VIEWS)
    (router,) = re.findall(r"```python\n(.*?)```", PAGE, re.S)
    with (project / "colonnade_settings.py").open("a") as settings:
        settings.write(router)
    (keys,) = re.findall(r"```toml\n(.*?)```", PAGE, re.S)
    site.spec.write_text(site.spec.read_text() + keys)
    renamed(site.spec)
    return site


def require_reads_from_replicas(site: LabSite) -> None:
    def read(path: str) -> list[bool]:
        """Returns for each row that the page has found whether a replica has answered."""
        status, _, body = asked(site, site.session.site.domain, path)
        assert status == 200, body
        rows: list[bool] = json.loads(body)
        assert len(rows) == 1, "the page has missed its own row"
        return rows

    until(lambda: all(read("/plain") == [True] for _ in range(20)), "the primary answers the reads", 120)
    assert read("/atomic") == [False]


def test_replicas_serve_the_reads_outside_of_transactions(tmp_path: Path) -> None:
    with standing(write_site(tmp_path / "routed")) as site:
        require_reads_from_replicas(site)
