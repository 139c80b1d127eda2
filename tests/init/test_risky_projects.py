"""Signs that a spec may not work on the site, each beside a like project without it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import (
    FLASK,
    NODE,
    assert_only_faulty_is_asked,
    compose,
    django,
    flask,
    image,
)

POSTGRES = {"image": "postgres:17"}
LOGIN = "from django.contrib.auth.decorators import login_required\n"
MEDIA = "MEDIA_ROOT = TOP / 'files'\nMEDIA_URL = '/f/'\n"
CELERY = f"{FLASK}tasks = Celery(broker=os.environ['REDIS_URL'])\n"
Files = dict[str, str]


def revision(body: str) -> Files:
    return flask("") | {"alembic.ini": "", "migrations/versions/1.py": f"down_revision = None\nop.{body}"}


def entry(line: str) -> Files:
    return django() | {"wiki/wsgi.py": f"{line}\napplication = get_wsgi_application()"}


def worker(command: str) -> Files:
    return compose({"ports": ["3000"]}, jobs={"build": ".", "command": command})


PAIRS: list[tuple[str, str, Files, Files]] = [
    ("DJANGO_SETTINGS_MODULE", "failure", django() | {"wiki/settings.py": "def helper(): ..."}, django()),
    (
        "DJANGO_SETTINGS_MODULE",
        "failure",
        entry("os.environ['DJANGO_SETTINGS_MODULE'] = 'wiki.settings'"),
        entry("os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'wiki.settings')"),
    ),
    ("django-configurations", "exposure", entry("from configurations.wsgi import get_wsgi_application"), django()),
    ("ENGINE", "failure", django("E = 'tenants.postgresql_backend'"), django("E = 'django.db.backends.postgresql'")),
    ("Q_CLUSTER", "failure", django("Q_CLUSTER = {'hosts': [('redis', 1)]}"), django("Q_CLUSTER = {'orm': 'default'}")),
    (
        "STATIC_ROOT",
        "failure",
        django("STATIC_ROOT = str(TOP) + '/public/'") | {"public/a.css": ""},
        django("STATIC_ROOT = str(TOP) + '/public/'"),
    ),
    (
        "MEDIA_URL",
        "exposure",
        django(MEDIA, LOGIN) | {"wiki/clone.py": "clone(settings.MEDIA_ROOT)"},
        django(MEDIA, f"{LOGIN}static(settings.MEDIA_URL, document_root=settings.MEDIA_ROOT)"),
    ),
    (
        "X-Accel-Redirect",
        "failure",
        flask("", f"{FLASK}h['X-Accel-Redirect'] = '/private/a'"),
        flask("", f"{FLASK}h['X-Accel-Redirect'] = '/-/uploads/a'"),
    ),
    ("wsgi", "destructive", flask("", f"{FLASK}db.drop_all()"), flask("", f"{FLASK}def f(): db.drop_all()")),
    (
        "wiki/own.py",
        "failure",
        django("try:\n  from .own import *\nexcept ImportError:\n  sys.exit(1)"),
        django("try:\n  from .own import *\nexcept ImportError:\n  pass"),
    ),
    (
        "pg_cron",
        "failure",
        NODE | {"README.md": "CREATE EXTENSION pg_cron"},
        NODE | {"README.md": "CREATE EXTENSION pg_cron", "db/1.sql": "CREATE EXTENSION pg_cron"},
    ),
    ("edition of timescaledb", "failure", compose(db={"image": "timescale/timescaledb"}), compose(db=POSTGRES)),
    (
        "v.py",
        "failure",
        flask("") | {"pyproject.toml": "[tool.setuptools_scm]\nwrite_to = 'v.py'"},
        flask("") | {"pyproject.toml": "[tool.setuptools_scm]\nwrite_to = 'v.py'", "v.py": ""},
    ),
    (
        "needs/prod.txt",
        "failure",
        flask("") | {"README.md": "pip install -r needs/prod.txt"},
        flask("") | {"README.md": "pip install -r requirements/prod.txt"},
    ),
    (
        "DATABASE_REPLICA_URL",
        "review",
        NODE | {"db.js": "env.DATABASE_REPLICA_URL"},
        NODE | {"db.js": "env.DATABASE_URL"},
    ),
    (
        "WORKDIR",
        "failure",
        image("WORKDIR /app\nCOPY . .\nWORKDIR /data", Gemfile="gem 'rails'"),
        image("WORKDIR /tmp\nWORKDIR /app\nCOPY . .", Gemfile="gem 'rails'"),
    ),
    (
        "build",
        "failure",
        {"Dockerfile": "FROM ruby\nCMD serve", "ui/package.json": '{"scripts": {"build": "vite"}}'},
        {"Dockerfile": "FROM ruby\nRUN yarn build\nCMD serve", "ui/package.json": '{"scripts": {"build": "vite"}}'},
    ),
    (
        "settings",
        "failure",
        django() | {"Dockerfile": "FROM python\nENV DJANGO_SETTINGS_MODULE=live.settings"},
        django() | {"Dockerfile": "FROM python\nENV DJANGO_SETTINGS_MODULE=wiki.settings"},
    ),
    (
        "of bot",
        "failure",
        compose({"ports": ["3000"]}, bot={"build": ".", "command": "node bot.js", "ports": ["81"]}),
        compose({"ports": ["3000"]}, bot={"build": ".", "command": "node bot.js"}),
    ),
    ("python-magic", "failure", flask("python-magic==1"), flask("python-magic-bin==1")),
    (
        "Python 3.9",
        "review",
        flask("") | {"Dockerfile": "FROM python:3.9"},
        flask("") | {"Dockerfile": "FROM python:3.13"},
    ),
    ("driver", "failure", flask("sqlalchemy"), flask("sqlalchemy\npsycopg")),
    (
        "driver",
        "failure",
        {"app.py": FLASK, "setup.cfg": "install_requires = sqlalchemy\n[options.extras_require]\npg = psycopg"},
        {"app.py": FLASK, "setup.cfg": "install_requires = sqlalchemy\n  psycopg"},
    ),
    ("connection to Valkey", "failure", flask("redis"), flask("redis", f"{FLASK}os.environ['REDIS_URL']")),
    ("processes.queue", "failure", flask("redis", CELERY), flask("celery[redis]", CELERY)),
    ("queues of Celery", "failure", flask("", f"{CELERY}tasks.conf.task_routes = {{}}"), flask("", CELERY)),
    ("migration", "failure", revision("add_column('a')"), revision("create_table('a')")),
    (
        "rights of the migration",
        "failure",
        NODE | {"db/1.sql": "ALTER EXTENSION cube UPDATE"},
        NODE | {"db/1.sql": "CREATE EXTENSION cube"},
    ),
    ("beside the app's own", "failure", NODE | {"db.js": "run('CREATE DATABASE a')"}, NODE | {"db.js": "run('b')"}),
    (
        "wsgi",
        "failure",
        flask("") | {"gunicorn.conf.py": "wsgi_app = 'routes:app'"},
        flask("") | {"gunicorn.conf.py": "wsgi_app = 'app:app'"},
    ),
    (
        "dependencies",
        "failure",
        flask("") | {"shop/static/package.json": '{"dependencies": {"a": "1"}}'},
        flask("") | {"static/a/package.json": '{"dependencies": {"a": "1"}}'},
    ),
    (
        "STORE_PATH",
        "failure",
        flask("") | {"Dockerfile": "FROM python\nCMD ./start.sh", "start.sh": "export STORE_PATH=/x"},
        flask("") | {"Dockerfile": "FROM python\nCMD ./start.sh", "other.sh": "export STORE_PATH=/x"},
    ),
    ("dist/", "failure", image("COPY --chown=1 dist/ /app"), image("COPY --from=build dist/ /app")),
    (
        "9000",
        "failure",
        image("COPY nginx.conf /etc") | {"nginx.conf": "fastcgi_pass 127.0.0.1:9000;"},
        image("") | {"nginx.conf": "fastcgi_pass 127.0.0.1:9000;"},
    ),
    (
        "health",
        "failure",
        image("HEALTHCHECK CMD curl http://localhost:2019/metrics"),
        image("HEALTHCHECK CMD curl http://localhost:80/metrics"),
    ),
    (
        "migration of ENTRYPOINT",
        "failure",
        image("COPY boot.sh /bin/begin\nENTRYPOINT begin") | {"boot.sh": "shop migrate"},
        image("COPY boot.sh /bin/other\nENTRYPOINT begin") | {"boot.sh": "shop migrate"},
    ),
    (
        "env.SERVER_NAME",
        "failure",
        compose({"environment": {"SERVER_NAME": "localhost"}}) | {"Caddyfile": "{$SERVER_NAME} {\n}"},
        compose({"environment": {"SERVER_NAME": "localhost"}}),
    ),
    ("ADMIN_USERS", "failure", compose({"environment": {"ADMIN_USERS": "a"}}), compose({"environment": {"B": "a"}})),
    ("processes.jobs", "failure", worker("wait-for web:3000 -- work"), worker("work --every 1:30")),
    ("jobs", "failure", worker("sh -c 'npm run migrate && npm start'"), worker("npm run migrate")),
    (
        "./seed",
        "failure",
        compose(db=POSTGRES | {"volumes": ["./seed:/docker-entrypoint-initdb.d"]}),
        compose(db=POSTGRES | {"volumes": ["./seed:/var/lib/postgresql"]}),
    ),
    (
        "WORKDIR",
        "failure",
        NODE | {"backend/composer.json": "laravel/framework"},
        NODE | {"composer.json": "laravel/framework"},
    ),
    ("login", "exposure", NODE | {"README.md": "Never expose it to the internet."}, NODE | {"README.md": "Expose it."}),
    (
        "/srv/shop",
        "data loss",
        compose({"volumes": ["./shop:/srv/shop"]}) | {"shop/uploaded.py": ""},
        compose({"volumes": ["./shop:/srv/shop"]}) | {"shop/__init__.py": ""},
    ),
]


@pytest.mark.parametrize(("name", "risk", "faulty", "sound"), PAIRS, ids=[pair[0] for pair in PAIRS])
def test_it_is_asked_only_with_the_sign(tmp_path: Path, name: str, risk: str, faulty: Files, sound: Files) -> None:
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)
