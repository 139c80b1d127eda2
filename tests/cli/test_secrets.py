"""The commands that set and print the values of secrets."""

import io
import subprocess
import sys

import pytest

from colonnade.cli.common import given_options
from colonnade.cli.main import build
from colonnade.errors import UserError
from colonnade.model.verbs import VERBS
from colonnade.spec import load
from colonnade.spec.secrets.store import read_vault, stored_values
from tests.spec.conftest import ALL, APP, HEAD
from tests.spec.test_rotation import NOW

COMMANDS = '[secrets]\nMAIL = { command = "echo live" }\nPAY = { command = "echo live" }\n'


@pytest.fixture
def spec(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.chdir(tmp_path)
    spec = tmp_path / "colonnade.toml"
    spec.write_text(f'{HEAD}{ALL}{APP}secrets = ["MAIL"]\nenv = {{ MODE = "open" }}\n{COMMANDS}')
    spec.with_suffix(".staging.toml").write_text('[secrets]\nPAY = { command = "echo test" }\n')
    return spec


@pytest.fixture
def secrets(spec, monkeypatch, capsys):
    def run(*words, stdin=""):
        monkeypatch.setattr(sys, "stdin", io.StringIO(stdin))
        monkeypatch.setattr(given_options, "given", {})
        given_options.remember(words)
        build({"secrets": VERBS["secrets"]})(["secrets", *words], standalone_mode=False)
        return capsys.readouterr()

    return run


def test_set_says_what_makes_the_value_live(secrets):
    assert secrets("set", "MAIL", "-e", "staging", stdin="a").err == (
        "MAIL is set in colonnade.staging.secrets.age\nTo make the change live, run: colonnade apply -e staging\n"
    )
    assert 'secrets = ["MAIL", "MIAL"]' in secrets("set", "MIAL", stdin="a").err


def test_a_value_keeps_its_inner_line_ends(secrets, spec):
    secrets("set", "MAIL", stdin="a\r\nb\rc\r\n")
    assert stored_values(load(spec))["MAIL"] == "a\r\nb\rc"


@pytest.mark.parametrize("words", [("set", "MAIL"), ("import", "-")])
def test_a_value_with_which_no_program_starts_is_refused(secrets, spec, words):
    longest, prefix = "x" * 131_066, "MAIL=" if "import" in words else ""
    subprocess.run(["/bin/true"], env={"MAIL": longest}, check=True)
    secrets(*words, stdin=prefix + longest)
    with pytest.raises(UserError, match="MAIL: the value has 131,067 bytes, and Linux passes at most 131,066"):
        secrets(*words, "--yes", stdin=f"{prefix}{longest}x")
    assert stored_values(load(spec))["MAIL"] == longest


def test_get_prints_the_value_of_its_own_environment(secrets, spec):
    secrets("set", "MAIL", stdin="a\x1b[1m\nb\n")
    assert secrets("get", "MAIL") == ("a\x1b[1m\nb\n", "")
    with pytest.raises(UserError, match="the secret MAIL is not set"):
        secrets("get", "MAIL", "-e", "staging")
    assert not load(spec, "staging").secrets_path.exists()


def test_import_stores_secrets_and_names_what_the_spec_lacks(secrets, spec):
    lines = ["MAIL=m", "SECRET_KEY=k", "STRIPE=s", "MODE=closed", "EMPTY="]
    lines += ["DATABASE_URL=old", "HEROKU_POSTGRESQL_RED_URL=old"]
    spec.with_name(".env").write_text("\r\n".join(lines), encoding="utf-16")
    printed = secrets("import", ".env").err
    assert stored_values(load(spec)) == {"MAIL": "m", "SECRET_KEY": "k", "STRIPE": "s"}
    assert printed.count(" is left out: ") == 4
    assert '  [apps.web]\n  secrets = ["MAIL", "SECRET_KEY", "STRIPE"]\nTo make the change live' in printed
    sealed = load(spec).secrets_path.read_bytes()
    assert "MAIL is unchanged" in secrets("import", ".env").err
    assert load(spec).secrets_path.read_bytes() == sealed


def test_import_asks_before_it_replaces_a_value(secrets, spec):
    secrets("set", "MAIL", stdin="live")
    with pytest.raises(UserError, match="confirmation required"):
        secrets("import", "-", stdin="NEW=a\nMAIL=test\n")
    assert stored_values(load(spec)) == {"MAIL": "live"}
    secrets("import", "-", "--yes", stdin="NEW=a\nMAIL=test\n")
    assert stored_values(load(spec)) == {"MAIL": "test", "NEW": "a"}


@pytest.mark.parametrize(("source", "problem"), [("missing", "cannot be read"), ("-", "no variable is left")])
def test_an_import_of_nothing_fails(secrets, spec, source, problem):
    with pytest.raises(UserError, match=problem):
        secrets("import", source, stdin="PORT=80")
    assert not load(spec).secrets_path.exists()


@pytest.mark.parametrize("environment", ["staging", "lab"])
def test_an_environment_gets_the_values_of_production_only_if_asked(secrets, spec, capsys, environment):
    loaded = load(spec, environment)
    with pytest.raises(UserError, match=f"try: colonnade secrets set -e {environment} MAIL"):
        read_vault(loaded, NOW)
    with pytest.raises(UserError, match="confirmation required"):
        secrets("pull", "-e", environment)
    assert "has no command for MAIL" in capsys.readouterr().err
    assert stored_values(loaded) == {}
    secrets("pull", "MAIL", "-e", environment, "--yes")
    assert stored_values(loaded) == {"MAIL": "live"}


def test_own_commands_need_no_confirmation(secrets, spec):
    secrets("pull", "PAY", "-e", "staging")
    secrets("pull")
    assert stored_values(load(spec, "staging")) == {"PAY": "test"}
    assert stored_values(load(spec)) == {"MAIL": "live", "PAY": "live"}
