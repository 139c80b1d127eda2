"""Commands that cannot work on the site, and ports that it closes or that workers share."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, compose, initialised

PROCFILE = {"app.py": FLASK, "Procfile": "worker: python work.py\nrecount: python recount.py"}


def test_an_entry_of_a_procfile_may_run_only_on_request(tmp_path: Path) -> None:
    result = initialised(tmp_path, PROCFILE | {"work.py": "", "recount.py": ""})
    assert (list(result.app["processes"]), result.risks) == (["worker"], {"recount": "failure"})


def test_a_formation_shows_that_it_always_runs(tmp_path: Path) -> None:
    formation = {"app.json": json.dumps({"formation": {"recount": {"quantity": 1}}})}
    assert list(initialised(tmp_path, PROCFILE | formation).app["processes"]) == ["worker", "recount"]


@pytest.mark.parametrize(
    ("script", "is_asked"),
    [
        ('if [ "$1" = serve ]; then node index.js; else exit 1; fi', True),
        ('for word in "$@"; do check $word; done\nnode index.js', True),
        ('if [ "$1" = serve ]; then node index.js; else exec "$@"; fi', False),
        ('exec sh -c "$1"', False),
    ],
)
def test_an_entry_point_that_only_reads_its_arguments(tmp_path: Path, script: str, is_asked: bool) -> None:
    image = {"Dockerfile": 'FROM node\nENTRYPOINT ["/start.sh"]', "start.sh": script, "Procfile": "worker: node w.js"}
    assert ("ENTRYPOINT" in initialised(tmp_path, image).risks) == is_asked


@pytest.mark.parametrize(
    ("name", "files"),
    [
        ("for mail", NODE | {"config/production.rb": "mailer.smtp_settings = { address: 'mail.example.net' }"}),
        ("for LDAP", {"app.py": FLASK, "requirements.txt": "flask\nldap3"}),
        ("env.STATS_PORT", compose({"environment": {"STATS_PORT": "9100"}})),
    ],
)
def test_a_port_is_asked(tmp_path: Path, name: str, files: dict[str, str]) -> None:
    assert name in initialised(tmp_path, files).risks


def test_the_port_of_the_app_or_of_another_host_is_not(tmp_path: Path) -> None:
    variables = {"HTTP_PORT": "3000", "FEED_HOST": "feed", "FEED_PORT": "9000"}
    assert not initialised(tmp_path, compose({"environment": variables, "ports": ["3000"]})).risks


def test_flask_migrates_only_with_scripts(tmp_path: Path) -> None:
    result = initialised(tmp_path, {"app.py": f"{FLASK}Migrate(app)", "requirements.txt": "psycopg"})
    assert ("migrate" in result.app, result.risks["migrations"]) == (False, "failure")


def test_a_page_of_the_framework_may_be_turned_off(tmp_path: Path) -> None:
    code = "from fastapi import FastAPI\napp = FastAPI(docs_url=None)\nif OPEN:\n  @app.get('/docs')\n  def docs(): ..."
    assert initialised(tmp_path, {"main.py": code}).risks["health page"] == "failure"


def test_a_health_page_that_queries_is_asked(tmp_path: Path) -> None:
    files = {"fly.toml": "[checks.up]\npath = '/health'", "routes/health.ts": "await prisma.note.count()"}
    assert initialised(tmp_path, NODE | files).risks["/health"] == "failure"


@pytest.mark.parametrize(
    ("name", "files"),
    [
        ("src/files.ts", NODE | {"src/files.ts": "const storage = diskStorage({ destination: './files' })"}),
        ("bundles.py", {"app.py": FLASK, "bundles.py": "css = Bundle('a.scss', output='a.css')"}),
        ("sass", {"app.py": FLASK, "Dockerfile": "FROM python\nRUN gem install sass"}),
    ],
)
def test_what_a_library_writes_or_runs_is_asked(tmp_path: Path, name: str, files: dict[str, str]) -> None:
    assert initialised(tmp_path, files).risks[name] == "failure"


def test_an_image_for_development_gives_way_to_the_usual_one(tmp_path: Path) -> None:
    files = compose({"build": {"context": ".", "dockerfile": "Dockerfile.dev"}, "command": "bin/dev"})
    app = initialised(tmp_path, files | {"Dockerfile.dev": "FROM node"}).app
    assert (app["dockerfile"], app.get("command")) == ("Dockerfile", None)


def test_code_for_local_storage_and_routes_with_markup_are_read(tmp_path: Path) -> None:
    files = {"store/local/save.go": "os.Create(name)", "app/routes/note.tsx": "writeFile(name)"}
    for_developers = {"config/local.js": "writeFile(name)"}
    risks = initialised(tmp_path, NODE | files | for_developers).risks
    assert risks.keys() & (files | for_developers) == files.keys()


def test_celery_needs_a_queue_before_its_worker_is_known(tmp_path: Path) -> None:
    assert initialised(tmp_path, {"app.py": f"{FLASK}import celery"}).app["cache"] == {"queue": True}
