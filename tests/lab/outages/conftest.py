"""One Django project as two apps: `web` as `init` writes it, and `older` without the limits that older specs lack."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.django_projects import run_tool
from tests.lab.outages.shop import TIMEOUT, Shop
from tests.lab.sites import LabSite, renamed

DJANGO = "django==5.2.9"
SITE = """name = "outages"
domain = "web.example.com"
servers.all = { a = "203.0.113.11" }
"""
DRILL = '[apps.web.drill]\nread = "/catalogue"\nrate = 8\n'


def new_site(folder: Path) -> LabSite:
    run_tool(folder, DJANGO, "django-admin", "startproject", "shop", ".")
    run_tool(folder, DJANGO, "django-admin", "startapp", "store")
    shutil.copy(Path(__file__).with_name("app") / "urls.py", folder / "shop")
    shutil.copy(Path(__file__).with_name("app") / "models.py", folder / "store")
    (folder / "requirements.txt").write_text(f"{DJANGO}\n")
    with (folder / "shop/settings.py").open("a") as settings:
        settings.write('INSTALLED_APPS += ["store"]\n')
    run_tool(folder, DJANGO, "python", "manage.py", "makemigrations")
    site = LabSite(folder / "colonnade.toml")
    site.run("init")
    web = f"\n[apps.web]\ntimeout = {TIMEOUT}" + site.spec.read_text().partition("\n[apps.web]")[2]
    older = re.sub(r"(?m)^limit_requests = .*", 'host = "older.example.com"', web).replace("[apps.web", "[apps.older")
    site.spec.write_text(SITE + web + DRILL + older)
    renamed(site.spec)
    return site


@pytest.fixture(scope="package")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with standing(new_site(tmp_path_factory.mktemp("outages"))) as started:
        yield started


@pytest.fixture
def shop(site: LabSite) -> Iterator[Shop]:
    with Shop(site, "web").watched() as watched:
        yield watched


@pytest.fixture
def older(site: LabSite) -> Iterator[Shop]:
    with Shop(site, "older").watched() as watched:
        yield watched
