"""A storage whose CA is a company's own."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pytest

from colonnade.components.shared.backup_options import BackupOptions
from colonnade.errors import UserError
from colonnade.spec import Loaded
from colonnade.spec.secrets.store import read_vault, set_secret
from tests.spec.conftest import ALL

SPEC = (
    ALL
    + """
[backups]
bucket = "shop"
endpoint = "storage.example.com:9000"
access_key = "S3_ID"
secret_key = "S3_KEY"
ca = "storage.pem"
"""
)


def test_the_text_of_its_ca_is_in_the_options(loads: Callable[[str], Loaded], tmp_path: Path) -> None:
    (tmp_path / "storage.pem").write_text("PEM")
    assert loads(SPEC).site.option(BackupOptions).ca == "PEM"


def test_a_ca_that_is_not_there_is_named(loads: Callable[[str], Loaded]) -> None:
    with pytest.raises(UserError, match=r"storage\.pem"):
        loads(SPEC)


def test_a_key_of_several_lines_is_refused(loads: Callable[[str], Loaded], tmp_path: Path) -> None:
    (tmp_path / "storage.pem").write_text("PEM")
    loaded = loads(SPEC)
    set_secret(loaded, "S3_ID", "id")
    set_secret(loaded, "S3_KEY", "[default]\naws_secret_access_key = key")
    with pytest.raises(UserError, match="secret_key: the secret S3_KEY has several lines"):
        read_vault(loaded, datetime.now(UTC))
