"""Which commands are recorded, what their events show, and how the servers' copies become one list."""

import pytest

from colonnade.cli.common.recorded_commands import client_name, event_text
from colonnade.cli.events import as_text
from colonnade.observe.events import join_copies

KEY = "SHA256:" + "k" * 43


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("apply -e lab --yes --overwrite --file=x.toml -estaging", "apply --overwrite"),
        ("db export -f site.toml dump --app shop", "db export dump --app shop"),
        ("drain -- a", "drain a"),
        ("db import postgresql://me:hidden@db.example.com/shop --app shop -y", "db import --app shop …"),
        ("db follow --finish postgresql://db.example.com/shop?password=hidden", "db follow --finish …"),
        ("psql --admin -- -c hidden --app hidden", "psql --admin …"),
        ("psql --replica", "psql --replica"),
        ("exec --on=a -- python manage.py hidden", "exec --on=a -- python …"),
        ("exec bash", "exec -- bash"),
        ("exec -- TOKEN=hidden run", "exec …"),
        ("a-new-command -y", "a-new-command"),
        ("patch --dry-run", None),
        ("backup list", None),
    ],
)
def test_an_event_has_the_command_without_what_may_be_secret(line, text):
    assert event_text(line.split()) == text


def test_in_ci_the_client_is_the_person_who_started_the_job(monkeypatch):
    monkeypatch.setenv("GITHUB_ACTOR", "")
    monkeypatch.setenv("GITLAB_USER_LOGIN", "anna")
    assert client_name().startswith("anna@")


def event(run, at, status=None, **more):
    own = {"key": KEY, "address": "198.51.100.7", "operator": "", "deploy_key": "", "command": "apply", "detail": ""}
    return {**own, "run": run, "at": at, "status": status, **more}


def test_copies_are_joined_and_named():
    copies = [
        *(event("first", at) for at in (10.1, 10)),
        event("first", 30, 0, operator="anna", detail="apps.web.host"),
        event("killed", 20, key="SHA256:ben", command="psql"),
        event("failed", 40, 5),
        # A deploy key cannot end an operator's command.
        event("killed", 50, 0, deploy_key="web", command="deploy"),
    ]
    joined = join_copies(copies, {"SHA256:ben": "ben"})
    assert [command.at for command in joined] == [10, 20, 40, 50]
    assert [line[21:] for line in as_text(joined).splitlines()] == [
        "WHO                  FROM          RESULT     COMMAND",
        "anna                 198.51.100.7  ok         apply  (apps.web.host)",
        "ben                  198.51.100.7  not ended  psql",
        "SHA256:kkkkkkkkkkkk  198.51.100.7  exit 5     apply",
        "deploy key of web    198.51.100.7  ok         deploy",
    ]
