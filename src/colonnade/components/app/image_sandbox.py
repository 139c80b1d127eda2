"""The sandbox of a process that runs in an image: the image's files, and the few paths that it needs of the server."""

from __future__ import annotations

import re

from colonnade.components.app.environment import uses_socket
from colonnade.components.shared.postgres import direct
from colonnade.components.shared.postgres.clients import SOCKET_FOLDERS
from colonnade.components.uploads.api import uploads_folder
from colonnade.model.app import App
from colonnade.model.container_image import BUSYBOX

ROOT = "root"
"""The layer of a release that has the image's files."""
# Every process has an empty one of its own there, below which a release cannot have anything.
RUNTIME = re.compile(r"^/(?:var/)?run/")
MOUNT_SOCKETS = f"BindReadOnlyPaths={' '.join(SOCKET_FOLDERS.values())} -{direct.SOCKET_FOLDER}"


def image_properties(app: App, release: str) -> tuple[str, ...]:
    """Returns the systemd.exec(5) settings that run a process in the app's image.

    They follow those of the sandbox. `release` is the release's folder.
    """
    if app.image is None:
        return ()
    return (
        f"RootDirectory={release}/{ROOT}",
        # What root prepares and notes for a process is outside.
        "RootDirectoryStartOnly=true",
        "MountAPIVFS=true",
        f"BindReadOnlyPaths=/etc/hosts /etc/resolv.conf /usr/bin/busybox:{BUSYBOX}",
        # /home and /root are the image's, and many have the program there.
        "ProtectHome=read-only",
        *((f"BindPaths={uploads_folder(app)}",) if app.uploads else ()),
        *((MOUNT_SOCKETS,) if uses_socket(app) else ()),
        *((f"BindReadOnlyPaths=-{direct.certificates_folder(app)}",) if direct.is_direct(app) else ()),
    )


def adopt_image(account: str) -> str:
    """Returns a shell command that gives copied images the app's local user and group.

    It runs in an app's folder that came from another server, where the app's user has another number.
    """
    user = f"{account}:x:$(id -u {account}):$(id -g {account})::/tmp:/bin/sh"
    group = f"{account}:x:$(id -g {account}):"
    accounts = "; ".join(
        f"{{ echo {line}; cat $layer/.colonnade/{name}; }} >$layer/etc/{name} || exit 1"
        for name, line in (("passwd", user), ("group", group))
    )
    layers = f"for layer in releases/*/{ROOT}"
    return f"{layers}; do [ -d $layer ] || continue; chgrp {account} $layer/. && chmod 750 $layer/.; {accounts}; done"


def runtime_folders(app: App) -> tuple[str, ...]:
    """Returns the image's writable folders for sockets and PID files, with /run in place of the link /var/run."""
    paths = app.image.writable if app.image else ()
    return tuple(RUNTIME.sub("/run/", path) for path in paths if RUNTIME.match(path))
