"""One Django project as several apps, on a server of 8 GB.

web, api            as `init` writes the app, under WSGI and under ASGI
older, olderapi     the same with `limit_requests = false`
assistant           `web` with `long_requests`
"""

from __future__ import annotations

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
servers.all.a = { address = "203.0.113.11", memory = "8G" }
"""
DRILL = '[apps.web.drill]\nread = "/catalogue"\nrate = 8\n'
UNLIMITED = "limit_requests = false"


def new_site(folder: Path) -> LabSite:
    run_tool(folder, DJANGO, "django-admin", "startproject", "shop", ".")
    run_tool(folder, DJANGO, "django-admin", "startapp", "store")
    for urls in Path(__file__).with_name("app").glob("*urls.py"):
        shutil.copy(urls, folder / "shop")
    shutil.copy(Path(__file__).with_name("app") / "models.py", folder / "store")
    (folder / "requirements.txt").write_text(f"{DJANGO}\n")
    with (folder / "shop/settings.py").open("a") as settings:
        settings.write('INSTALLED_APPS += ["store"]\n')
    run_tool(folder, DJANGO, "python", "manage.py", "makemigrations")
    site = LabSite(folder / "colonnade.toml")
    site.run("init")
    web = f"\n[apps.web]\ntimeout = {TIMEOUT}" + site.spec.read_text().partition("\n[apps.web]")[2]
    api = web.replace('wsgi = "shop.wsgi', 'asgi = "shop.asgi')
    others = [
        _copied(web, "older", UNLIMITED),
        _copied(api, "api", ""),
        _copied(api, "olderapi", UNLIMITED),
        _copied(web, "assistant", 'long_requests = ["/wait/long/"]'),
    ]
    site.spec.write_text(SITE + web + DRILL + "".join(others))
    renamed(site.spec)
    return site


def _copied(tables: str, name: str, limits: str) -> str:
    """Returns the tables of `web` for another app, with these lines added."""
    with_host = tables.replace("[apps.web]\n", f'[apps.web]\nhost = "{name}.example.com"\n{limits}\n')
    return with_host.replace("[apps.web", f"[apps.{name}")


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
