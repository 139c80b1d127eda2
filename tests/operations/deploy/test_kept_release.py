"""A release in the bucket is the one that was saved."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import cast

from colonnade.build.archive import Member
from colonnade.build.bundle import Bundle
from colonnade.build.layer import layer
from colonnade.operations.deploy.saved.kept_release import ReleaseStore
from colonnade.remote.connection import Remote


@dataclass
class Bucket:
    """What the program on a database server keeps."""

    files: dict[str, bytes] = field(default_factory=dict)

    async def run(self, command: str) -> tuple[int, bytes, bytes]:
        _, verb, *names = command.split()
        return 0, self.files[names[0]] if verb == "get" else "\n".join(self.files).encode(), b""

    async def require(self, command: str, problem: str, hint: str) -> bytes:
        return (await self.run(command))[1]

    async def feed(
        self, command: str, head: bytes, path: Path, sent: Callable[[int], None]
    ) -> tuple[int, bytes, bytes]:
        self.files[command.split()[-1]] = path.read_bytes()  # noqa: ASYNC240 - a test
        return 0, b"", b""

    async def save(self, command: str, path: Path, sent: Callable[[int], None]) -> tuple[int, bytes]:
        path.write_bytes(self.files[command.split()[-1]])  # noqa: ASYNC240 - a test
        return 0, b""


def test_layers_come_back_for_the_servers_that_they_were_built_for(tmp_path: Path) -> None:
    parts = [("app", "", ""), ("site", "3.13", "x86_64"), ("site", "3.14", "x86_64")]
    layers = tuple(layer(kind, [Member("name", python.encode())], python, machine) for kind, python, machine in parts)
    store = ReleaseStore(cast(Remote, Bucket()), tmp_path)
    asyncio.run(store.save("web", Bundle("r1", layers, None, ())))
    loaded = asyncio.run(store.load("web"))
    assert loaded
    assert [(layer.kind, layer.python, layer.machine) for layer in loaded.layers] == parts
    assert [layer.members[0].read() for layer in loaded.layers] == [b"", b"3.13", b"3.14"]


def test_a_second_deploy_of_a_release_keeps_the_file_whose_time_a_takeover_reads(tmp_path: Path) -> None:
    bucket, bundle = Bucket(), Bundle("r1", (layer("app", [Member("name", b"")], "", ""),), None, ())
    store = ReleaseStore(cast(Remote, bucket), tmp_path)
    asyncio.run(store.save("web", bundle))
    (own,) = [name for name in bucket.files if name.startswith("web-r1.")]
    bucket.files[own] = b"as first written"
    asyncio.run(store.save("web", bundle))
    assert bucket.files[own] == b"as first written"
