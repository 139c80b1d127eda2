"""Django projects: the layout of startproject, and the one of larger projects."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

from colonnade.components.app.api import SET as SITE_VARIABLES
from tests.init.projects import Result, initialised

OF_DJANGO = {"DJANGO_SETTINGS_MODULE": "colonnade_settings", "DATABASE_DIRECT_URL": "${DATABASE_DIRECT_URL}"}
SET = "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', '{}')\n"
SQLITE = "DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3', 'NAME': 'db.sqlite3'}}\n"
URLS = "from django.urls import path\nurlpatterns = [path('admin/', admin.site.urls){}]\n"


def project(folder: Path, **files: str) -> Result:
    return initialised(folder, {f"{name.replace('__', '/')}.py": text for name, text in files.items()})


def site_settings(folder: Path) -> str:
    return (folder / "colonnade_settings.py").read_text()


def test_a_new_project_gets_settings_for_the_site(tmp_path: Path) -> None:
    app = project(
        tmp_path,
        manage=SET.format("mysite.settings"),
        mysite__wsgi=SET.format("mysite.settings") + "application = get_wsgi_application()\n",
        mysite__settings="ROOT_URLCONF = 'mysite.urls'\nMEDIA_ROOT = 'media'\nMEDIA_URL = 'media/'\n" + SQLITE,
        mysite__urls=URLS.format(""),
    ).app
    settings = site_settings(tmp_path)
    compile(settings, "colonnade_settings.py", "exec")
    assert "from mysite.settings import *" in settings
    assert 'database["ENGINE"] = "django.db.backends.postgresql"' in settings
    assert app["env"] == OF_DJANGO
    assert (app["wsgi"], app["health"]) == ("mysite.wsgi:application", "/admin/login/")
    assert 'MEDIA_ROOT = _folder("MEDIA_ROOT", "media")' in settings
    assert app["uploads"] == {"path": "media", "url": "/media/"}


def test_static_files_of_an_object_store_are_the_sites_here(tmp_path: Path) -> None:
    storage = "{'BACKEND': 'storages.backends.s3.S3Storage'}"
    project(
        tmp_path,
        manage=SET.format("mysite.settings"),
        mysite__wsgi="application = get_wsgi_application()\n",
        mysite__settings=f"STORAGES = {{'default': {storage}, 'staticfiles': {storage}}}\n",
    )
    settings = site_settings(tmp_path)
    assert 'STORAGES["staticfiles"] = {"BACKEND": "django.contrib.staticfiles' in settings


def test_uploads_that_go_to_an_object_store_need_no_folder(tmp_path: Path) -> None:
    app = project(
        tmp_path,
        manage=SET.format("mysite.settings"),
        mysite__wsgi="application = get_wsgi_application()\n",
        mysite__settings="MEDIA_ROOT = ''\nSTORAGES = {'default': {'BACKEND': 'storages.backends.s3.S3Storage'}}\n",
    )
    assert "uploads" not in app.app


def test_a_larger_project_below_a_folder(tmp_path: Path) -> None:
    """Production settings on top of others, the database from variables, and Channels."""
    base = (
        "import environ\nenv = environ.Env()\nROOT_URLCONF = 'config.urls'\nDATABASES = {'default': env.db('DB_URL')}\n"
    )
    app = project(
        tmp_path,
        backend__manage=SET.format("config.settings.local"),
        backend__config__asgi=SET.format("config.settings.production") + "application = ProtocolTypeRouter({})\n",
        backend__config__wsgi=SET.format("config.settings.production") + "application = get_wsgi_application()\n",
        backend__config__celery="from celery import Celery\napp = Celery('shop')\n",
        backend__config__urls=URLS.format(", path('', include('config.pages'))"),
        backend__config__pages="urlpatterns = [path('<int:id>/health/', view), path(f'{prefix}healthz/', view)]\n",
        backend__config__settings__base=base,
        backend__config__settings__production="from .base import *\nINSTALLED_APPS = ['django_celery_beat']\n",
        backend__config__settings__local="import os\nos.environ['ONLY_FOR_DEVELOPERS']\n",
    )
    assert (app.app["path"], app.app["asgi"]) == ("backend", "config.asgi:application")
    assert "from config.settings.production import *" in site_settings(tmp_path / "backend")
    assert app.app["env"]["DB_URL"] == "${DATABASE_URL}"
    assert "ONLY_FOR_DEVELOPERS" not in app.text


@pytest.mark.parametrize("name", ["production", "prod", "live", "deploy"])
@pytest.mark.parametrize(
    ("settings", "package"), [("config.settings.local", ""), ("config.settings", "from .local import *\n")]
)
def test_settings_of_production_come_before_a_developers(
    tmp_path: Path, settings: str, package: str, name: str
) -> None:
    (tmp_path / "config/settings").mkdir(parents=True)
    (tmp_path / "config/__init__.py").touch()
    (tmp_path / "config/settings/__init__.py").write_text(package)
    project(
        tmp_path,
        manage=SET.format(settings),
        config__wsgi=SET.format(settings) + "application = get_wsgi_application()\n",
        config__settings__local="DEBUG = True\n",
        **{f"config__settings__{name}": "DEBUG = False\n"},
    )
    assert f"from config.settings.{name} import *" in site_settings(tmp_path)


def test_a_new_wagtail_project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """As `wagtail start` leaves it: wsgi.py names settings for a developer, and the search page asks the database."""
    app = project(
        tmp_path,
        manage=SET.format("bakery.settings.dev"),
        bakery__wsgi=SET.format("bakery.settings.dev") + "application = get_wsgi_application()\n",
        bakery__settings__base="ROOT_URLCONF = 'bakery.urls'\nINSTALLED_APPS = ['wagtail']\nMEDIA_ROOT = 'media'\n",
        bakery__settings__dev="from .base import *\n",
        bakery__settings__production="from .base import *\nSTORAGES = 'with digests'\n",
        bakery__urls=URLS.format(", path('search/', search)"),
    )
    assert (app.app["health"], app.app["uploads"]) == ("/admin/login/", {"path": "media"})
    monkeypatch.syspath_prepend(str(tmp_path))
    for name in SITE_VARIABLES:
        monkeypatch.setenv(name, "shop.example.com")
    settings = runpy.run_path(str(tmp_path / "colonnade_settings.py"))
    assert settings["STORAGES"] == "with digests"
    assert settings["INSTALLED_APPS"] == ["wagtail", "django.contrib.postgres"]
    assert settings["WAGTAILADMIN_BASE_URL"] == "https://shop.example.com"
