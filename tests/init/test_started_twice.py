"""Each project is started by its Procfile, as a dyno does it, and by the spec of `init`. The same must answer."""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from http.client import HTTPConnection
from pathlib import Path

import pytest
from uv import find_uv_bin

from colonnade.build.app_servers import DRIVER, PACKAGES
from colonnade.cli.init import init
from colonnade.components.app.environment import environment
from colonnade.spec import load
from colonnade.spec.checks.unanswered import refuse_unanswered
from tests.init.projects import write
from tests.sites import VAULT, design_of

pytestmark = [pytest.mark.slow, pytest.mark.timeout(300)]

SHOP = """import os
from flask import Flask, request

def create_app(stage="development"):
    app = Flask(__name__)
    app.add_url_rule("/", "front", lambda: [stage, request.environ.get("guard"), os.getenv("MODE"), os.getenv("COIN")])
    return app
"""
FLASK = {"shop.py": f"{SHOP}\napp = create_app()\n"}
GUARD = "from shop import app\ndef guarded(environ, respond):\n    return app(environ | {'guard': 'live'}, respond)\n"
HEAD = "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')\n"
DJANGO = {
    "manage.py": HEAD,
    "shop/__init__.py": "",
    "shop/wsgi.py": f"{HEAD}from django.core.wsgi import get_wsgi_application as get\napplication = get()\n",
    "shop/asgi.py": f"{HEAD}from django.core.asgi import get_asgi_application as get\napplication = get()\n",
    "shop/settings.py": """import os
SECRET_KEY, ALLOWED_HOSTS = "key", ["*"]
ROOT_URLCONF = "shop.urls"
MEDIA_ROOT = "media"
MEDIA_URL = os.environ.get("FILES", "/media/")
PAYMENTS = "sandbox"
""",
    "shop/urls.py": """from django.conf import settings
from django.http import JsonResponse
from django.urls import path
def front(request):
    return JsonResponse([type(request).__name__, settings.PAYMENTS, settings.MEDIA_URL], safe=False)
urlpatterns = [path("", front)]
""",
}
HOSTED = DJANGO | {"shop/hosted.py": "from shop.settings import *\nPAYMENTS = 'live'\n"}
ON_DYNO = DJANGO["shop/settings.py"] + "if 'DYNO' in os.environ:\n    PAYMENTS = 'live'\n"
STARLETTE = """from starlette.applications import Starlette
from starlette.responses import JSONResponse
app = Starlette()
async def both(scope, receive, send):
    await (JSONResponse(["live"]) if scope["type"] == "http" else app)(scope, receive, send)
"""
PLAIN = "def application(environ, respond):\n    respond('200 OK', [])\n    return [b'[\"live\"]']\n"
HOOK = "import os\ndef post_fork(server, worker):\n    os.environ['MODE'] = 'live'\n"
STEPS = {"migrate.sh": "echo tables >>$STEPS", "release.sh": "sh migrate.sh\necho live >>$STEPS", "alembic.ini": ""}
PROJECTS = {
    "factory": ("gunicorn \"shop:create_app('live')\"", {"shop.py": SHOP}),
    "wrapped": ("gunicorn live:guarded", FLASK | {"live.py": GUARD}),
    "around": ("uvicorn main:both --host 0.0.0.0 --port $PORT", {"main.py": STARLETTE}),
    "inline": ("MODE=live gunicorn shop:app --env 'COIN=a b' --threads 8", FLASK),
    "script": ("bash start.sh", FLASK | {"start.sh": "set -e\nexport MODE=live\nexec gunicorn \\\n  shop:app"}),
    "computed": ("bash start.sh", FLASK | {"start.sh": "export MODE=$(echo live)\nexec gunicorn shop:app"}),
    "hook": ("gunicorn shop:app", FLASK | {"gunicorn.conf.py": HOOK}),
    "folder": (
        "gunicorn --chdir site live:guarded",
        {"site/shop.py": FLASK["shop.py"], "site/live.py": GUARD, "app.py": SHOP},
    ),
    "no framework": ("gunicorn plain", {"plain.py": PLAIN}),
    "release": ("gunicorn shop:app\nrelease: sh release.sh", FLASK | STEPS),
    "asgi": ("gunicorn shop.asgi:application -k uvicorn_worker.UvicornWorker -e FILES=/live/", DJANGO),
    "settings": ("gunicorn shop.wsgi --env DJANGO_SETTINGS_MODULE=shop.hosted", HOSTED),
    "own module": ("gunicorn serve", HOSTED | {"serve.py": DJANGO["shop/wsgi.py"].replace(".settings", ".hosted")}),
    "dyno": ("gunicorn shop.wsgi", DJANGO | {"shop/settings.py": ON_DYNO}),
}
"""Only the declared start has the word `live` in its answer."""


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    folder = tmp_path_factory.mktemp("packages")
    names = ["flask", "django", "uvicorn-worker", DRIVER, *(pins[0] for pins in PACKAGES.values())]
    subprocess.run(
        [find_uv_bin(), "pip", "install", "-q", "--python", sys.executable, "--target", folder, *names], check=True
    )
    return {"PYTHONPATH": f".:{folder}", "PATH": f"{folder}/bin:{Path(sys.executable).parent}:{os.defpath}"}


def answer_of(folder, release, web, variables):
    """Runs both commands, and returns the front page with the steps that have run."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    (steps := folder / "steps").write_text("")
    variables = variables | {"PORT": str(port), "STEPS": str(steps), "HOME": str(folder)}
    subprocess.run(["sh", "-c", release or ":"], cwd=folder, env=variables, check=True)
    with subprocess.Popen(web, cwd=folder, env=variables, start_new_session=True) as server:
        try:
            while server.poll() is None:
                with (
                    contextlib.suppress(ConnectionError),
                    contextlib.closing(HTTPConnection("127.0.0.1", port)) as client,
                ):
                    client.request("GET", "/", headers={"Host": "shop.example.com"})
                    return json.load(client.getresponse()), steps.read_text()
                time.sleep(0.1)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(server.pid, signal.SIGKILL)
    pytest.fail(f"{web} has ended")


def by_procfile(folder, packages):
    lines = dict(re.findall(r"(\w+): (.*)", (folder / "Procfile").read_text()))
    web = ["bash", "-c", f"[ ! -f .profile ] || . ./.profile; {lines['web']}"]
    return answer_of(folder, lines.get("release"), web, packages | {"DYNO": "web.1"})


def by_spec(spec, packages):
    layout = design_of(load(spec).site, VAULT).layout
    (app,) = layout.site.apps
    granian = f"granian --port $PORT --interface {'asgi' if app.asgi else 'wsgi'} {app.asgi or app.wsgi}"
    return answer_of(
        app.path, app.migrate, ["sh", "-c", app.command or granian], packages | dict(environment(layout, app))
    )


@pytest.mark.parametrize(("line", "files"), PROJECTS.values(), ids=PROJECTS)
def test_the_spec_starts_what_the_procfile_starts(tmp_path, packages, monkeypatch, line, files):
    spec = write(tmp_path / "shop", files | {"Procfile": f"web: {line}\n", "requirements.txt": "gunicorn\n"})
    declared = by_procfile(spec.parent, packages)
    assert "live" in str(declared)
    for stream in (sys.stdin, sys.stderr):
        monkeypatch.setattr(stream, "isatty", lambda: True)
    monkeypatch.setattr("typer.confirm", lambda text, **_: "DYNO" in text or pytest.fail(text))
    init(spec)
    refuse_unanswered(spec)
    assert by_spec(spec, packages) == declared
