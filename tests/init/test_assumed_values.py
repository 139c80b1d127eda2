"""What a spec takes for granted: a login, the contents of an image, paths and addresses."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, assert_only_faulty_is_asked, compose, django, initialised

Files = dict[str, str]
DELETES = f"{FLASK}@app.delete('/notes')\ndef clear(): ...\n"
PRISMA = {"prisma/schema.prisma": "model A {}", "prisma/migrations/1/migration.sql": ""}
STAGES = "FROM node AS build\nFROM node\nCOPY --from=build /out .\n"
CELERY = {"app.py": FLASK, "tasks.py": "app = Celery(broker='a')"}
ROUTE = "re_path('^static/(?P<path>.*)', serve)"
HEALTH = {"app.py": f"{FLASK}@app.get('/healthz')\ndef health(): ..."}
BRANCH = "\nif False:\n    pass\nelif DEBUG:\n    SIZE = 1"


def image(lines: str) -> Files:
    return {"Dockerfile": f"{NODE['Dockerfile']}{lines}\n"}


def rails(production: str) -> Files:
    return NODE | {"Gemfile": "gem 'rails'", "config/environments/production.rb": production}


CASES: list[tuple[str, str, Files, Files]] = [
    ("login", "exposure", NODE | {"README.md": "It has no authentication."}, NODE | {"README.md": "Authentication"}),
    ("login", "exposure", NODE | {"config/a.yml": "enable_auth: false"}, NODE | {"config/a.yml": "enable_auth: true"}),
    ("login", "failure", {"app.py": DELETES}, {"app.py": f"{DELETES}import flask_login"}),
    ("ADMIN_PWD", "exposure", image("ENV ADMIN_PWD=admin"), image("ENV ADMIN_NAME=admin")),
    ("ARG", "review", image("ARG VERSION\nRUN get https://a.test/$VERSION"), image("ARG VERSION\nLABEL v=$VERSION")),
    ("command", "failure", compose({"command": "/shop"}), compose({"command": "/shop"}) | image("COPY a /shop")),
    ("web", "failure", compose({"command": "sleep infinity"}), compose({"command": "node a.js"})),
    ("migrate", "failure", PRISMA | {"Dockerfile": STAGES}, PRISMA | NODE),
    (
        "host",
        "failure",
        rails("default_url_options = {host: 'a.org'}"),
        rails("default_url_options = {host: ENV['A']}"),
    ),
    ("storage s3", "failure", rails("active_storage.service = :s3"), rails("active_storage.service = :local")),
    ("A_SALT", "failure", NODE | {"config/defaults.toml": 'salt = "${A_SALT}"'}, NODE | {"config/defaults.toml": ""}),
    ("A_SALT", "failure", NODE | {"config/hosted.env": "A_SALT=a"}, NODE | {"scripts/a.js": "process.env.A_SALT"}),
    ("USE_HTTPS_ENABLED", "failure", compose({"environment": ["USE_HTTPS_ENABLED=0"]}), NODE),
    ("broker", "failure", CELERY | {"requirements.txt": "celery"}, CELERY | {"requirements.txt": "celery[redis]"}),
    ("live updates", "failure", CELERY | {"requirements.txt": "websockets"}, CELERY | {"requirements.txt": "flask"}),
    ("/healthz", "failure", HEALTH | {"health.py": "status = 503"}, HEALTH | {"health.py": "status = 200"}),
    ("/check-db", "failure", image("HEALTHCHECK CMD get http://a/check-db"), NODE),
    ("routes below /static/", "failure", django(urls=f"a = [{ROUTE}]"), django(urls=f"if DEBUG:\n    a += [{ROUTE}]")),
    ("STATE_FILE", "failure", django("STATE_FILE = TOP / 'a'"), django("STATE_FILE = TOP / 'a'") | {"a": ""}),
    (
        "django-compressor",
        "failure",
        django("A = ['compressor']"),
        django("A = ['compressor']\nCOMPRESS_OFFLINE = True"),
    ),
    (
        "DEBUG",
        "failure",
        django(f"DEBUG = os.getenv('DEBUG') != 'NO'{BRANCH}"),
        django(f"DEBUG = os.getenv('DEBUG') == '1'{BRANCH}"),
    ),
    (
        "`warm up`",
        "failure",
        django() | {"Dockerfile": "FROM python\nCOPY go.sh /bin/wiki\nENTRYPOINT wiki", "go.sh": "warm up"},
        django() | {"Dockerfile": "FROM python\nENTRYPOINT gunicorn", "go.sh": "warm up"},
    ),
]


@pytest.mark.parametrize(("name", "risk", "faulty", "sound"), CASES, ids=[case[0] for case in CASES])
def test_it_is_asked_without_evidence(tmp_path: Path, name: str, risk: str, faulty: Files, sound: Files) -> None:
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)


@pytest.mark.parametrize(
    ("stated", "start"),
    [
        ("Host=db:5432;Username=a;Password=hush;Database=a;", "Host=${DATABASE_HOST};Port=${DATABASE_PORT};Username="),
        ("host=db user=a password=hush dbname=a", "host=${DATABASE_HOST} port=${DATABASE_PORT} user="),
    ],
)
def test_a_connection_string_gets_the_sites_values(tmp_path: Path, stated: str, start: str) -> None:
    result = initialised(tmp_path, compose({"environment": {"STORE": stated}}))
    assert result.app["env"]["STORE"].startswith(start)
    assert "hush" not in result.text


def test_a_connection_string_of_another_party_is_a_secret(tmp_path: Path) -> None:
    files = compose({"environment": {"STORE": "host=db.post.test user=a password=hush dbname=a"}})
    assert initialised(tmp_path, files).app["secrets"] == ["STORE"]


def test_variables_are_read_through_a_helper(tmp_path: Path) -> None:
    env = initialised(tmp_path, django("DEBUG = from_env('DEBUG', '1')\nB = from_env('BROKER_URL', 'a')")).app["env"]
    assert (env["DEBUG"], env["BROKER_URL"]) == ("0", "${REDIS_URL}")


def test_django_below_src(tmp_path: Path) -> None:
    files = django("MEDIA_ROOT = env.str('MEDIA_ROOT', TOP / 'files')", folder="src/")
    files["manage.py"] = files.pop("src/manage.py")
    app = initialised(tmp_path, files).app
    assert (app["path"], app["wsgi"], app["uploads"]) == (".", "wiki.wsgi:application", {"path": "files"})
