"""All that a project declares is used, left out or open, and a dangerous question stops `check`."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from colonnade.cli.apply import apply
from colonnade.cli.check import check
from colonnade.cli.deploy import deploy
from colonnade.cli.init import init
from colonnade.errors import UserError
from colonnade.spec import load
from colonnade.spec.checks.unanswered import refuse_unanswered
from tests.init.projects import FLASK, NODE, PYTHON_IMAGE, compose, initialised, write

SEED = compose(fill={"build": ".", "command": "npm run seed"})
DECLARED = {
    **compose(
        {
            "environment": {"COLOUR": "red", "API_TOKEN": "t"},
            "volumes": ["pics:/srv/pictures", "more:/srv/exports", ".:/srv"],
            "ports": ["80:3000", "9229:9229"],
            "made_up": "1",
        },
        mailer={"build": ".", "command": "node mail.js", "environment": {"SPEED": "9"}, "shm_size": "1g"},
        tool={"build": ".", "command": "node tool.js", "profiles": ["tools"]},
        pg={"image": "postgis/postgis:17"},
        broker={"image": "rabbitmq:4"},
    ),
    "Procfile": "clock: node clock.js\n",
    "app.json": '{"env": {"REGION": {}}, "buildpacks": []}',
    "render.yaml": "",
    "compose.prod.yaml": "",
    "deploy/wiki.service": "",
}
NAMES = """COLOUR API_TOKEN /srv/pictures /srv/exports /srv 3000 9229 web.made_up mailer SPEED
    mailer.shm_size tool pg postgis broker Procfile app.json render.yaml compose.prod.yaml
    deploy/wiki.service Dockerfile compose.yaml"""


@pytest.mark.parametrize("source", [{}, {"app.py": FLASK} | PYTHON_IMAGE], ids=["image", "Python"])
def test_nothing_that_is_declared_is_missing(tmp_path: Path, source: dict[str, str]) -> None:
    result = initialised(tmp_path, DECLARED | source, "compose.yaml")
    assert set(NAMES.split()) - {entry["name"] for entry in result.account} == set()


def test_the_spec_names_the_source_of_a_value(tmp_path: Path) -> None:
    text = initialised(tmp_path, DECLARED).text
    assert 'COLOUR = "red"  # from compose.yaml\n' in text
    assert 'mailer = "node mail.js"  # from compose.yaml\n' in text


@pytest.mark.parametrize("command", [check, apply, deploy])
def test_a_dangerous_question_is_refused_until_its_line_is_gone(tmp_path, monkeypatch, command) -> None:
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    result, path = initialised(tmp_path, SEED), tmp_path / "colonnade.toml"
    assert "processes" not in result.app
    with pytest.raises(
        UserError, match=r"colonnade.toml:\d+:1: unanswered: data may be deleted by fill .*`npm run seed`"
    ):
        command(path)
    path.write_text("\n".join(line for line in result.text.splitlines() if "UNANSWERED" not in line))
    refuse_unanswered(path)


def answer(monkeypatch: pytest.MonkeyPatch, yes: bool) -> None:
    for stream in (sys.stdin, sys.stderr):
        monkeypatch.setattr(stream, "isatty", lambda: True)
    monkeypatch.setattr("typer.confirm", lambda *_, **__: yes)


@pytest.mark.parametrize(("yes", "commands"), [(True, ["npm run seed"]), (False, [])])
def test_a_terminal_is_asked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, yes: bool, commands: list[str]) -> None:
    answer(monkeypatch, yes)
    init(path := write(tmp_path, SEED))
    refuse_unanswered(path)
    assert [process.command for process in load(path).site.apps[0].processes] == commands


def test_no_does_not_settle_a_question_about_data(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, False)
    init(path := write(tmp_path, compose({"volumes": ["state:/data"]})))
    with pytest.raises(UserError, match="files in /data"):
        refuse_unanswered(path)


@pytest.mark.parametrize(
    ("web", "key"),
    [
        ({"environment": ["log.level=1"]}, "env"),
        ({"environment": {"api.key": "x"}}, "secrets"),
        ({"environment": {"A\nB": "x"}}, "env"),
        ({"command": "sh -c 'a\nb'"}, "command"),
        ({"ports": ["99999"]}, "port"),
        ({"volumes": ["v:/my uploads"]}, "uploads"),
        ({"build": {"context": "nowhere", "target": "x"}}, "path"),
        ({"build": {"dockerfile": "Missing"}}, "dockerfile"),
        ({"build": {"args": {"a-b": "1"}}}, "build_args"),
    ],
)
def test_a_value_that_no_spec_takes_is_refused_with_its_line(tmp_path: Path, web: dict[str, object], key: str) -> None:
    init(path := write(tmp_path, compose(web)))
    with pytest.raises(UserError, match=rf"colonnade.toml:\d+:\d+: apps.web.{key}"):
        load(path)


def test_values_of_the_wrong_type_are_left_out(tmp_path: Path) -> None:
    web = {"ports": {"a": []}, "volumes": 5, "healthcheck": "x", "env_file": [[]], "depends_on": 1}
    assert initialised(tmp_path, compose(web)).state("{'a': []}") == "left out"


def test_a_long_name_is_cut_without_a_hyphen_at_its_end(tmp_path: Path) -> None:
    assert initialised(tmp_path / f"1{'a' * 25}-b", NODE).spec["name"] == f"site-1{'a' * 25}"


def test_files_are_named_where_no_app_is_found(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    init(write(tmp_path, {"Procfile": "web: node index.js\n"}))
    assert "these files were not read: Procfile" in capsys.readouterr().err
