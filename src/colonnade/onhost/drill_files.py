"""Files that a drill writes among those of visitors, on one app server. Their content follows from their name."""

from __future__ import annotations

import contextlib
import hashlib
import os
import pwd
import shutil
from collections.abc import Iterator

from colonnade.onhost.shared import reply


def main(request: dict) -> None:
    with acting_as(request["user"]):
        reply(DO[request["op"]](request["folder"], request))


@contextlib.contextmanager
def acting_as(name: str) -> Iterator[None]:
    """The app's user cannot write where nothing is mounted, as root can. The next request is root's again."""
    account, original_ids = pwd.getpwnam(name), (os.geteuid(), os.getegid())
    os.setegid(account.pw_gid)
    os.seteuid(account.pw_uid)
    try:
        yield
    finally:
        os.seteuid(original_ids[0])
        os.setegid(original_ids[1])


def write(folder: str, request: dict) -> dict:
    """As programs do it: beside its place, flushed, then renamed. What became of it, as the client knows it."""
    path = os.path.join(folder, request["name"])
    try:
        os.makedirs(folder, exist_ok=True)
        with open(f"{path}.part", "wb") as file:
            file.write(content(request["name"]))
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        return {"result": "fail", "detail": error.strerror or str(error)}
    try:
        os.replace(f"{path}.part", path)
    except OSError as error:
        return {"result": "unknown", "detail": error.strerror or str(error)}
    return {"result": "ok", "detail": ""}


def intact(folder: str, request: dict) -> list:
    """Names of the complete files."""
    return [name for name in os.listdir(folder) if not name.endswith(".part") and read(folder, name) == content(name)]


def read(folder: str, name: str) -> bytes:
    with open(os.path.join(folder, name), "rb") as file:
        return file.read()


def content(name: str) -> bytes:
    """4 kB."""
    return hashlib.sha256(name.encode()).digest() * 128


def remove(folder: str, request: dict) -> None:
    shutil.rmtree(folder, ignore_errors=True)


DO = {"write": write, "intact": intact, "remove": remove}
