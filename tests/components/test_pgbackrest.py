"""Where the WAL and the backups of each database server go."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.components.pgbackrest.configuration import BACKUP_CONFIG, CONFIG
from colonnade.components.pgbackrest.options import PASSPHRASE, BackupOptions
from colonnade.design.plan_notes import OWN_BACKUPS
from colonnade.model.design import Design
from colonnade.model.resources import File, Package
from tests.sites import VAULT, design_of, example, file_of, with_options

BUCKET = BackupOptions(days=14, bucket="shop", endpoint="s3.example.com:9000", access_key="S3_ID", secret_key="S3_KEY")
SECRETS = replace(VAULT, values=((PASSPHRASE, "open sesame"), ("S3_ID", "id"), ("S3_KEY", "key")))


def with_backups(options: BackupOptions) -> Design:
    return design_of(with_options(example("guestbook"), options), SECRETS)


def settings(design: Design, server: str, path: str) -> dict[str, str]:
    lines = file_of(design, server, path).splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line)


def test_wal_goes_to_both_servers_that_keep_backups() -> None:
    design = with_backups(BackupOptions(days=14))
    for server, repositories in {"db1": ("local", "db2"), "db2": ("db1", "local"), "db3": ("db1", "db2")}.items():
        found = settings(design, server, CONFIG)
        hosts = (found.get(f"repo{n}-host", "local").partition(".")[0] for n in (1, 2))
        assert tuple(hosts) == repositories
        # pgBackRest refuses a remote PostgreSQL beside a remote repository.
        assert "pg2-host" not in found


def test_each_of_them_copies_from_any_member() -> None:
    found = settings(with_backups(BackupOptions(days=14)), "db2", BACKUP_CONFIG)
    assert "repo1-host" not in found and "pg1-host" not in found
    assert {found["pg2-host"], found["pg3-host"]} == {"db1.guestbook.internal", "db3.guestbook.internal"}


@pytest.mark.parametrize("path", [CONFIG, BACKUP_CONFIG])
def test_a_bucket_is_the_only_repository(path: str) -> None:
    for server in ("db1", "db2", "db3"):
        found = settings(with_backups(BUCKET), server, path)
        assert (found["repo1-s3-endpoint"], found["repo1-storage-port"]) == ("s3.example.com", "9000")
        assert (found["repo1-s3-key"], found["repo1-cipher-pass"]) == ("id", "open sesame")
        assert not [key for key in found if key.startswith("repo2")]


@pytest.mark.parametrize("options", [BackupOptions(days=14), BUCKET])
def test_secrets_are_for_postgres_alone(options: BackupOptions) -> None:
    for server in with_backups(options).servers.values():
        for _, file in server.all(File):
            if "open sesame" in file.content:
                assert (file.group, file.mode, file.secret) == ("postgres", 0o640, True)


def test_without_backups_nothing_is_installed() -> None:
    design = with_backups(BackupOptions(days=0))
    packages = {p.name for server in design.servers.values() for _, p in server.all(Package)}
    assert "pgbackrest" not in packages


def test_check_says_what_backups_on_own_servers_do_not_survive() -> None:
    assert OWN_BACKUPS in with_backups(BackupOptions()).notes
    assert OWN_BACKUPS not in with_backups(BUCKET).notes
