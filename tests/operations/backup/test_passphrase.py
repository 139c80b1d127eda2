"""The passphrase of the backups cannot be replaced by accident, neither in the secrets file nor on the servers."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from colonnade.apply.plan import make_plan
from colonnade.components.pgbackrest.api import BACKUP_CONFIG, PASSPHRASE, BackupOptions
from colonnade.errors import UserError
from colonnade.operations.backup import passphrase
from colonnade.operations.backup.listing import WrongPassphrase
from colonnade.operations.operator import refuse
from colonnade.spec import load
from colonnade.spec.secrets.commands import pull_secrets
from colonnade.spec.secrets.store import open_vault, read_vault, set_secret
from tests.apply.fleet import fleet_of
from tests.apply.world import machines, read
from tests.sites import VAULT, design_of, example, file_of, with_options
from tests.spec.conftest import ALL, APP, HEAD

NOW = datetime.now(UTC)


@pytest.fixture
def loaded(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    spec = tmp_path / "colonnade.toml"
    spec.write_text(f"{HEAD}{ALL}{APP}[secrets]\nMAIL.command = 'echo a'\n{PASSPHRASE}.command = 'echo other'\n")
    return load(spec)


def test_set_and_pull_keep_the_passphrase_and_change_nothing(loaded):
    open_vault(loaded, NOW)
    sealed = loaded.secrets_path.read_bytes()
    with pytest.raises(UserError, match="--replace-passphrase"):
        set_secret(loaded, PASSPHRASE, "other")
    with pytest.raises(UserError, match="no secret was changed"):
        pull_secrets(loaded, (), refuse)
    assert loaded.secrets_path.read_bytes() == sealed


def test_the_first_passphrase_and_the_same_passphrase_need_no_option(loaded):
    set_secret(loaded, PASSPHRASE, "other")
    assert pull_secrets(loaded, (), refuse) == {"MAIL": True, PASSPHRASE: False}
    set_secret(loaded, PASSPHRASE, "of the sheet", replace_passphrase=True)
    assert read_vault(loaded, NOW).value(PASSPHRASE) == "of the sheet"


def designed(value, bucket=None):
    site = example("trio")
    if bucket:
        site = with_options(site, BackupOptions(bucket=bucket, endpoint="s3.test", access_key="K", secret_key="K"))
    return design_of(site, replace(VAULT, values=((PASSPHRASE, value), ("K", "key"))))


@pytest.fixture
def apply(monkeypatch):
    def run(present, wanted, backups=("a full backup",)):
        async def ask(remote, verb, paths):
            return {BACKUP_CONFIG: present and file_of(present, remote.server.name, BACKUP_CONFIG)}

        async def read_backups(site, fleet):
            if isinstance(backups, UserError):
                raise backups
            return backups

        monkeypatch.setattr(passphrase, "ask", ask)
        monkeypatch.setattr(passphrase, "read_backups", read_backups)
        plan = make_plan(wanted, read(machines(wanted)))
        try:
            asyncio.run(passphrase.require_same_passphrase(wanted, fleet_of(wanted), plan))
        except UserError as error:
            return error.problem
        return "applied"

    return run


@pytest.mark.parametrize("bucket", [None, "backups"])
def test_apply_refuses_another_passphrase_for_the_same_backups(apply, bucket):
    assert "the passphrase does not open the backups" in apply(designed("old", bucket), designed("new", bucket))


def test_apply_takes_another_passphrase_where_no_backup_needs_the_present_one(apply):
    assert apply(None, designed("new")) == "applied"
    assert apply(designed("old", "first"), designed("new", "second")) == "applied"
    assert apply(designed("old"), designed("new"), backups=()) == "applied"
    assert apply(designed("wrong"), designed("right"), WrongPassphrase("a", "does not open")) == "applied"


def test_apply_refuses_another_passphrase_while_the_storage_cannot_be_asked(apply):
    assert apply(designed("old"), designed("new"), UserError("a", "cannot be read")) == "cannot be read"
