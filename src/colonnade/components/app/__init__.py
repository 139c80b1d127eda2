"""The apps: what their generations need on a server. Nothing here starts one: see docs/design/releases.md."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from colonnade.components.app import (
    background,
    job_metrics,
    migration_guard,
    package_services,
    worker_watch,
)
from colonnade.components.app.alerts import alerts
from colonnade.components.app.app_servers import RUN_GRANIAN, RUN_GUNICORN, RUN_UVICORN, WRAPPERS
from colonnade.components.app.ending import PROGRAM
from colonnade.components.app.probes import probes
from colonnade.components.app.sandbox import APPLIED, RELEASES, WORKERS, account, restrict_code, root
from colonnade.components.app.settings import settings_files
from colonnade.components.app.unit_file import SERVICES, STOP_PROGRAM, TRANSLATE_PORT, templates_of
from colonnade.components.app.workers import instances, port, serves, unit
from colonnade.components.local_proxy.api import record_watch
from colonnade.components.shared.cached_resources import cached_resources
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.journals import restarts_journal
from colonnade.components.shared.loss_budgets import server_lost
from colonnade.components.shared.programs import python_program, single_file
from colonnade.components.shared.release_folders import release_folders
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.component import Component, Tier, any_tier
from colonnade.model.container_image import SHELL_PACKAGE
from colonnade.model.fault import Fault
from colonnade.model.layout import Certificate, Layout, Listener, Offer
from colonnade.model.resources import Directory, File, Package, Resource, Task, User
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.unit_names import SUFFIXES, AppUnit

JOURNAL_SYNC = "/etc/systemd/system/systemd-journald-sync@.service.d/50-colonnade.conf"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields a listener for each worker instance, and a certificate for each app on the server."""
    for app in site.apps_on(server):
        for worker, generation in instances(app):
            at = port(app, worker, generation)
            yield Listener("app", app.name, server.name, at, allow=(Role.WEB,), health=app.health)
        yield Certificate(
            component=f"app-{app.name}",
            server=server.name,
            directory=f"/etc/colonnade/tls/app-{app.name}",
            owner="root",
            group=f"app-{app.name}",
            # Not the server's: an intruder in the app can read the key. The endpoints of a site from before its clients
            # had CAs of their own ask for the second.
            names=(site.worker_name(app), site.role_name(Role.APP)),
            common_name=server.name,
        )


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields what an app server needs before a deploy: accounts, folders, settings and helper programs."""
    yield from _common_resources(layout)
    yield from package_services.resources(layout.site)
    yield from record_watch.resources(layout, server)
    yield from migration_guard.resources(layout, server)
    yield from worker_watch.resources(layout, server)
    for app in layout.site.apps:
        yield from _app_resources(layout, app)
        yield from settings_files(layout, server, app)
        yield from background.resources(app)
        yield from job_metrics.resources(layout, app)


@cached_resources
def _common_resources(layout: Layout) -> Iterable[Resource]:
    """Yields the packages, folders and launchers that all apps share."""
    # Commands written on other systems say python.
    yield Package("python-is-python3")
    yield Package("curl")
    if any(app.image for app in layout.site.apps):
        yield Package(SHELL_PACKAGE)
    yield User("colonnade-app")
    yield Directory(APPLIED)
    yield Directory(RELEASES)
    for path in (SERVICES, JOURNAL_SYNC):
        yield File(path, render("app", path))
    yield from python_program(PROGRAM, "app.end_workers")
    yield from python_program(STOP_PROGRAM, "app.stop_program")
    for module in WRAPPERS:
        yield File(f"{APPLIED}/{module}.py", single_file(f"app.{module}"))
    yield File(RUN_UVICORN, single_file("app.run_uvicorn"), mode=0o755)
    yield File(RUN_GUNICORN, single_file("app.run_gunicorn"), mode=0o755)
    yield File(RUN_GRANIAN, single_file("app.run_granian"), mode=0o755)
    if any(app.port for app in layout.site.apps):
        yield from python_program(TRANSLATE_PORT, "app.translate_port")


@cached_resources
def _app_resources(layout: Layout, app: App) -> Iterable[Resource]:
    """Yields the app's account and folders."""
    yield User(account(app.name), home=root(app), groups=("colonnade-app",))
    yield from release_folders(root(app))
    yield Directory(f"{root(app)}/{WORKERS}", mode=0o711)
    yield Task(f"permissions of {app.name}", f"cd {root(app)} && {restrict_code(account(app.name))}")
    yield Directory(templates_of(app))


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields the faults of each worker and process. A worker's fault hits the generation that serves."""
    for app in layout.site.apps_on(server):
        for worker in range(1, app.workers + 1):
            worker_path, name = f"{root(app)}/{WORKERS}/{worker}", unit(app, worker)
            # The instance that serves, as the server's shell finds it.
            second = f"$({serves(worker_path)} || echo {SUFFIXES[1]})"
            serving = AppUnit(app.name, instance=f"{worker}{second}").service
            for fault in daemon_faults(Daemon("app", serving, server.name)):
                yield replace(fault, app=app.name, text=fault.text.replace(serving, name))
        yield from background.faults(app, server)


def survives(site: Site, alive: frozenset[str]) -> Tier | None:
    """Returns the state of the app tier with the servers in `alive`, or None for a site without apps."""
    return any_tier("app", site.general_app_servers, alive) if site.apps else None


COMPONENT = Component(
    name="app",
    roles=frozenset({Role.APP}),
    after=("pgbouncer", "databases", "valkey", "uploads", "disks"),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    journals=(restarts_journal(AppUnit("*", instance="*").service),),
    survives=survives,
    loss_budget=server_lost,
    rests_on_standby=True,
)
