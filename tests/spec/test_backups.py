"""A storage whose CA is a company's own."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pytest

from colonnade.components.pgbackrest.options import BackupOptions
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


def bucket(loads: Callable[[str], Loaded], keys: str, name: str = "shop") -> BackupOptions:
    table = f'[backups]\nbucket = "{name}"\naccess_key = "ID"\nsecret_key = "KEY"\n{keys}\n'
    return loads(ALL + table).site.option(BackupOptions)


def test_a_bucket_with_a_dot_is_refused(loads: Callable[[str], Loaded]) -> None:
    """pgBackRest would archive nothing, and WAL would fill the disk."""
    with pytest.raises(UserError, match=r"backups\.bucket: pgBackRest refuses a bucket with a dot"):
        bucket(loads, "", "backups.example.com")


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ("", "s3.us-east-1.amazonaws.com 443 us-east-1 host"),
        ('region = "eu-central-1"', "s3.eu-central-1.amazonaws.com 443 eu-central-1 host"),
        ('region = "cn-north-1"', "s3.cn-north-1.amazonaws.com.cn 443 cn-north-1 host"),
        (
            'endpoint = "https://s3.us-gov-west-1.amazonaws.com"',
            "s3.us-gov-west-1.amazonaws.com 443 us-gov-west-1 host",
        ),
        ('endpoint = "https://s3.example.com:9000/"', "s3.example.com 9000 us-east-1 path"),
        ('endpoint = "s3.example.com"\nregion = "eu-west-1"\nuri_style = "host"', "s3.example.com 443 eu-west-1 host"),
        ('endpoint = "oss-eu-central-1.aliyuncs.com"', "oss-eu-central-1.aliyuncs.com 443 us-east-1 host"),
    ],
)
def test_endpoints_as_providers_show_them(loads: Callable[[str], Loaded], keys: str, expected: str) -> None:
    options = bucket(loads, keys)
    assert f"{options.host} {options.port} {options.region} {options.style}" == expected
