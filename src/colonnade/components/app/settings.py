"""An app's settings on a server: the files that make a generation, together with a release."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping
from hashlib import sha256
from typing import TYPE_CHECKING

from colonnade.components.app import background, once
from colonnade.components.app.app_servers import command_line
from colonnade.components.app.environment import FILE, environment, overrides
from colonnade.components.app.process_index import process_index, restart_settings
from colonnade.components.app.sandbox import APPLIED, environment_path, overrides_path, reserve_path
from colonnade.components.app.unit_file import Program, templates_of, unit_file
from colonnade.components.app.workers import environment_of, instances, port
from colonnade.components.shared.cached_resources import cached_resources
from colonnade.components.shared.concurrency import kept_connections, worker_threads
from colonnade.components.shared.postgres.clients import Client, has_own_database
from colonnade.components.shared.rendering import render
from colonnade.model.app import App, Job, Process
from colonnade.model.layout import Layout
from colonnade.model.resources import File
from colonnade.model.site import Server, part_on
from colonnade.onhost.lib.unit_names import AppUnit, instance_name
from colonnade.onhost.programs.app import colonnade_connections

if TYPE_CHECKING:
    from colonnade.onhost.steps.app_settings import Index

UNKNOWN = ""
"""The fingerprint of a secret whose value a deploy key does not have."""


def index_path(app: App) -> str:
    return f"{APPLIED}/{app.name}.json"


def settings_files(layout: Layout, server: Server, app: App) -> Iterable[File]:
    """Yields the variables, the templates of the units, and an index of both.

    A server without workers gets their files too: each app server must know which ports the app has.
    """
    here = part_on(server, app)
    certificate = layout.certificate(f"app-{app.name}", server)
    start = command_line(app, server, certificate, threads=worker_threads(layout, app))
    kept = kept_connections(layout, app)
    variables = f"{colonnade_connections.VARIABLE}={kept}" if kept else ""
    worker = Program(f"{app.name}, worker %i", start, numbered=True, own=variables)
    files = [
        *(file for file in _environment_files(layout, app) if isinstance(file, File)),
        *_variables_of_workers(app, server),
        File(f"{templates_of(app)}/{AppUnit(app.name, instance='').service}", unit_file(app, worker)),
        *background.templates(here, server),
    ]
    index: Index = {
        "runtime": app.runtime,
        "workers": here.workers,
        "processes": {process.name: process_index(app, process, server) for process in here.processes},
        "jobs": [job.name for job in here.jobs],
        "files": [file.path.removeprefix(f"{APPLIED}/") for file in files],
        "also_reads": [certificate.certificate_path] if app.tls else [],
        "fingerprints": fingerprints(app, layout.vault.value),
    }
    if app.disk and here.workers:
        index["has_disk"] = True
    if app.database.pool == "session" and has_own_database(layout.site, server):
        index["has_sessions_on_socket"] = True
    yield from files
    yield File(index_path(app), json.dumps(index, indent=1) + "\n", mode=0o600, secret=True)


@cached_resources
def _environment_files(layout: Layout, app: App) -> Iterable[File]:
    yield File(environment_path(app), environment_file(layout, app), mode=0o600, secret=True)
    for client in (Client.SESSIONS, Client.MIGRATIONS):
        variables = render("app", FILE, variables=overrides(layout, app, client))
        yield File(overrides_path(app, client), variables, mode=0o600, secret=True)
    reserve = render("app", FILE, variables=overrides(layout, app, Client.SESSIONS, is_reserve=True))
    yield File(reserve_path(app), reserve, mode=0o600, secret=True)
    yield from once.variables(layout, app)


def environment_file(layout: Layout, app: App) -> str:
    """Returns the text of the app's environment file. It is the same on every server."""
    return render("app", FILE, variables=environment(layout, app))


def _variables_of_workers(app: App, server: Server) -> Iterable[File]:
    for worker, slot in instances(app):
        at = str(port(app, worker, slot))
        pairs = [("PORT", at), ("COLONNADE_WORKER", str(worker)), ("COLONNADE_SERVER", server.name)]
        yield File(environment_of(app, instance_name(worker, slot)), render("app", FILE, variables=pairs))


def fingerprints(app: App, secret: Callable[[str], str | None] | None) -> dict[str, str]:
    """Returns a digest of each setting that the app's code may depend on, by its name for the operator."""
    values: dict[str, object] = {
        **{f"variable {name}": value for name, value in app.env},
        **{
            f"process {p.name}": (p.command, p.count, p.drain, p.overlap, *_placement(p), *restart_settings(app, p))
            for p in app.processes
        },
        **{f"job {job.name}": (job.command, job.at, job.limit, *_placement(job)) for job in app.jobs},
        **{f"secret {name}": secret and secret(name) for name in app.secrets},
        **{f"package {name}": name for name in app.packages},
        "the workers' command": (app.asgi, app.wsgi, app.command, app.server, app.port),
        "workers": app.workers,
        "memory": app.memory,
        "tmp_size": app.tmp_size,
        **({"concurrency": app.concurrency} if app.concurrency else {}),
        **({"limit_requests": app.long_requests} if app.limit_requests else {}),
        **({"disk": app.servers} if app.disk else {}),
    }
    digests = {name: sha256(json.dumps(value).encode()).hexdigest()[:16] for name, value in values.items()}
    return digests if secret else digests | {f"secret {name}": UNKNOWN for name in app.secrets}


def _placement(program: Process | Job) -> tuple[object, ...]:
    """Returns nothing for the defaults, so that the fingerprints of running sites stay as they are."""
    return (*program.servers, *([True] if isinstance(program, Process) and program.once else []))


def differences(wanted: Mapping[str, str], live: Mapping[str, str]) -> list[str]:
    """Lists what differs between two sets of fingerprints, as in `variable DEBUG (changed)`."""
    changed = (name for name in wanted if name in live and wanted[name] not in (live[name], UNKNOWN))
    return [
        *(f"{name} (new)" for name in wanted if name not in live),
        *(f"{name} (changed)" for name in changed),
        *(f"{name} (removed)" for name in live if name not in wanted),
    ]
