"""The slices that protect the daemons from the apps, and both from background work. See docs/design/kernel.md."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.shared.kernel_limits import BACKGROUND_SHARE, apps_share
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.slices import APPS, BACKGROUND

APPS_FILE, BACKGROUND_FILE = f"/etc/systemd/system/{APPS}", f"/etc/systemd/system/{BACKGROUND}"
# systemd reads this folder for each slice whose name begins with `system-apps-`.
EACH_APP = "/etc/systemd/system/system-apps-.slice.d/50-colonnade.conf"
LOGINS = "/etc/systemd/system/user.slice.d/50-colonnade.conf"


def slice_files(layout: Layout, server: Server) -> Iterable[File]:
    """Yields the files of the slices. systemd applies a change when it reloads, so nothing restarts."""
    yield File(BACKGROUND_FILE, render("base", BACKGROUND_FILE, percent=BACKGROUND_SHARE / 10))
    yield File(LOGINS, render("base", LOGINS))
    if server.has(Role.APP):
        yield File(APPS_FILE, render("base", APPS_FILE, percent=apps_share(layout, server).value / 10))
        yield File(EACH_APP, render("base", EACH_APP))
