"""What would give a spec that passes `check` and is wrong: each becomes a value or a question."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, compose, django, initialised

RAILS = NODE | {"Gemfile": "gem 'rails'\n"}
DOCUMENTS = "from django.contrib.auth.decorators import login_required\nfile = models.FileField()\n"
QUESTIONS = {
    "migrations": ("failure", NODE | {"Cargo.toml": 'sqlx = { features = ["postgres"] }'}),
    "migration of CMD": ("failure", {"Dockerfile": "FROM node\nCMD npm run migrate && npm start"}),
    "migration of ENTRYPOINT": ("failure", {"Dockerfile": "FROM a\nENTRYPOINT /go.sh", "bin/go.sh": "a migrate\n$@"}),
    "migration of web": ("failure", compose({"command": "sh -c 'a --upgrade && a'"})),
    "ENTRYPOINT": ("failure", {"Dockerfile": 'FROM a\nENTRYPOINT ["/serve"]', "Procfile": "worker: send"}),
    "DB_TYPE": ("data loss", {"Dockerfile": "FROM a\nENV A=1 \\\n DB_TYPE=sqlite3"}),
    "sqlite3": ("data loss", RAILS | {"config/database.yml.sample": "production:\n  adapter: sqlite3"}),
    "SENDER": ("failure", compose({"environment": {"SENDER": "a@example.com"}})),
    "/app/.env": ("failure", compose({"volumes": ["./.env:/app/.env"]})),
    "MEDIA_URL": ("exposure", django("MEDIA_ROOT = 'media'\nMEDIA_URL = '/media/'") | {"deals/models.py": DOCUMENTS}),
}


@pytest.mark.parametrize("name", QUESTIONS)
def test_it_is_asked(tmp_path: Path, name: str) -> None:
    risk, files = QUESTIONS[name]
    assert initialised(tmp_path, files).risks.get(name) == risk


@pytest.mark.parametrize("name", [".env.example", ".example.env", "app.env.sample"])
def test_an_example_gives_only_values_of_the_site(tmp_path: Path, name: str) -> None:
    text = "DB_URL=postgres://localhost/a\nAPP_URL=http://localhost\nLEVEL=debug\nJWT_SECRET=x\nSMTP_PORT=25\nA_KEY=\n"
    result = initialised(tmp_path, NODE | {name: text})
    assert result.app["env"] == {"DB_URL": "${DATABASE_URL}"}
    assert result.risks == {"APP_URL": "failure", "JWT_SECRET": "review"}
    assert "firewall" not in result.spec


def test_phoenix_never_gets_the_short_key_of_the_site(tmp_path: Path) -> None:
    files = {"compose.yaml": "services: {web: {image: a}}", "mix.exs": "{:phoenix,", ".env.dist": "SECRET_KEY_BASE=x"}
    app = initialised(tmp_path, files).app
    assert (app["secrets"], "SECRET_KEY_BASE" in app["env"]) == (["SECRET_KEY_BASE"], False)


def test_a_file_of_a_secret_is_a_question(tmp_path: Path) -> None:
    result = initialised(tmp_path, compose({"environment": {"MAIL_LOGIN_FILE": "/run/secrets/b"}}))
    assert "env" not in result.app and 'secrets = ["MAIL_LOGIN"]' in result.text.partition("# open:")[2]


def test_a_switch_is_no_address(tmp_path: Path) -> None:
    assert "env" not in initialised(tmp_path, {"app.py": f"{FLASK}os.getenv('MOCK_REDIS')"}).app


def test_a_port_in_a_variable_of_the_dockerfile(tmp_path: Path) -> None:
    assert initialised(tmp_path, {"Dockerfile": "FROM a\nARG A=81\nENV B ${A}\nEXPOSE $B/tcp"}).app["port"] == 81


@pytest.mark.parametrize(
    ("name", "has_default", "is_read"),
    [
        ("docker/compose.yaml", False, True),
        ("compose.example.yml", False, True),
        ("compose.example.yml", True, False),
        ("compose.postgres.yml", True, True),
        ("docker-compose.prod.yml", True, True),
        ("compose.dev.yml", False, False),
    ],
)
def test_which_compose_file_is_read(tmp_path: Path, name: str, has_default: bool, is_read: bool) -> None:
    text = "services:\n  db: {image: postgres}\n  web: {image: a, environment: [A=1]}"
    app = initialised(tmp_path, (compose() if has_default else NODE) | {name: text}).app
    assert (app["dockerfile"], "env" in app) == ("Dockerfile", is_read)
