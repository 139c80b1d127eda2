"""`[apps.NAME]` → applications."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from colonnade.components.app.api import REFERENCES, unknown
from colonnade.errors import UserError
from colonnade.model.app import App, Bucket, Cache, Database, Disk, Executable, Ignored, Job, Pages, Process, Uploads
from colonnade.model.container_image import ContainerImage
from colonnade.model.developers import Developer
from colonnade.model.private_apps import private_host, private_url, url_variable
from colonnade.model.readers import Reader
from colonnade.model.sizes import UNITS, size_in_bytes
from colonnade.spec.checks import app_hosts, app_names, images, placement, uploads
from colonnade.spec.checks.problems import Problem, nearest
from colonnade.spec.checks.schedules import ScheduleError, check_schedule
from colonnade.spec.clock_changes import replacement_times
from colonnade.spec.known_commands import runs_schedule, stop_signal_of
from colonnade.spec.paths import is_folder, resolve
from colonnade.spec.tables.app_background import ProcessTable
from colonnade.spec.tables.app_folders import UploadsTable
from colonnade.spec.tables.app_services import DatabaseTable
from colonnade.spec.tables.apps import AppTable
from colonnade.spec.toml.positions import Keys
from colonnade.spec.user_text import read_text

WAYS = ("asgi", "wsgi", "command")
RUNS = {"granian": ("asgi", "wsgi"), "gunicorn": ("wsgi",), "uvicorn": ("asgi",)}
"""What each application server can run as it comes."""

PROCESS_DRAIN = 3600
"""Seconds for an old copy of a process to finish its task."""
LARGEST_PAGE = 14_000
"""Bytes: HAProxy's buffer of 16 kB less the headers."""


def problems(apps: Mapping[str, AppTable], folder: Path, domain: str, *, needs_code: bool = True) -> Iterator[Problem]:
    """Yields everything that is wrong with the apps of a spec in `folder`."""
    private = {name: app for name, app in apps.items() if app.private}
    urls = tuple(url_variable(known) for name, app in private.items() for known in (name, app.stored_as) if known)
    yield from app_names.problems(apps)
    for name, app in apps.items():
        keys = ("apps", name)
        has_code = needs_code or is_folder(resolve(app.path, folder))
        yield from images.problems(app, keys, folder) if has_code else ()
        yield from _start(app, keys)
        yield from _folders(app, keys, folder) if has_code else ()
        yield from _variables(app, keys, urls)
        yield from _pages(app, keys)
        yield from _limits(app, keys)
        yield from _background(app, keys)
        yield from placement.app_problems(app, keys)
    yield from app_hosts.problems(apps, domain)
    yield from uploads.problems(apps, folder)


def _start(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields problems with how the app is started."""
    if images.in_image(app):
        return
    ways = [way for way in WAYS if getattr(app, way) is not None]
    if not ways:
        hint = 'add asgi = "module:name", wsgi = "module:name", command = "…" or dockerfile = "Dockerfile"'
        yield Problem(keys, "nothing starts it: expected asgi, wsgi, command or dockerfile", hint, at_key=True)
    elif len(ways) > 1:
        text = f"both {ways[0]} and {ways[1]}: expected only one of {', '.join(WAYS)}"
        yield Problem((*keys, ways[1]), text, "keep the one that starts the app", at_key=True)
    elif ways == ["command"]:
        if "server" in app.model_fields_set:
            yield Problem((*keys, "server"), "has no effect with command", "remove one of the two", at_key=True)
    elif ways[0] not in RUNS[app.server]:
        able = " or ".join(server for server in RUNS if ways[0] in RUNS[server])
        yield Problem((*keys, "server"), f"{app.server} does not run {ways[0]}", f"use {able}")


def _folders(app: AppTable, keys: Keys, folder: Path) -> Iterator[Problem]:
    """Yields problems with the app's folder, its maintenance page and its static files."""
    if not is_folder(resolve(app.path, folder)):
        hint = "the path is relative to the folder of the spec"
        yield Problem((*keys, "path"), f'there is no folder "{app.path}"', hint)
    yield from _page(app, (*keys, "maintenance"), folder)
    if app.static and ".." in app.static.split("/"):
        yield Problem((*keys, "static"), "leads out of the app", 'name a folder inside it, like "static"')
    for key in ("static_url", "static_immutable"):
        if getattr(app, key) and not app.static:
            yield Problem((*keys, key), "the folder to serve is not set", 'add static = "…", that folder')
    prefix = f"{app.prefix.rstrip('/')}/"
    if not app.static_at.startswith(prefix) or app.static_at == prefix:
        yield Problem((*keys, "static_url"), f"is not below {prefix}", f'write it like "{prefix}assets/"')


def _page(app: AppTable, keys: Keys, folder: Path) -> Iterator[Problem]:
    """Yields a problem if the maintenance page cannot be read, or is too large for HAProxy."""
    if not app.maintenance:
        return
    page = resolve(app.path, folder) / app.maintenance
    try:
        size = len(read_text(page).encode())
    except UserError as error:
        yield Problem(keys, f"{error.where}: {error.problem}", error.hint)
        return
    except (OSError, ValueError):
        yield Problem(keys, f'there is no page "{app.maintenance}"', "the path is relative to the app's folder")
        return
    if size > LARGEST_PAGE:
        hint = "embed no images other than a small SVG"
        yield Problem(keys, f"{size} bytes, but HAProxy holds {LARGEST_PAGE} in one buffer", hint)


def _variables(app: AppTable, keys: Keys, urls: tuple[str, ...]) -> Iterator[Problem]:
    """Yields problems with the app's variables and secrets, such as unknown references and names defined twice."""
    for name, value in app.env.items():
        if wrong := unknown(value, (*app.secrets, *urls)):
            text = f"there is no {wrong} to refer to"
            yield Problem((*keys, "env", name), text, nearest(wrong, (*REFERENCES, *app.secrets, *urls)))
    for i, name in enumerate(app.secrets):
        where = (*keys, "secrets", i)
        if name in app.env:
            yield Problem(where, f"{name} is also defined in env", "keep it in secrets if it is confidential")
        elif name in app.secrets[:i]:
            yield Problem(where, f"{name} is defined twice", "keep one of the two")


def _pages(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields problems with the app's pages for metrics and drills."""
    if app.metrics and f"{app.prefix}/".lower().startswith(f"{app.metrics.rstrip('/')}/".lower()):
        text = f"would close all of {app.prefix} to visitors"
        yield Problem((*keys, "metrics"), text, f'name a path of its own, like "{app.prefix}/metrics"')
    if app.drill.write and not app.drill.body:
        yield Problem((*keys, "drill", "write"), "nothing to post: expected body beside it", 'add body = "{…}"')
    elif app.drill.body and not _is_json(app.drill.body):
        hint = "write it in single quotes, so that its own quotes need no backslash"
        yield Problem((*keys, "drill", "body"), "is not JSON", hint)


def _limits(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields a problem for each key that has no effect without `limit_requests`."""
    if app.limit_requests:
        return
    text, hint = "has no effect with limit_requests = false", "remove one of the two"
    if app.long_requests:
        yield Problem((*keys, "long_requests"), text, hint, at_key=True)
    if app.concurrency and not app.wsgi:
        yield Problem((*keys, "concurrency"), text, hint, at_key=True)


def _background(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields problems with the app's jobs: a wrong schedule, or the name of a process."""
    for name, job in app.jobs.items():
        try:
            check_schedule(job.at)
        except ScheduleError as error:
            yield Problem((*keys, "jobs", name, "at"), *error.args)
        if name in app.processes:
            hint = "their units would have the same name; rename one of them"
            yield Problem((*keys, "jobs", name), "a process has this name too", hint, at_key=True)


def _is_json(text: str) -> bool:
    try:
        json.loads(text)
    except ValueError:
        return False
    return True


def build(apps: Mapping[str, AppTable], folder: Path, timeout: int, site: str) -> tuple[App, ...]:
    """Builds the apps in the order of the file. `timeout` is for those that have none of their own."""
    built = [_app(name, app, folder, i, timeout) for i, (name, app) in enumerate(apps.items())]
    urls = tuple(sorted((url_variable(name), private_url(app)) for app in built if app.private for name in app.names))
    return tuple(
        replace(app, hosts=(private_host(app.name, site),) if app.private else app.hosts, private_urls=urls)
        for app in built
    )


def _database(app: str, table: DatabaseTable) -> Database:
    """Builds an app's database settings, with its readers, from the table in the spec."""
    readers = tuple(Reader(app, name, **reader.model_dump()) for name, reader in sorted(table.readers.items()))
    locale = "" if table.locale == "C" else table.locale
    return Database(**table.model_dump(exclude={"readers", "locale"}), locale=locale, readers=readers)


def _process(name: str, table: ProcessTable, app: AppTable) -> Process:
    """Builds a process. The defaults of `once` and `stop_signal` follow from its name and command."""
    defaults = {"once": runs_schedule(name, table.command), "stop_signal": stop_signal_of(table.command)}
    process = Process(name, **defaults | table.model_dump(exclude_none=True))
    if process.once:
        return replace(process, overlap=True)
    # No deploy waits for such a process, so a long time costs nothing.
    if process.overlap and not process.drain and "drain" not in app.model_fields_set:
        return replace(process, drain=PROCESS_DRAIN)
    return process


def _app(name: str, app: AppTable, folder: Path, position: int, timeout: int) -> App:
    """Builds an App from its table in the spec."""
    converted = {"path", "stored_as", "host", "health", "warm", "timeout", "env", "maintenance", "static_url"}
    placed = {"servers", "workers"}
    tables = {"processes", "jobs", "database", "cache", "uploads", "disk", "drill", "page_cache_ignore", "developers"}
    plain = app.model_dump(exclude=converted | tables | placed | {*images.SOURCES, *images.OF_IMAGE, *images.OF_BUILD})
    code = resolve(app.path, folder)
    processes = [_process(name, process, app) for name, process in sorted(app.processes.items())]
    return App(
        name=app.stored_as or name,
        renamed_to=None if app.stored_as in (None, name) else name,
        path=code,
        image=_build_image(app) if images.in_image(app) else None,
        writable=() if images.in_image(app) else app.writable,
        hosts=app.host,
        static_url=app.static_at,
        health=app.health or app.prefix,
        has_health_page=bool(app.health),
        warm=app.warm or (app.prefix,),
        timeout=app.timeout or timeout,
        env=tuple(sorted(app.env.items())),
        developers=tuple(Developer(*line) for line in sorted(app.developers.items())),
        processes=tuple(process for process in processes if process.count),
        stopped=tuple(process for process in processes if not process.count),
        jobs=tuple(
            Job(name, job.command, zoned(job.at), job.limit, replacement_times(zoned(job.at)), job.servers or ())
            for name, job in sorted(app.jobs.items())
        ),
        database=_database(app.stored_as or name, app.database),
        cache=Cache(**app.cache.model_dump()),
        uploads=_uploads(app.uploads, folder) if app.uploads else None,
        disk=Disk(app.disk.path, _gigabytes(app.disk.size)) if app.disk else None,
        servers=app.servers or (),
        workers=1 if app.disk else app.workers,
        page_cache_ignore=Ignored(**app.page_cache_ignore.model_dump()),
        drill=Pages(**app.drill.model_dump()),
        maintenance=read_text(code / app.maintenance) if app.maintenance and is_folder(code) else None,
        position=position,
        **plain,
    )


def _gigabytes(size: str) -> int:
    return size_in_bytes(size) // UNITS["G"]


def _build_image(table: AppTable) -> ContainerImage:
    settings = {key: getattr(table, key) for key in ("dockerfile", "target", "build_secrets", *images.OF_IMAGE)}
    return ContainerImage(name=table.image, build_args=tuple(table.build_args.items()), **settings)


def _uploads(table: UploadsTable, folder: Path) -> Uploads:
    """Builds an app's uploads, with their bucket, from the table in the spec."""
    bucket = None
    if table.bucket and table.access_key and table.secret_key:
        ca = read_text(resolve(table.ca, folder)) if table.ca else None
        bucket = Bucket(table.bucket, table.access_key, table.secret_key, table.region, ca, table.uri_style)
    juicefs = _executable(resolve(table.juicefs, folder)) if table.juicefs else None
    return Uploads(
        table.path, table.url, _gigabytes(table.size), bucket, table.days, table.scripts, juicefs, table.public
    )


def _executable(path: Path) -> Executable:
    """Returns the executable at this path, with its SHA-256."""
    with path.open("rb") as file:
        return Executable(path, hashlib.file_digest(file, "sha256").hexdigest())


def zoned(at: str) -> str:
    """Adds UTC to a schedule without a time zone, so that all servers mean the same moment."""
    return at if re.search(r" (UTC|[A-Z][A-Za-z_]+/\S+)$", at) else f"{at} UTC"
