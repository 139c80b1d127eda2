"""A command that only reads changes no file that a team shares: a colleague with an older colonnade can go on.

These tests end at the first connection. tests/lab/upgrade checks what comes after a login.
"""

from __future__ import annotations

import json
import socket
import sys
from datetime import UTC, datetime

import pyrage
import pytest

from colonnade.cli.common.session import open_session
from colonnade.cli.main import VERBS, run
from colonnade.components.pgbackrest.options import PASSPHRASE
from colonnade.errors import Exit, UserError
from colonnade.spec import load
from colonnade.spec.secrets.operator_key import identity
from colonnade.spec.secrets.store import open_contents, read_vault, set_secret, store_vault
from tests.generated.values import DEPLOY_KEY
from tests.promises.specs import SERVERS, SITE, write_project
from tests.promises.surface import commands

READING = (
    *("check", "check --connect", "plan", "status", "doctor", "trace", "logs", "releases", "explain", "schema"),
    *("backup list", "backup sheet", "drill list", "secrets list", "secrets operators", "secrets key"),
    *("secrets get TOKEN", "events", "operators line anna", "db tunnel", "db reader bi"),
    *("db export ../dump", "uploads export ../files", "psql", "dashboard", "alerts test", "check --live", "top"),
)
CHANGING = """
    try
    init apply deploy rollback restore recover scale drain undrain patch maintenance exec run-once lab delete-data
    backup:now backup:verify db:import db:follow db:copy db:start-jobs db:make-room uploads:import drill:run
    secrets:set secrets:pull secrets:unset secrets:share secrets:unshare secrets:rotate secrets:accept-older
    secrets:merge secrets:import operators:remove restart stand-by take-over"""


@pytest.fixture
def spec(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    app = {
        "path": ".",
        "wsgi": "shop:app",
        "uploads": "media",
        "database": {"readers": {"bi": {"ssh_key": DEPLOY_KEY}}},
    }
    file = write_project({**SITE, "servers": SERVERS, "apps": {"web": app}}, tmp_path)
    monkeypatch.chdir(file.parent)
    return file


@pytest.fixture
def no_network(monkeypatch):
    def refuse(*_, **__):
        raise socket.gaierror(socket.EAI_AGAIN, "this test has no network")

    for name in ("connect", "connect_ex", "sendto", "bind"):
        monkeypatch.setattr(socket.socket, name, refuse)
    monkeypatch.setattr(socket, "getaddrinfo", refuse)


def write_old_secrets(spec):
    """As b61844d wrote them: form 1, without a passphrase for backups."""
    loaded = load(spec)
    root = json.loads(open_contents(loaded).root.model_dump_json(include={"site_key", "ca_key", "ca_cert"}))
    plain = json.dumps({"version": 1, **root, "values": {"TOKEN": "a"}})
    loaded.secrets_path.write_bytes(pyrage.encrypt(plain.encode(), [identity().to_public()]))


def shared_files(folder):
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file() and ".colonnade" not in file.parts}


def test_each_command_is_listed_as_reading_or_changing():
    listed = [line.split() for line in READING] + [word.split(":") for word in CHANGING.split()]
    leaves = [name.split()[1:] for name, command in commands().items() if not hasattr(command, "commands")]
    assert [words for words in leaves if not any(words[: len(w)] == w[: len(words)] for w in listed)] == []


@pytest.mark.parametrize("has_secrets", [True, False], ids=["old secrets", "no secrets"])
@pytest.mark.usefixtures("no_network")
def test_reading_changes_no_shared_file(spec, monkeypatch, has_secrets):
    if has_secrets:
        write_old_secrets(spec)
    before = shared_files(spec.parent)
    for line in READING:
        verb = line.split()[0]
        monkeypatch.setattr(sys, "argv", ["colonnade", *line.split()])
        assert run({verb: VERBS[verb]}) != Exit.USAGE, line
        assert shared_files(spec.parent) == before, line


@pytest.mark.parametrize("has_secrets", [True, False], ids=["old secrets", "no secrets"])
def test_what_servers_get_is_stored(spec, has_secrets):
    if has_secrets:
        write_old_secrets(spec)
    session = open_session(spec, None)
    store_vault(session.loaded, session.vault)
    assert open_contents(session.loaded).vault(datetime.now(UTC)) == session.vault
    assert session.vault.value(PASSPHRASE)


def test_the_passphrase_is_the_same_before_it_is_stored(spec):
    """A recovery sheet can be printed before the apply."""
    write_old_secrets(spec)
    assert len({read_vault(load(spec), datetime.now(UTC)).value(PASSPHRASE) for _ in range(2)}) == 1


@pytest.mark.parametrize("has_secrets", [True, False], ids=["old secrets", "no secrets"])
def test_servers_get_no_secrets_that_the_file_lacks(spec, has_secrets):
    if has_secrets:
        write_old_secrets(spec)
    session = open_session(spec, None)
    set_secret(session.loaded, PASSPHRASE, "of a colleague")
    with pytest.raises(UserError, match="changed the file meanwhile"):
        store_vault(session.loaded, session.vault)
