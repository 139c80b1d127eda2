"""`init` writes a spec that `check` accepts, for the app that it finds."""

from __future__ import annotations

import io
from pathlib import Path

import pytest

from colonnade.cli import secrets
from colonnade.cli.init import init
from colonnade.spec import load, starter
from tests.init.test_django import SET, SQLITE

FLASK = "from flask import Flask\napp = Flask(__name__)\n@app.get('/healthz')\ndef healthz(): ...\n"


def test_the_spec_of_a_flask_app(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    folder = tmp_path / "My_Shop 2"
    folder.mkdir()
    (folder / "web.py").write_text(FLASK + "import os\nkey = os.environ['STRIPE_KEY']\n")
    (folder / "requirements.txt").write_text("flask\n")
    init(folder / "colonnade.toml")
    site = load(folder / "colonnade.toml").site
    (app,) = site.apps
    assert (site.name, site.domain) == ("my-shop-2", "my-shop-2.example.com")
    assert (app.path, app.wsgi, app.secrets) == (folder, "web:app", ("STRIPE_KEY",))
    said = capsys.readouterr().err.splitlines()
    assert said[0] == "found Flask: web:app"
    assert "note: secrets that only you have: colonnade secrets set STRIPE_KEY" in said


def test_django_gets_a_file_of_settings_which_is_never_overwritten(tmp_path: Path) -> None:
    for name, text in {"manage": SET, "shop/wsgi": SET + "application = x()\n", "shop/settings": SQLITE}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / f"{name}.py").write_text(text.replace("{}", "shop.settings"))
    (tmp_path / "colonnade_settings.py").write_text("mine = True\n")
    init(tmp_path / "colonnade.toml")
    assert (tmp_path / "colonnade_settings.py").read_text() == "mine = True\n"
    (app,) = load(tmp_path / "colonnade.toml").site.apps
    assert dict(app.env)["DJANGO_SETTINGS_MODULE"] == "colonnade_settings"


def test_a_folder_without_an_app_gets_the_starter(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    init(tmp_path / "colonnade.toml")
    assert (tmp_path / "colonnade.toml").read_text() == starter()
    assert "no Django, Flask, FastAPI or other web app was found" in capsys.readouterr().err


LIST = "lb1 203.0.113.2\nweb1 203.0.113.3\napp1 203.0.113.4\ndb1 203.0.113.5\n"


def test_servers_come_from_a_list(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "servers").write_text(LIST)
    (tmp_path / "web.py").write_text(FLASK)
    init(tmp_path / "colonnade.toml", tmp_path / "servers")
    site = load(tmp_path / "colonnade.toml").site
    assert {server.name: server.address for server in site.servers} == dict(map(str.split, LIST.splitlines()))
    assert site.apps[0].wsgi == "web:app"
    assert not site.vips and "fill in `domain` before" in capsys.readouterr().err


def test_the_spec_of_one_server_loads(tmp_path: Path) -> None:
    (tmp_path / "servers").write_text("a 10.0.0.11\n")
    (tmp_path / "web.py").write_text(FLASK)
    init(tmp_path / "colonnade.toml", tmp_path / "servers")
    assert load(tmp_path / "colonnade.toml").site.addresses == ("10.0.0.11",)
    assert "no single point of failure" not in (tmp_path / "colonnade.toml").read_text()


def test_beside_a_spec_the_table_is_printed(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "colonnade.toml").write_text("mine")
    monkeypatch.setattr("sys.stdin", io.StringIO(LIST))
    init(tmp_path / "colonnade.toml", Path("-"))
    assert (tmp_path / "colonnade.toml").read_text() == "mine"
    assert capsys.readouterr().out.startswith('[servers]\nlb = { lb1 = "203.0.113.2" }\n')


def test_a_secret_for_the_lab_is_said_to_be_in_the_labs_file(tmp_path: Path, monkeypatch, capsys) -> None:
    (tmp_path / "web.py").write_text("import os\napp = Flask(__name__)\nos.environ['STRIPE_KEY']")
    init(tmp_path / "colonnade.toml")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.setattr(secrets, "_value", lambda _: "value")
    secrets.set_("STRIPE_KEY", tmp_path / "colonnade.toml", "lab")
    assert "STRIPE_KEY is set in .colonnade/lab/colonnade.secrets.age\n" in capsys.readouterr().err
