"""Flask, FastAPI and Starlette projects, as people lay them out."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from colonnade.init.found_app import FoundApp
from colonnade.init.recognise import recognise

Project = Callable[..., FoundApp]


@pytest.fixture
def project(tmp_path: Path) -> Project:
    """Writes files, `/` in their names as `__`, and recognises the folder."""

    def written(**files: str) -> FoundApp:
        for name, text in files.items():
            path = tmp_path / f"{name.replace('__', '/')}.py"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        found = recognise(tmp_path)
        assert found is not None
        return found

    return written


def test_a_variable_before_a_factory_and_the_usual_module_before_others(project: Project) -> None:
    factory = "from flask import Flask\ndef create_app(config=None):\n    return Flask(__name__)\n"
    app = project(shop__app=factory, shop__init=factory, wsgi="from shop.app import create_app\napp = create_app()\n")
    assert (app.framework, app.keys["wsgi"]) == ("Flask", "wsgi:app")


def test_a_factory_with_its_package(project: Project, tmp_path: Path) -> None:
    (tmp_path / "shop/static").mkdir(parents=True)
    (tmp_path / "shop/static/site.css").write_text("a {}")
    (tmp_path / "shop/__init__.py").touch()
    app = project(shop__package="from flask import Flask\ndef create_app():\n    return Flask(__name__)\n")
    assert (app.keys["wsgi"], app.keys["static"]) == ("shop.package:create_app()", "shop/static")


def test_a_module_below_src_without_a_package_is_served_from_there(project: Project) -> None:
    app = project(src__main="from fastapi import FastAPI\napi = FastAPI()\n")
    assert (app.path, app.keys["asgi"]) == ("src", "main:api")
    assert app.keys["health"] == "/docs"


def test_the_health_page_is_one_that_exists(project: Project) -> None:
    app = project(
        main="from fastapi import FastAPI\napp = FastAPI()\n"
        "@app.post('/health')\ndef a(): ...\n"
        "@app.get('/items/{id}')\ndef b(): ...\n"
        "@app.get('/healthz')\ndef c(): ...\n"
    )
    assert app.keys["health"] == "/healthz"
    assert app.remarks == []


def test_no_health_page_is_said_with_what_it_costs(project: Project) -> None:
    app = project(app="from flask import Flask\napp = Flask(__name__)\n@app.route('/')\ndef home(): ...\n")
    assert "health" not in app.keys
    assert app.remarks[0].startswith("no health page: / is asked instead, and must answer 200 without the database")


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
def test_the_folder_of_uploaded_files(project: Project, setting: str, folder: str | None) -> None:
    app = project(app=f"import os\nfrom flask import Flask\napp = Flask(__name__)\n{setting}\n")
    assert app.uploads == folder


def test_variables_are_filled_in_as_far_as_the_site_knows_them(project: Project) -> None:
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
    assert app.env == {"POSTGRES_HOST": "${DATABASE_HOST}", "DB_USER": "${DATABASE_USER}"}
    assert app.unset == ["REGION"]
    assert app.secrets == ["STRIPE_KEY"]
    asked = [entry.name for entry in app.account.questions]
    assert asked == ["REGION"]


@pytest.mark.parametrize(
    ("module", "processes"),
    [
        ("from celery import Celery\napp = Celery('x')\n", {"queue": "celery -A jobs worker --loglevel info"}),
        (
            "from celery import Celery\nqueue = Celery('x')\nqueue.conf.beat_schedule = {}\n",
            {
                "queue": "celery -A jobs:queue worker --loglevel info",
                "beat": "celery -A jobs:queue beat --loglevel info",
            },
        ),
        (
            "from celery import Celery\napp = Celery[Task[..., Any]]('x')\n"
            "@app.on_after_finalize.connect\ndef plan(sender, **_):\n    sender.add_periodic_task(60, tidy.s())\n",
            {"queue": "celery -A jobs worker --loglevel info", "beat": "celery -A jobs beat --loglevel info"},
        ),
        ("import dramatiq\n@dramatiq.actor\ndef mail(): ...\n", {"queue": "dramatiq jobs"}),
        ("from rq import Queue\n", {"queue": "rq worker --with-scheduler"}),
    ],
    ids=["celery", "celery with beat", "celery with periodic tasks", "dramatiq", "rq"],
)
def test_queues_have_their_workers(project: Project, module: str, processes: dict[str, str]) -> None:
    app = project(main="from fastapi import FastAPI\napp = FastAPI()\n", jobs=module)
    assert (app.processes, app.jobs) == (processes, {})


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("TALKS_REDIS", "${REDIS_URL}"),
        ("TALKS_CELERY_BROKER", "${REDIS_URL}"),
        ("CELERY_BACKEND", "${REDIS_URL}"),
        ("USE_REDIS", None),
        ("MQTT_BROKER", None),
        ("EMAIL_BACKEND", None),
    ],
)
def test_queues_are_known_by_their_variables(project: Project, name: str, value: str | None) -> None:
    app = project(main=f"import os\nfrom flask import Flask\napp = Flask('x')\nqueue = os.getenv('{name}')\n")
    assert app.env.get(name) == value


def test_nothing_is_imported_and_a_folder_without_an_app_has_none(tmp_path: Path) -> None:
    (tmp_path / "broken.py").write_text("this is no Python")
    (tmp_path / "tool.py").write_text("raise SystemExit('imported')\n")
    assert recognise(tmp_path) is None


ROUTER = "from fastapi import APIRouter\nrouter = APIRouter()\n@router.get('/health')\ndef health(): ...\n"
MAIN = "from fastapi import FastAPI\nfrom pages import api\napp = FastAPI()\napp.include_router(api.router{})\n"
API = "from fastapi import APIRouter\nfrom .status import router as inner\nrouter = APIRouter()\n{}"


@pytest.mark.parametrize(
    ("prefix", "inner", "health"),
    [
        ("", "router.include_router(inner)\n", "/health"),
        (", prefix=settings.API", "router.include_router(inner)\n", "/docs"),
        ("", "router.include_router(inner, prefix='/status')\n", "/docs"),
    ],
)
def test_a_health_page_below_a_prefix_is_not_taken_for_one_above(
    project: Project, tmp_path: Path, prefix: str, inner: str, health: str
) -> None:
    (tmp_path / "pages").mkdir()
    (tmp_path / "pages/__init__.py").touch()
    app = project(main=MAIN.format(prefix), pages__api=API.format(inner), pages__status=ROUTER)
    assert app.keys["health"] == health


def test_a_package_without_init_is_imported_from_above(project: Project) -> None:
    routers = "from app.routers import items\nfrom fastapi import FastAPI\napp = FastAPI()\n"
    app = project(app__main=routers, app__routers__items="")
    assert (app.path, app.keys["asgi"]) == (".", "app.main:app")


def test_migrations_of_flask_belong_to_a_flask_app(project: Project) -> None:
    app = project(main="from fastapi import FastAPI\napp = FastAPI()\n", admin="migrate = Migrate()\n")
    assert "migrate" not in app.keys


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


def test_sqlalchemy_gets_the_driver_that_the_project_has(project: Project) -> None:
    engine = "engine = create_async_engine(os.environ['DATABASE_URL'])\n"
    app = project(main=f"from fastapi import FastAPI\napp = FastAPI()\n{engine}")
    assert app.env["DATABASE_URL"].startswith("postgresql+asyncpg://${DATABASE_USER}:")


RUN = 'python -c "from aiohttp import web; from main import {}; web.run_app({}, port=$PORT)"'


@pytest.mark.parametrize(
    ("text", "framework", "key", "value"),
    [
        ("from litestar import Litestar\napp = Litestar([])\n", "Litestar", "asgi", "main:app"),
        ("from blacksheep import Application\napp = Application()\n", "BlackSheep", "asgi", "main:app"),
        ("import falcon\napp = falcon.App()\n", "Falcon", "wsgi", "main:app"),
        ("import falcon.asgi\napp = falcon.asgi.App()\n", "Falcon ASGI", "asgi", "main:app"),
        ("from falcon.asgi import App\ndef make():\n    return App()\n", "Falcon ASGI", "asgi", "main:make()"),
        ("from aiohttp import web\napp = web.Application()\n", "aiohttp", "command", RUN.format("app", "app")),
        (
            "from aiohttp import web\nasync def make():\n    return web.Application()\n",
            "aiohttp",
            "command",
            RUN.format("make", "make()"),
        ),
    ],
)
def test_how_each_framework_is_served(project: Project, text: str, framework: str, key: str, value: str) -> None:
    app = project(main=text)
    assert (app.framework, app.keys[key]) == (framework, value)


def test_an_application_of_another_package_is_none_of_these(tmp_path: Path) -> None:
    (tmp_path / "main.py").write_text("from tornado.web import Application\napp = Application()\n")
    assert recognise(tmp_path) is None


def test_a_module_that_starts_a_server_when_imported(project: Project) -> None:
    app = project(main="from aiohttp import web\napp = web.Application()\nweb.run_app(app)\n")
    assert app.remarks[-1].startswith("main.py starts a server when imported")


LITESTAR = """from litestar import Controller, Litestar, Router, get
@get("/ping")
async def ping() -> str: ...
class Shop(Controller):
    path = "/shop"
    @get("/up")
    async def up(self) -> str: ...
app = Litestar([Router(path="/api", route_handlers=[ping]), Shop])
"""


@pytest.mark.parametrize(
    ("text", "health"),
    [
        (LITESTAR, "/shop/up"),
        (LITESTAR.replace(", Shop]", "]").replace('"/up"', '"/{id:int}"'), "/schema"),
        (LITESTAR.replace('Router(path="/api", route_handlers=[ping])', "ping"), "/ping"),
        (LITESTAR.replace('path = "/shop"', 'path: str = "/"'), "/up"),
    ],
    ids=["controller", "router", "function", "root"],
)
def test_pages_of_litestar(project: Project, text: str, health: str) -> None:
    assert project(main=text).keys["health"] == health
