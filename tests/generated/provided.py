"""Each path, account and unit that a rendered file names is on the same server, and belongs to the right app."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from colonnade.components.pgbackrest.api import BACKUP_CONFIG
from colonnade.model.design import ServerDesign
from colonnade.model.recovery import MARKERS
from colonnade.model.resources import Directory, File, Package, Program, Task, Unit, User
from tests.generated.passages import APP, Line

PATH = re.compile(
    r"(?<![\w/.-])(?<!=-)(?:/etc/(?:colonnade|haproxy|keepalived|pgbouncer|prometheus)/|/usr/local/lib/colonnade/)"
    r"[\w./@+-]*\w(?![\w./@+-]*[%$*])"
)
# nginx's `if (-f PATH)` asks whether a file is there.
STATE = re.compile(r"(?<!if \(-f )/(?:var/lib|var/log|run)/colonnade[\w-]*(?=/)")
FOLDERS = {"State": "/var/lib/", "Runtime": "/run/", "Logs": "/var/log/"}
MADE_AT_RUN_TIME = (*MARKERS, "/etc/colonnade/patroni/conf.d/")
UNUSED = {
    (BACKUP_CONFIG, "/etc/colonnade/backups/settings.json"),
}
"""Paths with the file that names them, although only some of the servers with that file need them."""
ACCOUNTS = re.compile(
    r"^(?:User|Group|SupplementaryGroups)=(.*)|^user (\S+);$|meta skuid { ([^.}]*) }| group ([\w-]+)$"
    r"|/install -d -o \S+ -g (\S+)"
)
PACKAGE_ACCOUNTS = {
    "etcd": "etcd-server",
    "haproxy": "haproxy",
    "postgres": "postgresql|pgbouncer",
    "prometheus": "prometheus",
    "valkey": "valkey-server",
    "systemd-journal": "",
    "www-data": "",
    "root": "",
}
"""The accounts that Debian makes, each with the beginning of its package's name."""
UNIT_FILE = re.compile(r"/etc/(?:systemd/system|colonnade/apps/\w+\.units)/([^/]+?)(?:\.d/.*)?")
LISTS_APPS = re.compile(r"^\s*(acl |echo |APPS=|ARGS=|\w+_PRIVATE_URL=|ExecStart=\S+/reconnect )|meta skuid")
"""The lines that may name several apps, or another app than their file does."""


def problems(server: ServerDesign, lines: list[Line]) -> Iterator[str]:
    for check in (_missing_paths, _missing_accounts, _missing_units, _unreadable_files, _other_apps):
        yield from (f"{server.server.name}: {problem}" for problem in check(server, lines))


def _missing_paths(server, lines):
    paths = {resource.path for kind in (File, Program, Directory) for _, resource in server.all(kind)}
    paths |= {str(folder) for path in paths for folder in PurePosixPath(path).parents}
    apps = ["%i", *(user.name.removeprefix("app-") for _, user in server.all(User))]
    for line in lines:
        if made := re.match(r"(State|Runtime|Logs)Directory=([\w%-]+)", line.text):
            paths |= {FOLDERS[made[1]] + made[2].replace("%i", app) for app in apps}
    with_paths = (line for line in lines if "/" in line.text)
    found = ((path, line) for line in with_paths for path in (*PATH.findall(line.text), *STATE.findall(line.text)))
    named = [(path, line) for path, line in found if (path, line.path) not in UNUSED]
    for _, unit in server.all(Unit):
        named += [(path, unit.name) for path in (*unit.restart_on, *unit.reload_on, *PATH.findall(unit.ready or ""))]
    named += [(path, task.name) for _, task in server.all(Task) for path in (*task.on, *PATH.findall(task.command))]
    missing = ((path, where) for path, where in named if not (path in paths or path.startswith(MADE_AT_RUN_TIME)))
    return (f"there is no {path}: {where}" for path, where in missing)


def _missing_accounts(server, lines):
    packages = [package.name for _, package in server.all(Package)]
    accounts = {name for name, package in PACKAGE_ACCOUNTS.items() if any(re.match(package, own) for own in packages)}
    accounts |= {user.name for _, user in server.all(User)}
    texts = [("".join(match), line) for line in lines for match in ACCOUNTS.findall(line.text)]
    texts += [(f"{it.owner} {it.group}", it.path) for kind in (File, Directory) for _, it in server.all(kind)]
    texts += [(" ".join(user.groups), user.name) for _, user in server.all(User)]
    named = ((name, where) for text, where in texts for name in re.findall(r"[\w%-]+", text) if "%" not in name)
    return (f"there is no account {name}: {where}" for name, where in named if name not in accounts)


def _missing_units(server, lines):
    units = {
        match[1] for _, file in server.all(File) if (match := UNIT_FILE.fullmatch(file.path)) and ".d/" not in file.path
    }
    named = [(unit.name, "the design") for _, unit in server.all(Unit) if unit.running]
    for line in lines:
        if re.match(r"(Wants|Requires|BindsTo|Unit|OnFailure)=", line.text):
            named += [(name, line) for name in line.text.partition("=")[2].split()]
    # Only the disk's server has the lock, so that the app's worker cannot start elsewhere.
    named = [(name, where) for name, where in named if not _is_lock_of_absent_disk(name, units)]
    own = ((re.sub(r"@.*\.", "@.", name), where) for name, where in named if name.startswith("colonnade-"))
    return (f"there is no unit {name}: {where}" for name, where in own if name not in units)


def _is_lock_of_absent_disk(name, units):
    lock = re.match(r"colonnade-disk-lock-of-(\w+)", name)
    return lock and f"colonnade-disk-of-{lock[1]}.service" not in units


def _unreadable_files(server, lines):
    """Yield each file in a unit's command that the unit's account cannot open."""
    resources = {resource.path: resource for kind in (File, Directory) for _, resource in server.all(kind)}
    groups = {user.name: user.groups for _, user in server.all(User)}
    for _, file in server.all(File):
        if not (UNIT_FILE.fullmatch(file.path) and (user := re.search(r"^User=([\w-]+)$", file.content, re.M))):
            continue
        stated = " ".join(re.findall(r"^(?:Group|SupplementaryGroups)=(.*)", file.content, re.M)).split()
        own = {user[1], *groups.get(user[1], ()), *stated}
        for path in PATH.findall(" ".join(re.findall(r"^(?:ExecStart=[^+!]|Environment=).*", file.content, re.M))):
            for resource in filter(None, map(resources.get, (path, *map(str, PurePosixPath(path).parents)))):
                shift = 6 if resource.owner == user[1] else 3 if resource.group in own else 0
                if not resource.mode >> shift & (4 if isinstance(resource, File) else 1):
                    yield f"{user[1]} cannot open {resource.path}: {file.path}"


def _other_apps(server, lines):
    """Yield each line of an app that names another app, in a path, an account, a host or anything else."""
    for line in lines:
        apps = {*APP.findall(line.text), line.app} - {None}
        if len(apps) > 1 and not LISTS_APPS.search(line.text):
            yield f"a line mixes {' and '.join(sorted(apps))}: {line}"
