"""Flask, FastAPI and Starlette projects, as people lay them out."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from colonnade.init.python.uploads import unshared_uploads
from colonnade.init.recognise import recognise
from colonnade.init.translate.draft import Draft

Project = Callable[..., Draft]


@pytest.fixture
def project(tmp_path: Path) -> Project:
    """Writes files, `/` in their names as `__`, and recognises the folder."""

    def written(**files: str) -> Draft:
        for name, text in files.items():
            path = tmp_path / f"{name.replace('__', '/')}.py"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        found = recognise(tmp_path)
        assert found is not None
        return found.draft

    return written


def test_a_variable_before_a_factory_and_the_usual_module_before_others(project: Project) -> None:
    factory = "from flask import Flask\ndef create_app(config=None):\n    return Flask(__name__)\n"
    app = project(shop__app=factory, shop__init=factory, wsgi="from shop.app import create_app\napp = create_app()\n")
    assert app.keys["wsgi"] == "wsgi:app"


def test_a_factory_with_its_package(project: Project, tmp_path: Path) -> None:
    (tmp_path / "shop/static").mkdir(parents=True)
    (tmp_path / "shop/static/site.css").write_text("a {}")
    (tmp_path / "shop/__init__.py").touch()
    app = project(shop__package="from flask import Flask\ndef create_app():\n    return Flask(__name__)\n")
    assert (app.keys["wsgi"], app.keys["static"]) == ("shop.package:create_app()", "shop/static")


def test_a_module_below_src_without_a_package_is_served_from_there(project: Project) -> None:
    app = project(src__main="from fastapi import FastAPI\napi = FastAPI()\n")
    assert (app.path, app.keys["asgi"]) == ("src", "main:api")


@pytest.mark.parametrize(
    ("setting", "folder"),
    [
        ("UPLOAD_FOLDER = 'uploads'", "uploads"),
        ("app.config['UPLOAD_FOLDER'] = os.path.join(app.root_path, 'data', 'photos')", "data/photos"),
        ("app.config.update(UPLOAD_FOLDER=str(Path(__file__).parent / 'uploads'))", "uploads"),
        ("UPLOAD_FOLDER = os.environ.get('UPLOADS', './uploads/')", "uploads"),
        ("UPLOAD_DIR = Path('uploads')", "uploads"),
        ("UPLOAD_FOLDER = '/srv/photos'", None),
    ],
)
def test_check_finds_the_folder_of_uploads(project: Project, tmp_path: Path, setting: str, folder: str | None) -> None:
    project(app=f"import os\nfrom flask import Flask\napp = Flask(__name__)\n{setting}\n")
    assert unshared_uploads(tmp_path) == folder


def test_variables_without_a_default_are_secrets_or_questions(project: Project) -> None:
    reading = """
import os
from flask import Flask
from pydantic_settings import BaseSettings

class Settings(BaseSettings):
    postgres_host: str
    redis_url: str = "redis://localhost"
    stripe_key: str
    class Config:
        env_prefix = ""

url = os.environ["DATABASE_URL"]
user = os.getenv("DB_USER", "me")
os.environ["SET_HERE"] = "x"
region = os.environ["REGION"]
if "CONFIG_FILE" in os.environ:
    read(os.environ["CONFIG_FILE"])
level = os.environ.get("LOG_LEVEL", "info")
app = Flask(__name__)
"""
    app = project(app=reading)
    assert (app.below("env"), app.keys["secrets"]) == ({}, ["STRIPE_KEY"])
    assert [entry.name for entry in app.account.questions] == ["POSTGRES_HOST", "REGION"]


def test_nothing_is_imported_and_a_folder_without_an_app_has_none(tmp_path: Path) -> None:
    (tmp_path / "broken.py").write_text("this is no Python")
    (tmp_path / "tool.py").write_text("raise SystemExit('imported')\n")
    assert recognise(tmp_path) is None


def test_a_package_without_init_is_imported_from_above(project: Project) -> None:
    routers = "from app.routers import items\nfrom fastapi import FastAPI\napp = FastAPI()\n"
    app = project(app__main=routers, app__routers__items="")
    assert (app.path, app.keys["asgi"]) == (".", "app.main:app")


def test_a_static_folder_beside_the_package(project: Project, tmp_path: Path) -> None:
    (tmp_path / "static").mkdir()
    (tmp_path / "static/site.css").touch()
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/__init__.py").touch()
    app = project(shop__package='from flask import Flask\napp = Flask(__name__, static_folder="../static")\n')
    assert app.keys["static"] == "static"


def test_a_folder_called_as_a_framework_is_no_package_of_it(project: Project) -> None:
    app = project(flask__app="from flask import Flask\napp = Flask(__name__)\n")
    assert (app.path, app.keys["wsgi"]) == ("flask", "app:app")


def test_what_runs_migrations_is_not_the_app(project: Project) -> None:
    env = "from alembic import context\nfrom shop.main import create_app\napp = create_app()\n"
    factory = "from flask import Flask\ndef create_app():\n    return Flask(__name__)\n"
    assert project(db__env=env, shop__main=factory).keys["wsgi"].endswith("main:create_app()")


@pytest.mark.parametrize(
    ("text", "framework", "key", "value"),
    [
        ("from litestar import Litestar\napp = Litestar([])\n", "Litestar", "asgi", "main:app"),
        ("from blacksheep import Application\napp = Application()\n", "BlackSheep", "asgi", "main:app"),
        ("import falcon\napp = falcon.App()\n", "Falcon", "wsgi", "main:app"),
        ("import falcon.asgi\napp = falcon.asgi.App()\n", "Falcon ASGI", "asgi", "main:app"),
        ("from falcon.asgi import App\ndef make():\n    return App()\n", "Falcon ASGI", "asgi", "main:make()"),
    ],
)
def test_how_each_framework_is_served(tmp_path: Path, text: str, framework: str, key: str, value: str) -> None:
    (tmp_path / "main.py").write_text(text)
    app = recognise(tmp_path)
    assert (app.framework, app.draft.keys[key]) == (framework, value)


def test_an_application_of_another_package_is_none_of_these(tmp_path: Path) -> None:
    (tmp_path / "main.py").write_text("from tornado.web import Application\napp = Application()\n")
    assert recognise(tmp_path) is None


def test_a_procfile_for_development_starts_no_app_of_an_unknown_framework(tmp_path: Path) -> None:
    (tmp_path / "main.py").write_text("app = make()")
    (tmp_path / "Procfile").write_text("web: uvicorn main:app --reload")
    assert recognise(tmp_path) is None
