"""What is wrong with `servers`, `dedicated`, `once` and `disk`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from colonnade.model.site import Role, Site
from colonnade.spec.checks.problems import Problem, nearest
from colonnade.spec.known_commands import runs_schedule
from colonnade.spec.tables.apps import AppTable
from colonnade.spec.toml.positions import Keys


def server_lists(site: Site) -> Iterator[tuple[Keys, tuple[str, ...]]]:
    """Yields each `servers` of an app, a process or a job, with the keys of its table."""
    for app in site.apps:
        keys = ("apps", app.spec_name)
        lists: dict[Keys, tuple[str, ...]] = {keys: app.servers}
        lists |= {(*keys, "processes", process.name): process.servers for process in (*app.processes, *app.stopped)}
        lists |= {(*keys, "jobs", job.name): job.servers for job in app.jobs}
        yield from ((table, names) for table, names in lists.items() if names)


def problems(site: Site) -> Iterator[Problem]:
    """Yields the problems of `servers` lists and of dedicated servers."""
    app_servers = [server.name for server in site.with_role(Role.APP)]
    for table, names in server_lists(site):
        for number, name in enumerate(names):
            where = (*table, "servers", number)
            if name not in app_servers:
                hint = f"add {name} to [servers.app]" if name in site.by_name else nearest(name, app_servers)
                yield Problem(where, f'no app server is called "{name}"', hint)
            elif name in names[:number]:
                yield Problem(where, f"{name} is listed twice", "keep one of the two")
    for server in site.servers:
        if server.dedicated and not server.has(Role.APP):
            text = f"{server.name} is dedicated, which only an app server can be"
            yield Problem(("servers",), text, f"remove dedicated, or add {server.name} to [servers.app]", at_key=True)
    if not site.general_app_servers:
        text = "every app server is dedicated, so none would take requests"
        yield Problem(("servers",), text, "leave dedicated = true off one of them", at_key=True)


def app_problems(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields the problems of an app's process options, its disk and its `servers`."""
    for name, process in app.processes.items():
        idle_keys = {"count", "overlap"} if process.count > 1 else {"overlap"}
        for key in sorted(idle_keys & process.model_fields_set) if process.once else ():
            text = "has no effect with once: one instance runs in the site"
            yield Problem((*keys, "processes", name, key), text, "remove one of the two", at_key=True)
        if process.once is None and process.count > 1 and runs_schedule(name, process.command):
            text = "is a scheduler by its name or command, and each copy would start every periodic task"
            hint = "remove count, and the process runs once in the site; if it schedules nothing, add once = false"
            yield Problem((*keys, "processes", name), text, hint, at_key=True)
        if re.search(r"""(^|[\s"'=<])/tmp/""", process.health or ""):
            text = "the health command has an empty /tmp of its own"
            yield Problem((*keys, "processes", name, "health"), text, "write $COLONNADE_TMP for the process's /tmp")
    if app.disk:
        yield from _disk_problems(app, app.disk.path, keys)
    elif app.servers:
        hint = "remove it; to keep requests off a server, set dedicated = true for that server"
        yield Problem(
            (*keys, "servers"), "only an app with a disk chooses the server of its workers", hint, at_key=True
        )


def _disk_problems(app: AppTable, path: str, keys: Keys) -> Iterator[Problem]:
    disk = (*keys, "disk")
    if not app.private:
        text = "an app with a disk is down while its server is, so visitors must not depend on it"
        yield Problem(disk, text, "add private = true, and call it from another app", at_key=True)
    if not app.servers:
        yield Problem(disk, "the server of the disk is not set", 'add servers = ["NAME"]', at_key=True)
    elif len(app.servers) > 1:
        yield Problem((*keys, "servers"), "a disk is on one server, and is not replicated", "keep one name")
    if app.workers > 1 and "workers" in app.model_fields_set:
        yield Problem((*keys, "workers"), "an app with a disk has one worker", "remove it", at_key=True)
    for kind, programs in (("processes", app.processes), ("jobs", app.jobs)):
        for name in (name for name, program in programs.items() if program.servers):
            text = "all of an app with a disk runs on the disk's server"
            yield Problem((*keys, kind, name, "servers"), text, "remove it", at_key=True)
    if {".", ".."} & set(path.split("/")):
        yield Problem(disk, "is not a folder inside the app", 'name one, like "data"')
    for key, other in (("static", app.static), ("uploads", app.uploads.path if app.uploads else None)):
        if other and (f"{path}/".startswith(f"{other}/") or f"{other}/".startswith(f"{path}/")):
            yield Problem(disk, f"overlaps with the folder of {key}", 'choose another folder, like "data"')
