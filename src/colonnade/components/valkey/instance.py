"""What each app's own Valkey has on a server: a user, a folder, its files, its units."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from functools import partial

from colonnade.components.shared.managed import for_plan
from colonnade.components.shared.rendering import render
from colonnade.components.valkey import users
from colonnade.components.valkey.memory import memory, text
from colonnade.components.valkey.options import ValkeyOptions
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Resource, Unit, User
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.valkey import ASK, ROOT

DATA = "/var/lib/valkey"
DROP_IN = "/etc/systemd/system/valkey-server@.service.d/50-colonnade.conf"
GUARD, GUARD_UNIT = f"{ROOT}/guard-password", "/etc/systemd/system/colonnade-cache-guard@.service"
# Templates, and what each file of an app is called in its folder.
TEMPLATES = f"{ROOT}/apps/app"
CONFIG, LIVE, ACL = "valkey.conf", "live.conf", "users.acl"


def unit(app: App) -> str:
    """Returns the app's instance of Debian's template unit."""
    return f"valkey-server@{app.name}.service"


def policy(site: Site, app: App) -> str:
    """Returns the rule by which the app's Valkey drops keys when it is full."""
    return "noeviction" if app.cache.queue else app.cache.policy or site.option(ValkeyOptions).policy


def keeps_writes(site: Site, app: App) -> bool:
    """Returns whether an acknowledged write must survive a failure. It need not in a cache that may drop keys."""
    return policy(site, app) == "noeviction"


def hashes(layout: Layout, purpose: str) -> str:
    """Returns the SHA-256 of every accepted password as ACL rules, which need no plain text."""
    return " ".join(f"#{hashlib.sha256(password.encode()).hexdigest()}" for password in layout.vault.passwords(purpose))


def resources(layout: Layout, server: Server, app: App) -> Iterable[Resource]:
    """Yields the account, folders, configuration and units of the app's Valkey."""
    account, folder, data = f"valkey-{app.name}", f"{ROOT}/apps/{app.name}", f"{DATA}/apps/{app.name}"
    # The group may read the certificate's key.
    yield User(account, groups=("valkey",))
    yield Directory(folder, group=account, mode=0o750)
    yield Directory(data, account, account, 0o700)
    limit = text(memory(layout, server)[app.name])
    context = {
        "app": app,
        "server": server,
        "folder": folder,
        "data": data,
        "tls": layout.certificate("valkey", server),
        "users": {name.removeprefix("site-"): name for name in users.OWN_USERS},
        "hashes": lambda user: hashes(layout, users.purpose(app, user)),
        "replication_password": layout.vault.password(users.purpose(app, users.REPLICATION)),
        "memory": limit,
        "policy": policy(layout.site, app),
        "has_only_copy": keeps_writes(layout.site, app) and len(layout.with_role(Role.CACHE)) == 1,
    }
    write = partial(File, group=account, mode=0o640)
    yield write(f"{folder}/{CONFIG}", render("valkey", f"{TEMPLATES}/{CONFIG}", **context))
    for name in (LIVE, ACL):
        yield write(f"{folder}/{name}", render("valkey", f"{TEMPLATES}/{name}", **context), secret=True)
    yield write(f"{folder}/memory", for_plan({"maxmemory": limit}))
    yield Unit(
        unit(app),
        restart_on=(f"{folder}/{CONFIG}", DROP_IN),
        reload_on=(f"{folder}/{LIVE}", f"{folder}/{ACL}", *layout.certificate("valkey", server).paths),
        ready=f"{ASK} {app.name} PING | grep -q PONG",
        progress=f"{ASK} {app.name} INFO persistence | sed -n 's/^loading_loaded_perc:/loads its data, percent: /p'",
        effect="replica: none; primary: sessions wait a few seconds",
    )
    yield Unit(
        f"colonnade-cache-guard@{app.name}.service", restart_on=(GUARD, f"{GUARD}.json", GUARD_UNIT), interrupts=False
    )
