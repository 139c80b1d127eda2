"""Files that visitors upload, on an app server: which there are, and a tar archive of them in either direction.

As the app's user: what the app has put there, links among it, leads to nothing that the app cannot read or write.
"""

from __future__ import annotations

import contextlib
import os
import pwd
import shutil
import stat
import sys
import tarfile

from colonnade.onhost.shared import reply

PIECE = 1 << 20
# JuiceFS shows these at the top of each mount. No visitor has uploaded them.
RESERVED = frozenset((".accesslog", ".config", ".control", ".stats", ".trash"))


def main(request: dict) -> None:
    become(request["user"])
    os.umask(0o022)
    if request["op"] == "send":
        send(request["folder"], request["names"])
        return
    try:
        reply(DO[request["op"]](request["folder"]))
    except OSError as error:
        reply({"problem": error.strerror or str(error)})


def become(user: str) -> None:
    account = pwd.getpwnam(user)
    if account.pw_uid != os.getuid():
        os.setgroups([])
        os.setgid(account.pw_gid)
        os.setuid(account.pw_uid)


def files(folder: str) -> dict:
    """Path below the folder: size, and time of the last change; the links; and the bytes that are free.

    The app goes on: what it deletes meanwhile is left out.
    """
    entries, links = {}, []
    os.listdir(folder)  # It must be there itself.
    for parent, folders, names in os.walk(folder, onerror=fail):
        if parent == folder:
            folders[:] = [name for name in folders if name not in RESERVED]
            names[:] = [name for name in names if name not in RESERVED]
        for name in (*folders, *names):
            path = os.path.join(parent, name)
            with contextlib.suppress(FileNotFoundError):
                status = os.lstat(path)
                if stat.S_ISREG(status.st_mode):
                    entries[os.path.relpath(path, folder)] = [status.st_size, int(status.st_mtime)]
                elif stat.S_ISLNK(status.st_mode):
                    links.append(os.path.relpath(path, folder))
    disk = os.statvfs(folder)
    return {"files": entries, "links": links, "free": disk.f_bavail * disk.f_frsize}


def fail(error: OSError) -> None:
    if not isinstance(error, FileNotFoundError):
        raise error


def receive(folder: str) -> dict:
    """Each file is written atomically: after an interruption the next run sends the others."""
    with tarfile.open(fileobj=sys.stdin.buffer, mode="r|") as archive:
        for member in archive:
            path = os.path.join(folder, member.name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            beside = path + ".colonnade-new"
            with open(beside, "wb") as target:
                shutil.copyfileobj(archive.extractfile(member), target, PIECE)  # type: ignore[arg-type]
            os.utime(beside, (member.mtime, member.mtime))
            os.replace(beside, path)
    return {}


def send(folder: str, names: list[str]) -> None:
    """Files that are gone by now are left out."""
    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as archive:
        for name in names:
            path = os.path.join(folder, name)
            if os.path.isfile(path):
                archive.add(path, name, recursive=False)


DO = {"files": files, "receive": receive}
