"""A developer's line in the spec: who counts as that developer, and what an apply does when the line is gone."""

from __future__ import annotations

import subprocess
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import asyncssh
import pytest

from colonnade.design import lay_out
from colonnade.errors import UserError
from colonnade.model.container_image import ContainerImage
from colonnade.model.operator_keys import OperatorKeys
from colonnade.onhost.lib.developer_keys import unit_mark
from colonnade.onhost.steps import removed_developers as on_server
from colonnade.operations.deploy.access.developer import find_developer
from colonnade.operations.operator import Operator
from colonnade.operations.remove_operator import manual_steps
from colonnade.operations.removed_developers import advice_lines
from colonnade.operations.session import load_session
from colonnade.spec import load
from colonnade.spec.secrets.operator_key import create_identity
from colonnade.spec.secrets.store import open_contents
from tests.sites import RENTED, VAULT

KEYS = {name: asyncssh.generate_private_key("ssh-ed25519") for name in ("anna", "ben")}
ANNA, BEN = (key.export_public_key().decode().strip() for key in KEYS.values())


def write_spec(folder: Path, web: str = f'developers.anna = "{ANNA} anna@laptop"', api: str = "") -> Path:
    apps = f'[apps.api]\npath = "."\ncommand = "x"\nprefix = "/api"\n{api}\n'
    apps += f'[apps.web]\npath = "."\ncommand = "x"\n{web}'
    (folder / "colonnade.toml").write_text(f'name = "shop"\ndomain = "shop.example.com"\n{RENTED}\n{apps}\n')
    return folder / "colonnade.toml"


@pytest.mark.parametrize(
    ("name", "safe", "unsafe"),
    [
        ("LD_PRELOAD", "libjemalloc.so.2 /usr/lib/x86_64-linux-gnu/libgomp.so.1", "vendor/libx.so"),
        ("LD_LIBRARY_PATH", "/usr/local/lib:/lib", "/usr/lib:"),
        ("LD_AUDIT", "", "/usr/../srv/colonnade/web/current/app/x.so"),
    ],
)
def test_a_developers_release_gives_root_no_library(tmp_path, name, safe, unsafe):
    developer = f'developers.anna = "{ANNA}"\n'
    load(write_spec(tmp_path, f'{developer}env.{name} = "{safe}"', api=f'env.{name} = "{unsafe}"'))
    with pytest.raises(UserError, match="run code as root"):
        load(write_spec(tmp_path, f'{developer}env.{name} = "{unsafe}"'))


@pytest.fixture
def spec(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Has a secrets file of an operator. This computer has an empty home, and no SSH agent."""
    (tmp_path / ".ssh").mkdir()
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "operator"))
    open_contents(load(write_spec(tmp_path)), datetime.now(UTC))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "other"))
    return tmp_path / "colonnade.toml"


def give_key(spec: Path, name: str) -> Path:
    file = spec.parent / ".ssh" / f"work.{name}"
    file.write_bytes(KEYS[name].export_private_key())
    file.chmod(0o600)
    file.with_name(f"{file.name}.pub").write_bytes(KEYS[name].export_public_key())
    return file


def test_a_developer_logs_in_to_the_apps_account_with_the_key_of_the_line(spec: Path) -> None:
    give_key(spec, "ben")
    file = give_key(spec, "anna")
    developer = find_developer(load(spec), None, Operator())
    assert developer
    access = developer.access(developer.app(None))
    assert (access.user, access.key, access.developer, access.is_granted) == ("deploy-web", file, "anna", True)
    with pytest.raises(UserError, match="api: anna is not a developer of this app"):
        developer.apps("api")


def test_a_key_that_only_the_agent_has_counts(spec: Path, tmp_path_factory, monkeypatch) -> None:
    file, socket = give_key(spec, "anna"), tmp_path_factory.mktemp("agent") / "s"
    monkeypatch.setenv("SSH_AUTH_SOCK", str(socket))
    with subprocess.Popen(["ssh-agent", "-D", "-a", socket], stdout=subprocess.PIPE) as agent:
        try:
            assert agent.stdout and agent.stdout.readline()
            subprocess.run(["ssh-add", "-q", file], check=True)
            for path in file.parent.iterdir():
                path.unlink()
            developer = find_developer(load(spec), None, Operator())
        finally:
            agent.kill()
    assert developer and developer.line.key_file is None


def test_the_named_app_chooses_among_two_keys(spec: Path) -> None:
    write_spec(spec.parent, api=f'developers.desktop = "{BEN}"')
    files = {"api": give_key(spec, "ben"), "web": give_key(spec, "anna")}
    for app, file in files.items():
        developer = find_developer(load(spec), app, Operator())
        assert developer and developer.line.key_file == file


def test_an_operator_with_a_developers_key_stays_an_operator(spec: Path, monkeypatch) -> None:
    give_key(spec, "anna")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(spec.parent / "operator"))
    assert find_developer(load(spec), None, Operator()) is None


@pytest.mark.parametrize("has_other_secrets_key", [False, True])
def test_other_commands_need_an_operator_and_a_stranger_learns_both_ways_in(spec, has_other_secrets_key) -> None:
    if has_other_secrets_key:
        create_identity()
    assert find_developer(load(spec), None, Operator()) is None
    with pytest.raises(UserError, match=r"(?s)colonnade secrets.*no SSH key of this computer is in"):
        load_session(spec, None)
    give_key(spec, "anna")
    with pytest.raises(UserError) as refusal:
        load_session(spec, None)
    allowed = "check, deploy, rollback, restart, releases, status, top, logs, exec and run-once"
    assert str(refusal.value) == f"this command needs an operator, and the developer anna can only run {allowed}"


@pytest.mark.parametrize(
    ("web", "api", "problem"),
    [
        (f'developers.anna = "pty {ANNA}"', "", "expected a public SSH key"),
        (f'developers."an na" = "{ANNA}"', "", "a name of at most 32"),
        (f'developers = {{ anna = "{ANNA}", ben = "{ANNA}" }}', "", "has the key of anna"),
        (f'developers.ben = "{ANNA}"', f'developers.anna = "{ANNA}"', "has the key of anna"),
        (f'developers.anna = "{ANNA}"\ndeploy_keys = ["{ANNA}"]', "", "among the app's deploy_keys"),
    ],
    ids=["options", "name", "two names", "two names in two apps", "deploy key"],
)
def test_a_line_has_one_key_that_means_one_person(tmp_path: Path, web: str, api: str, problem: str) -> None:
    with pytest.raises(UserError, match=problem):
        load(write_spec(tmp_path, web, api))


@pytest.mark.parametrize(
    ("kept", "removed"),
    [
        ({"web": ["A", "B"], "api": ["A"]}, {}),
        ({"web": ["B"], "api": ["A"]}, {"web": {"A": "anna"}}),
        ({"web": ["A", "new key of ben"], "api": ["A", "B"]}, {"web": {"B": "ben"}}),
        ({"web": ["A", "B"]}, {"api": {"A": "anna"}}),
    ],
    ids=["no change", "one of two apps", "replaced key", "removed app"],
)
def test_a_key_is_removed_from_the_apps_that_have_lost_it(kept, removed) -> None:
    assert on_server.removed_keys({"web": {"A": "anna", "B": "ben"}, "api": {"A": "anna"}}, kept) == removed


def test_only_the_removed_developers_commands_in_that_app_are_stopped(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(on_server, "TRANSIENT", str(tmp_path))
    monkeypatch.setattr(on_server, "at_work", list)
    marks = {"web-exec-1": "A", "web-detached-2": "A", "web-exec-3": "AB", "api-exec-4": "A", "web-exec-5": ""}
    for unit, key in marks.items():
        (tmp_path / f"colonnade-{unit}.service").write_text(f"[Service]\n{unit_mark(key) if key else ''}\n")
    assert on_server._running_units("web", "A") == ["colonnade-web-detached-2.service", "colonnade-web-exec-1.service"]


def test_the_advice_has_the_rotations_of_that_app_alone(tmp_path: Path) -> None:
    site = load(write_spec(tmp_path, 'secrets = ["PAY", "MAIL"]', 'secrets = ["MAIL", "MAPS"]')).site
    api, web = site.apps
    site = replace(site, apps=(api, replace(web, image=ContainerImage(build_secrets=("NPM_TOKEN",)))))
    removed = [{"app": "web", "name": "anna", "logins": 0, "commands": []}] * 3
    assert [*advice_lines(lay_out(site, VAULT, {}), removed, ["db3"])] == [
        "warning: anna can still log in to db3: apply again when that is reachable",
        "web has lost the developer anna, who could read its secrets. To replace them:",
        "  colonnade secrets rotate database web --now",
        "  colonnade secrets rotate cache web --now",
        "  colonnade secrets rotate key web --now   # logs out the visitors of web",
        "  colonnade secrets set PAY   # a new value, and then apply",
        "  colonnade secrets set MAIL   # a new value, and then apply; api has it too",
        "  colonnade secrets set NPM_TOKEN   # a new value, and then apply",
        "  colonnade secrets rotate all   # only this replaces the TLS key of the app's workers",
    ]
    assert [*advice_lines(lay_out(replace(site, apps=(api,)), VAULT, {}), removed, [])] == []


def test_a_removed_operator_who_is_a_developer_too_is_on_the_list(spec: Path, monkeypatch) -> None:
    monkeypatch.setenv("XDG_CONFIG_HOME", str(spec.parent / "operator"))

    def is_listed(key: str) -> bool:
        steps = manual_steps(load_session(spec, None), OperatorKeys("somebody", key), {})
        return any("Delete anna from [apps.web.developers]" in step for step in steps)

    assert is_listed(ANNA) and not is_listed(BEN)
