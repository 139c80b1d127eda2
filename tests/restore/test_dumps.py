"""Where an app's data may come from, and what nobody may read meanwhile."""

from __future__ import annotations

import asyncio
import bz2
import gzip
import lzma
import random
import shutil
import subprocess
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, cast

import pytest

from colonnade.errors import UserError
from colonnade.remote.connection import Remote
from colonnade.restore.dumps import COMMIT, LOADED, import_dump, import_script, source_of

URL = "postgresql://shop:p%40ss@old.example.com/shop_db?sslmode=require"


def test_a_url_becomes_variables_and_its_password_is_in_no_command() -> None:
    source = source_of(URL)
    assert dict(source.variables) == {
        "PGHOST": "old.example.com",
        "PGPORT": "5432",
        "PGUSER": "shop",
        "PGPASSWORD": "p@ss",
        "PGDATABASE": "shop_db",
        "PGSSLMODE": "require",
    }
    assert source.url == "postgresql://shop@old.example.com/shop_db?sslmode=require"
    assert "p@ss" not in source.name + import_script("web", source)


def test_a_file_is_read_by_what_its_first_bytes_say(tmp_path: Path) -> None:
    custom, plain = tmp_path / "custom", tmp_path / "plain.sql"
    custom.write_bytes(b"PGDMP\x01\x0e")
    plain.write_text("CREATE TABLE a ();")
    assert source_of(str(custom)).command.startswith("pg_restore ")
    assert source_of(str(plain)).command == "cat"


def test_a_password_that_ends_the_host_is_explained_and_not_repeated() -> None:
    with pytest.raises(UserError, match="has no port") as refused:
        source_of("postgres://shop:ge/heim@old.example.com/shop")
    assert "%2F" in refused.value.hint and "ge" not in refused.value.where


@pytest.mark.parametrize("text", ["missing.dump", "mysql://a/b", "postgresql:///local"])
def test_anything_else_is_refused_with_what_is_expected(text: str) -> None:
    with pytest.raises(UserError, match="there is no such file"):
        source_of(text)


class Primary:
    """Keeps what arrives on standard input of the import."""

    received = b""

    async def feed(
        self, words: str, head: bytes, source: Iterator[bytes], sent: Callable[[int], None], tail: bytes
    ) -> tuple[int, bytes, bytes]:
        for piece in source:
            self.received += piece
        self.received += tail
        return 0, LOADED.encode(), b""


def zstd(data: bytes) -> bytes:
    return subprocess.run(("zstd", "-c"), input=data, capture_output=True, check=True).stdout


needs_zstd = pytest.mark.skipif(shutil.which("zstd") is None, reason="zstd is not installed")
SQL = random.Random(1).randbytes(600_000).hex().encode()
"""Several pieces, also when it is compressed."""


@pytest.mark.parametrize(
    "compress",
    [
        partial(gzip.compress, compresslevel=1),
        partial(lzma.compress, preset=0),
        partial(bz2.compress, compresslevel=1),
        pytest.param(zstd, marks=needs_zstd),
    ],
    ids=["gz", "xz", "bz2", "zst"],
)
def test_a_compressed_dump_is_unpacked_on_the_way_and_committed_only_when_it_is_whole(
    tmp_path: Path, compress: Callable[[bytes], Any]
) -> None:
    dump, data = tmp_path / "dump", compress(SQL)
    dump.write_bytes(data)
    primary = Primary()
    asyncio.run(import_dump(cast(Remote, primary), "web", source_of(str(dump))))
    assert primary.received == SQL + COMMIT.encode()
    middle = len(data) - 9000
    for damaged in (data[:-9], data[:middle] + bytes(2000) + data[middle + 2000 :]):
        dump.write_bytes(damaged)
        half = Primary()
        with pytest.raises(UserError, match="damaged or ends early"):
            asyncio.run(import_dump(cast(Remote, half), "web", source_of(str(dump))))
        assert half.received and COMMIT.encode() not in half.received


def test_a_compressed_dump_that_pg_restore_reads_is_refused(tmp_path: Path) -> None:
    (tmp_path / "dump.gz").write_bytes(gzip.compress(b"PGDMP\x01\x0e"))
    with pytest.raises(UserError, match="in the custom format"):
        source_of(str(tmp_path / "dump.gz"))
