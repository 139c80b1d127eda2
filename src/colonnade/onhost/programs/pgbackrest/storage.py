"""Writes and removes colonnade's own files beside the backups. pgBackRest has documented commands only to read them."""

from __future__ import annotations

import os
import subprocess
from contextlib import suppress
from typing import Literal

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.bucket import Bucket, describe_refusal, send
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.users import AS_POSTGRES

BUCKET = "/etc/colonnade/backups/bucket.json"
REPOSITORY = "/var/lib/pgbackrest"
"""On a site without a bucket."""
# Seconds for which the bucket may be silent. It answers only once it has stored the whole file.
SECONDS = 60


def put(name: str, content: bytes | memoryview) -> None:
    """Writes a file. Raises Failed or OSError with the reason."""
    if os.path.exists(BUCKET):
        _request("PUT", name, content)
        return
    # With the rights that pgBackRest has.
    script = 'mkdir -p "${0%/*}" && cat >"$0"'
    if subprocess.run([*AS_POSTGRES, "sh", "-c", script, f"{REPOSITORY}/{name}"], input=content, cwd="/").returncode:
        raise Failed(f"{REPOSITORY}/{name} cannot be written")


def delete(name: str) -> None:
    """Removes a file, if it exists. Raises Failed or OSError with the reason."""
    if os.path.exists(BUCKET):
        _request("DELETE", name)
        return
    with suppress(FileNotFoundError):
        os.unlink(f"{REPOSITORY}/{name}")


def refused_write() -> Literal["put", "remove"] | None:
    """Writes a file, and removes it. Returns the step that has failed, after printing why."""
    step: Literal["put", "remove"] = "put"
    try:
        put("write-test", b"test")
        step = "remove"
        delete("write-test")
    except (Failed, OSError) as error:
        os.write(2, f"{error}\n".encode(errors="replace"))
        return step
    return None


def _request(method: str, name: str, content: bytes | memoryview = b"") -> None:
    bucket: Bucket = read_settings(BUCKET)
    status, answer = send(bucket, method, f"{bucket['folder']}/{name}", body=content, seconds=SECONDS)
    if status >= 300 and not (method == "DELETE" and status == 404):
        raise Failed(f"the bucket refuses {method} {name}: {describe_refusal(status, answer)}")
