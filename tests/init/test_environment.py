"""Variables: what the site fills in, what stays, and what is asked."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.init.formats.interpolation import Unresolved, assignments, interpolate
from tests.init.projects import FLASK, PYTHON_IMAGE, compose, django, initialised
from tests.init.test_django import OF_DJANGO

SERVICES = {"pg": {"image": "postgres:18"}, "kv": {"image": "valkey/valkey"}, "index": {"image": "solr:9"}}


@pytest.mark.parametrize(
    ("name", "stated", "value"),
    [
        ("DB_HOST", "pg:5432", "${DATABASE_HOST}:${DATABASE_PORT}"),
        ("SESSIONS_HOST", "kv", "${VALKEY_HOST}"),
        ("DATABASE_URL", "postgres://a:b@pg/c?sslmode=require", "${DATABASE_URL}?sslmode=disable"),
        ("DEBUG", "False", "False"),
        ("DEBUG", "True", "False"),
        ("APP_DEBUG", "yes", "no"),
        ("USE_TOKENS", "true", "true"),
        ("COMPOSE_REDIS", "1", "1"),
        ("THEME", "index", "index"),
        ("PATTERN", "$${user}", "$${user}"),
    ],
)
def test_a_value(tmp_path: Path, name: str, stated: str, value: str) -> None:
    result = initialised(tmp_path, compose({"environment": {name: stated}}, **SERVICES))
    assert (result.app["env"], result.state(name)) == ({name: value}, "used")


@pytest.mark.parametrize(
    ("name", "stated"),
    [
        ("SEARCH_URL", "http://index:8983"),
        ("HOOK", "http://localhost:9/x"),
        ("API", "http://web:80"),
        ("DATABASE_URL", "mysql://a:b@c/d"),
    ],
)
def test_an_address_that_the_site_lacks_is_open(tmp_path: Path, name: str, stated: str) -> None:
    result = initialised(tmp_path, compose({"environment": {name: stated}}, **SERVICES))
    assert (result.app.get("env"), result.risks[name]) == (None, "failure")


def test_an_empty_token_is_no_required_secret(tmp_path: Path) -> None:
    result = initialised(tmp_path, compose({"environment": {"PUSH_TOKEN": ""}}))
    assert (result.app["env"], "secrets" in result.app) == ({"PUSH_TOKEN": ""}, False)


def test_secrets_of_others_are_neither_copied_nor_replaced(tmp_path: Path) -> None:
    values = {"STATS_URL": "postgres://a:hush@stats.example.org/b", "S3_SECRET_KEY": "hush", "SMTP_PASS": "hush"}
    result = initialised(tmp_path, compose({"environment": values}))
    assert result.app["secrets"] == list(values)
    assert "hush" not in result.text + str(result.account)


def test_another_code_page_is_refused_in_a_value_only(tmp_path: Path) -> None:
    files = compose({"env_file": "a.env"})
    (tmp_path / "a.env").write_bytes("SIZE=1\nCITY=Zürich".encode("cp1252"))
    with pytest.raises(UserError, match=r"a.env:2:7: not UTF-8 text .*Windows-1252"):
        initialised(tmp_path, files)
    (tmp_path / "a.env").write_bytes("SIZE=1\n# Zürich".encode("cp1252"))
    assert initialised(tmp_path, files).app["env"] == {"SIZE": "1"}


def test_the_parts_beside_a_host_get_the_values_of_its_service(tmp_path: Path) -> None:
    result = initialised(tmp_path, compose({"environment": {"JOBS_HOST": "kv", "JOBS_PASSWORD": "x"}}, **SERVICES))
    assert result.app["env"]["JOBS_PASSWORD"] == "${VALKEY_PASSWORD}"


def test_variables_of_another_database_do_not_get_postgresql(tmp_path: Path) -> None:
    values = {"WIKI_DB_HOST": "my", "WIKI_DB_PASSWORD": "x", "WIKI_DB_NAME": "wiki"}
    result = initialised(tmp_path, compose({"environment": values}, my={"image": "mysql:9"}))
    assert "${DATABASE" not in result.text
    assert set(result.risks) == {"my", *values}


def test_variables_of_the_source(tmp_path: Path) -> None:
    source = """
os.environ["WIKI_SECRET_KEY"], os.environ["MOLLIE_SECRET_KEY"], os.getenv("DEBUG", False)
os.getenv("LOCKS", "redis://localhost/2"), os.getenv("LINKS", "http://localhost:5000")
if os.getenv("USE_LDAP"):
    os.environ["LDAP_PASSWORD"]
"""
    result = initialised(tmp_path / "wiki", {"app.py": FLASK + source})
    assert result.app["env"] == {"LOCKS": "${REDIS_URL}"}
    assert result.app["secrets"] == ["WIKI_SECRET_KEY", "MOLLIE_SECRET_KEY"]
    assert result.risks == {"LINKS": "failure"}


def test_what_compose_takes_from_its_env_file_is_a_question(tmp_path: Path) -> None:
    environment = {"SIGNUP": "${SIGNUP-1}", "MODE": None, "HOOK": f"${{HOOK:-{'b' * 5}}}"}
    files = compose({"environment": environment}) | {".env": f"SIGNUP=0\nMODE=live\nHOOK={'a' * 30}\n"}
    result = initialised(tmp_path, files)
    assert (result.app.get("env"), list(result.risks)) == (None, ["SIGNUP", "MODE", "HOOK"])


@pytest.mark.parametrize(
    ("text", "value"),
    [("${X:-${Y:-z}}!", "z!"), ("${E-a}", ""), ("${E:-a}", "a"), ("${A:+b}${X+c}", "b"), ("$A$$A ${A:?no}", "1$A 1")],
)
def test_interpolation(text: str, value: str) -> None:
    result = interpolate(text, {"A": "1", "E": ""})
    assert (result, isinstance(result, Unresolved)) == (value, False)


def test_a_file_of_variables() -> None:
    text = 'A="x\\n\\"y\\""\nB=\'$one\nC=two\'\na.b=c # d\nD: e\n# F=1\n'
    assert assignments(text) == {"A": 'x\n"y"', "B": "$one\nC=two", "a.b": "c", "D": "e"}


def test_a_file_of_variables_expands_no_secret() -> None:
    values = assignments('HOST=a\nTOKEN=b\nURL="//${HOST}/\\$x"\nLINK=//${TOKEN}\n')
    assert (values["URL"], values["LINK"], type(values["LINK"])) == ("//a/$x", "//${TOKEN}", Unresolved)


def test_a_name_gives_no_value(tmp_path: Path) -> None:
    source = f"{FLASK}class Settings(BaseSettings):\n    DATABASE_SERVER: AnyUrl\nos.getenv('TALKS_REDIS')"
    result = initialised(tmp_path / "alone", {"app.py": source})
    assert ("env" in result.app, result.risks) == (False, {"DATABASE_SERVER": "failure"})
    with_example = {"app.py": source, ".env.example": "DATABASE_SERVER=postgres://localhost/shop"}
    assert initialised(tmp_path / "shown", with_example).app["env"] == {"DATABASE_SERVER": "${DATABASE_URL}"}


def test_djangos_setting_shows_what_its_variable_means(tmp_path: Path) -> None:
    settings = """
SECRET_KEY, ALLOWED_HOSTS = os.environ["A"], os.environ["B"].split(" ")
CSRF_TRUSTED_ORIGINS = [f"https://{os.getenv('C')}"]
DATABASES = {"default": {"HOST": os.getenv("D", "localhost"), "PORT": int(env("E"))}}
"""
    needed = {"A": "${SECRET_KEY}", "B": "${DOMAIN}", "E": "${DATABASE_PORT}"}
    from_source = initialised(tmp_path / "source", django(settings)).app["env"]
    assert from_source == needed | OF_DJANGO
    assert initialised(tmp_path / "image", django(settings) | PYTHON_IMAGE).app["env"] == needed | {
        "D": "${DATABASE_HOST}"
    }
