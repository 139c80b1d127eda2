"""What the other modules of the agent share: files, hashes, commands. Standard library only."""

from __future__ import annotations

import fcntl
import grp
import io
import json
import os
import pwd
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from types import GeneratorType
from typing import IO, Any

try:
    # hashlib loads all of OpenSSL for one function: 10 ms of each round trip to each server.
    from _sha2 import sha256  # type: ignore[import-not-found]
except ImportError:
    from hashlib import sha256

LOCK = "/run/colonnade.act.lock"
PIECE = 1 << 20

Document = dict[str, Any]
"""JSON that outlives a run. Another version of colonnade may have written it, so any field may be missing."""


class Failed(Exception):
    """A step cannot be done. The operator sees the problem as one line, and the detail below it."""

    def __init__(self, problem: str, detail: str = "") -> None:
        super().__init__(problem)
        self.problem = problem
        self.detail = detail


def write_atomically(path: str, data: bytes, mode: int) -> None:
    """After a power cut the file has its old content or the new one; once this returns, the new one."""
    beside = path + ".colonnade-new"
    descriptor = os.open(beside, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
    with os.fdopen(descriptor, "wb") as file:
        file.write(data)
    flush(beside)
    rename(beside, path)


def rename(source: str, target: str) -> None:
    """The new name is on the disk when this returns."""
    os.replace(source, target)
    flush(os.path.dirname(target))


def flush(path: str) -> None:
    """Writes a file's content, or a folder's names, to the disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def exclusive(path: str, wait: float) -> IO[str]:
    """An open, locked file; the lock ends with the process. BlockingIOError after `wait` seconds."""
    file = open(path, "a+")  # noqa: SIM115 - the caller holds it
    # Who may read a file may lock it too, and keep every operator out.
    os.fchmod(file.fileno(), 0o600)
    deadline = time.monotonic() + wait
    while True:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return file
        except BlockingIOError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def describe(path: str) -> list[str] | None:
    """[sha256, owner, group, mode] of a file or directory; None when it is not there."""
    try:
        status = os.stat(path)
        digest = "" if os.path.isdir(path) else file_hash(path)
    except (FileNotFoundError, NotADirectoryError):
        return None
    return [digest, user_name(status.st_uid), group_name(status.st_gid), "%o" % (status.st_mode & 0o7777)]


def file_hash(path: str) -> str:
    with open(path, "rb") as file:
        return digest(file.read())


def digest(data: bytes) -> str:
    return str(sha256(data).hexdigest())


def copy_hashed(source: IO[bytes] | io.BufferedIOBase, target: IO[bytes]) -> str:
    """The SHA-256 of what was copied. Some files are larger than the memory of a server."""
    content = sha256()
    while piece := source.read(PIECE):
        content.update(piece)
        target.write(piece)
    return str(content.hexdigest())


def user_name(number: int) -> str:
    try:
        return pwd.getpwuid(number).pw_name
    except KeyError:
        return str(number)


def group_name(number: int) -> str:
    try:
        return grp.getgrgid(number).gr_name
    except KeyError:
        return str(number)


def run(command: list[str], **options: Any) -> subprocess.CompletedProcess[str]:
    """Output and errors together, as text."""
    return subprocess.run(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options
    )


def require(command: list[str], **options: Any) -> None:
    """Failed when the command does."""
    done = run(command, **options)
    if done.returncode:
        raise Failed("{} failed".format(" ".join(command[:3])), done.stdout)


def shell(command: str, timeout: float) -> tuple[int, str]:
    """Exit status and output of a shell command; 124 when it takes too long, as timeout(1) has it."""
    try:
        done = run(["/bin/sh", "-c", command], timeout=timeout)
    except subprocess.TimeoutExpired as expired:
        partial = expired.stdout or b""
        return 124, partial.decode(errors="replace") if isinstance(partial, bytes) else partial
    return done.returncode, done.stdout


def unit_states(names: list[str]) -> dict[str, list[str]]:
    """Unit: [ActiveState, UnitFileState, ConditionResult]."""
    keys = ("ActiveState", "UnitFileState", "ConditionResult")
    properties = shown_by_systemd(names, ",".join(keys))
    return {name: [values.get(key, "") for key in keys] for name, values in properties.items()}


def shown_by_systemd(names: list[str], properties: str) -> dict[str, dict[str, str]]:
    """Unit: its properties by name."""
    if not names:
        return {}
    done = run(["systemctl", "show", "-p", f"Id,{properties}", *names])
    # One block for each name, in the order asked; an alias shows another Id, so the order decides.
    blocks = [dict(line.split("=", 1) for line in b.splitlines() if "=" in line) for b in done.stdout.split("\n\n")]
    return dict(zip(names, blocks, strict=False))


@contextmanager
def acting_as(user: str) -> Iterator[None]:
    """Opens files with this user's rights. Afterwards the process is root again, for its next request."""
    account, uid, gid, groups = pwd.getpwnam(user), os.geteuid(), os.getegid(), os.getgroups()
    if account.pw_uid == uid:
        yield
        return
    os.setgroups([])
    os.setegid(account.pw_gid)
    os.seteuid(account.pw_uid)
    try:
        yield
    finally:
        os.seteuid(uid)
        os.setegid(gid)
        os.setgroups(groups)


def answer(step: Callable[[], object]) -> None:
    """Runs a step, and writes its result or its failure as one line. A generator gets a line for each value."""
    try:
        result = step()
    except Failed as failed:
        reply({"problem": failed.problem, "detail": failed.detail[-4000:]})
        return
    if isinstance(result, GeneratorType):
        with closing(result):
            for value in result:
                reply(value)
    else:
        reply({"answer": result})


def reply(line: object) -> None:
    sys.stdout.write(json.dumps(line, separators=(",", ":")) + "\n")
    sys.stdout.flush()
