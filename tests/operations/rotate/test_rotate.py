"""A rotation's order and its ways to end, without servers: what is applied in which step, and what a rerun does."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, nullcontext
from pathlib import Path
from typing import Any

import pytest

from colonnade.cli.main import build
from colonnade.errors import UserError
from colonnade.model.vault import Vault
from colonnade.model.verbs import VERBS
from colonnade.operations.rotate import rotate as rotation
from colonnade.remote.waiting import Waiting
from colonnade.spec import load
from colonnade.spec.secrets.store import open_contents
from tests.spec.conftest import ALL, APP, HEAD

PURPOSE = "postgres/app/web"


class Servers:
    """Remembers the secrets of each apply, and can fail."""

    def __init__(self) -> None:
        self.applied: list[Vault] = []
        self.fail_at = -1
        self.waiting = Waiting("")
        self.jobs: list[dict[str, list[str]]] = []

    async def apply_under_lock(self, session: Any) -> None:
        if len(self.applied) == self.fail_at:
            self.fail_at = -1
            raise UserError("b", "the connection was lost", "run the command again")
        self.applied.append(session.vault)

    async def holders(self, fleet: Any, site: Any, passwords: list[str]) -> dict[str, list[str]]:
        old = self.applied[0]
        assert set(passwords) <= {old.password(purpose) for purpose in (PURPOSE, "valkey/web")}
        return self.jobs.pop(0) if self.jobs else {}


@pytest.fixture
def servers(monkeypatch: pytest.MonkeyPatch) -> Servers:
    fake = Servers()

    @asynccontextmanager
    async def nothing(*_: Any, **__: Any) -> AsyncIterator[None]:
        yield

    async def no_changes(_: Any) -> None:
        return

    monkeypatch.setattr(rotation, "open_operation", nothing)
    monkeypatch.setattr(rotation, "_require_nothing_pending", no_changes)
    monkeypatch.setattr(rotation, "preview_apply", no_changes)
    monkeypatch.setattr(rotation, "apply_under_lock", fake.apply_under_lock)
    monkeypatch.setattr(rotation, "units_with_passwords", fake.holders)
    monkeypatch.setattr(rotation, "waiting_for", lambda *_: nullcontext(fake.waiting))
    monkeypatch.setattr(rotation, "POLL_SECONDS", 0.0)
    return fake


@pytest.fixture
def spec(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    path = tmp_path / "colonnade.toml"
    path.write_text(HEAD + ALL + APP)
    return path


def rotate(spec: Path, *words: str) -> None:
    build({"secrets": VERBS["secrets"]})(["secrets", "rotate", *words, "-f", str(spec), "--yes"], standalone_mode=False)


def test_three_applies_and_each_password_is_valid_before_it_is_used(servers: Servers, spec: Path) -> None:
    servers.jobs = [{"a": ["colonnade-web-report.service"]}]
    rotate(spec, "database")
    accept, use, revoke = servers.applied
    old, new = accept.password(PURPOSE), revoke.password(PURPOSE)
    assert [vault.passwords(PURPOSE) for vault in servers.applied] == [(old, new), (new, old), (new,)]
    assert use.login("web", PURPOSE).user == "web-2"
    assert open_contents(load(spec)).rotation is None
    assert servers.waiting.what.endswith(": colonnade-web-report.service on a")


@pytest.mark.parametrize("step", [0, 1, 2])
def test_a_rerun_goes_on_from_the_step_that_failed(servers: Servers, spec: Path, step: int) -> None:
    servers.fail_at = step
    with pytest.raises(UserError, match="the connection was lost") as caught:
        rotate(spec, "database", "web")
    assert "colonnade secrets rotate database web again resumes from here" in caught.value.hint
    with pytest.raises(UserError, match="is not finished"):
        rotate(spec, "cache", "web")
    rotate(spec, "database")
    assert [len(vault.passwords(PURPOSE)) for vault in servers.applied] == [2, 2, 1]
    assert len({vault.revision for vault in servers.applied}) == 3


def test_an_unknown_app_is_refused_before_anything_begins(servers: Servers, spec: Path) -> None:
    with pytest.raises(UserError, match="there is no such app"):
        rotate(spec, "database", "shop")
    assert servers.applied == []


def test_a_key_of_the_apps_own_is_not_ours_to_rotate(servers: Servers, spec: Path) -> None:
    spec.write_text(HEAD + ALL + APP + 'env = { SECRET_KEY = "x" }\n')
    with pytest.raises(UserError, match="a SECRET_KEY of its own"):
        rotate(spec, "key")


@pytest.mark.parametrize("secret", ["ca", "all"])
def test_the_ca_belongs_to_no_app(servers: Servers, spec: Path, secret: str) -> None:
    with pytest.raises(UserError, match=r"web: .* cannot be replaced for one app") as caught:
        rotate(spec, secret, "web")
    assert caught.value.hint == f"leave the app out: colonnade secrets rotate {secret}"
    if secret == "all":
        with pytest.raises(UserError, match="what happens to the SECRET_KEY of web"):
            rotate(spec, secret)
    rotate(spec, secret, *(["--secret-key", "keep"] if secret == "all" else []))
    accept, use, revoke = (vault.ca_certs for vault in servers.applied)
    assert accept != revoke != use
    assert accept.endswith(revoke)
    assert use.startswith(revoke)


def test_of_several_apps_one_must_be_named(servers: Servers, spec: Path) -> None:
    spec.write_text(HEAD + ALL + APP + APP.replace("apps.web", "apps.api") + 'prefix = "/api"\n')
    with pytest.raises(UserError, match="the site has several apps") as caught:
        rotate(spec, "cache")
    assert "colonnade secrets rotate cache api" in caught.value.hint


@pytest.mark.parametrize(("words", "steps"), [((), ["1/2", "2/2"]), (("--now",), ["1/3", "2/3", "3/3"])])
def test_a_key_that_stays_valid_for_two_weeks_takes_two_steps(
    servers: Servers, spec: Path, capsys: pytest.CaptureFixture[str], words: tuple[str, ...], steps: list[str]
) -> None:
    rotate(spec, "key", *words)
    assert [line[:3] for line in capsys.readouterr().err.splitlines()] == steps


def test_without_a_terminal_it_wants_a_yes(servers: Servers, spec: Path) -> None:
    with pytest.raises(UserError, match="confirmation required"):
        build({"secrets": VERBS["secrets"]})(["secrets", "rotate", "key", "-f", str(spec)], standalone_mode=False)
    assert open_contents(load(spec)).rotation is None
