"""`explain --limits` and `scale APP.workers=auto` use the sizes that were measured last."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.apply.facts import known_facts
from colonnade.cli import scale as scale_command
from colonnade.cli.explain import explain
from colonnade.errors import UserError
from colonnade.model.layout import Facts
from colonnade.operations import scale as scaling
from colonnade.spec import load
from tests.apply.machine import Machine

SPEC = """name = "shop"
domain = "shop.example.com"
servers.all = { a = "10.0.0.11", b = "10.0.0.12", c = "10.0.0.13" }
[apps.web]
path = "."
asgi = "main:app"
"""


@pytest.fixture
def spec(tmp_path):
    (tmp_path / "main.py").touch()
    (file := tmp_path / "colonnade.toml").write_text(SPEC)
    return file


def measure(spec, **cores):
    actual = {name: replace(Machine().actual(), facts=Facts(32 << 30, count)) for name, count in cores.items()}
    known_facts(load(spec).state, actual)


def test_equal_servers_are_explained_once_and_a_guess_is_called_one(spec, capsys):
    measure(spec, a=16, b=16)
    explain(limits=True, file=spec)
    same, guessed = capsys.readouterr().out.split("\n\n")
    assert same.startswith("a, b: 32,768 MB and 16 cores; app, cache")
    assert "shared_buffers 2,730 MB 1/4 of PostgreSQL's 10,922 MB" in " ".join(same.split())
    assert guessed.startswith("c: 2,048 MB and 2 cores (assumed")


def test_an_unknown_server_is_refused(spec):
    with pytest.raises(UserError, match="db1: there is no such server"):
        explain("db1", limits=True, file=spec)


def test_auto_writes_a_number_into_the_spec_once_all_app_servers_are_measured(spec, monkeypatch):
    async def no_restore(site):
        pass

    monkeypatch.setattr(scaling, "_require_no_restore", no_restore)
    monkeypatch.setattr(scale_command, "_converge", lambda *arguments: None)
    measure(spec, a=16, b=16)
    with pytest.raises(UserError, match="c: the size is not known"):
        scale_command.scale(["web.workers=auto"], file=spec, yes=True)
    assert spec.read_text() == SPEC
    measure(spec, c=12)
    scale_command.scale(["web.workers=auto"], file=spec, yes=True)
    assert load(spec).site.apps[0].workers == 6
