"""A new bucket is tried before an apply relies on it: by the agent as it is sent, against a storage on loopback."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from colonnade.apply.plan import make_plan
from colonnade.components.pgbackrest.configuration import CONFIG
from colonnade.components.pgbackrest.options import BackupOptions
from colonnade.errors import UserError
from colonnade.onhost.lib.bucket import signed
from colonnade.onhost.steps.content import read_texts
from colonnade.operations.backup import bucket as observed
from colonnade.operations.backup import new_bucket
from tests.apply.fleet import fleet_of
from tests.apply.world import applied, machines, read
from tests.onhost.bucket import Bucket, serving
from tests.onhost.test_sent import sent
from tests.sites import VAULT, design_of, example, file_of, with_options

pytestmark = pytest.mark.slow


@pytest.fixture
def bucket(tmp_path: Path) -> Iterator[Bucket]:
    with serving(tmp_path) as storage:
        yield storage


@pytest.fixture
def require(bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    def run(*, is_set_up: bool = False, is_in_use: bool = False, **keys: str) -> Any:
        table = {"bucket": "backups", "endpoint": f"127.0.0.1:{bucket.port}", "access_key": "ID", "secret_key": "KEY"}
        options = BackupOptions(**{**table, "ca": (tmp_path / "storage.pem").read_text(), **keys})
        vault = replace(VAULT, values=(("ID", "id"), ("KEY", "key")))
        design = design_of(with_options(example("trio"), options), vault)

        async def ask(remote: Any, step: Any, *arguments: Any, **_: Any) -> Any:
            if step is read_texts:
                return {CONFIG: file_of(design, "a", CONFIG) if is_in_use else None}
            return sent(step, *arguments)

        for module in (new_bucket, observed):
            monkeypatch.setattr(module, "ask", ask)
        actual = read(applied("trio")[0] if is_set_up else machines(design))
        plan = make_plan(design, actual)
        return asyncio.run(new_bucket.require_bucket(design.layout, fleet_of(design), actual, plan))

    return run


def test_a_bucket_that_works_is_left_empty(require: Any, bucket: Bucket) -> None:
    assert require() is None
    assert (bucket.methods, bucket.objects) == (["PUT", "GET", "GET", "DELETE"], {})


@pytest.mark.parametrize(("method", "step"), [("PUT", "write"), ("GET", "read"), ("DELETE", "delete")])
def test_a_key_that_lacks_a_right_stops_the_apply(require: Any, bucket: Bucket, method: str, step: str) -> None:
    bucket.denied = (method,)
    with pytest.raises(UserError, match=f"a cannot {step} .*403: AccessDenied: Access Denied; nothing was changed"):
        require(is_set_up=True)
    assert len(bucket.objects) == (method == "DELETE")


def test_so_does_a_wrong_name_or_an_unknown_ca(require: Any) -> None:
    with pytest.raises(UserError, match="NoSuchBucket"):
        require(bucket="bakcups")
    with pytest.raises(UserError, match="CERTIFICATE_VERIFY_FAILED"):
        require(ca="")


def test_no_answer_on_a_port_that_the_firewall_has_yet_to_open_is_tried_afterwards(require: Any) -> None:
    assert require(is_set_up=True, ca="").server.name == "a"


def test_a_bucket_in_use_is_not_tried(require: Any, bucket: Bucket) -> None:
    assert require(is_set_up=True, is_in_use=True) is None
    assert bucket.methods == []


def test_the_signature_is_that_of_the_example_in_s3s_reference() -> None:
    keys = {"access_key": "AKIAIOSFODNN7EXAMPLE", "secret_key": "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}
    may_24 = datetime(2013, 5, 24, tzinfo=UTC).timestamp()
    request = ("GET", "examplebucket.s3.amazonaws.com", "/", "max-keys=2&prefix=J", b"", may_24)
    signature = signed({**keys, "region": "us-east-1"}, *request)["authorization"].rpartition("=")[2]
    assert signature == "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"
