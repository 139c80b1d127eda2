"""What runs beside an app's workers: processes that serve no HTTP, and jobs that run once for the site.

How the app servers agree on who runs a job: docs/design/releases.md.
"""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.app.app_servers import is_list, start_command
from colonnade.components.app.jobs import RUN_IN_UNIT, RUN_JOB, job_unit, run_scheduled
from colonnade.components.app.sandbox import environment_path, root
from colonnade.components.app.unit_file import Program, unit_file
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.programs import program
from colonnade.components.shared.rendering import render
from colonnade.components.uploads.api import uploads_unit
from colonnade.model.app import App, Job, Process
from colonnade.model.fault import Fault
from colonnade.model.resources import File, Package, Resource, Unit
from colonnade.model.site import Server

JOB_IN_IMAGE = "/etc/systemd/system/colonnade-app-image-job.service"
TIMER = "/etc/systemd/system/colonnade-app-job.timer"
# systemd ignores lines that it does not understand; it is asked only about the calendar, by the word for it.
IS_TIMER = (
    "! grep -vE '^(#|\\[[A-Z][a-z]+\\]$|[A-Z][A-Za-z]+=|$)' {path} && "
    """systemd-analyze calendar "$(sed -n 's/^OnCalendar=//p' {path} | head -n 1)" >/dev/null"""
)


def process_unit(app: App, process: Process, number: int) -> str:
    return f"colonnade-{app.name}-{process.name}@{number}.service"


def process_units(app: App) -> tuple[str, ...]:
    """Every unit of a server that runs a release all the time and serves no HTTP: a deploy restarts them."""
    return tuple(process_unit(app, process, n) for process in app.processes for n in range(1, process.count + 1))


def resources(app: App, server: Server) -> Iterable[Resource]:
    for process in app.processes:
        yield from _process(app, process, server)
    # Also where there is no job yet: the first one then needs no package, and one lab image serves all sites.
    yield Package("python3-psycopg2")
    if app.jobs:
        yield File(RUN_JOB, program("app", "run_job.py"), mode=0o755)
    if app.jobs and app.image:
        yield File(RUN_IN_UNIT, program("app", "run_in_unit.py"), mode=0o755)
    for job in app.jobs:
        yield from _job(app, job, server)


def _process(app: App, process: Process, server: Server) -> Iterable[Resource]:
    name = f"colonnade-{app.name}-{process.name}"
    path = f"/etc/systemd/system/{name}@.service"
    variables = f"COLONNADE_PROCESS={process.name} COLONNADE_WORKER=%i COLONNADE_SERVER={server.name}"
    start = start_command(app, process.command)
    description = f"{app.name}, {process.name} %i"
    program = Program(description, start, f"{name}-%i", variables, is_list=is_list(process.command))
    yield File(path, unit_file(app, program))
    for number in range(1, process.count + 1):
        yield Unit(
            process_unit(app, process, number),
            restart_on=(environment_path(app), path),
            conditional=True,
            effect="it keeps running on the other servers",
        )


def _job(app: App, job: Job, server: Server) -> Iterable[Resource]:
    name = job_unit(app, job)
    service, timer = f"/etc/systemd/system/{name}.service", f"/etc/systemd/system/{name}.timer"
    variables = f"COLONNADE_JOB={job.name} COLONNADE_SERVER={server.name}"
    yield File(service, _job_service(app, job, variables))
    yield File(timer, render("app", TIMER, app=app, job=job), check=IS_TIMER)
    yield Unit(f"{name}.timer", restart_on=(timer,), effect="none, it only waits")


def _job_service(app: App, job: Job, variables: str) -> str:
    start = run_scheduled(app, job)
    if app.image:
        context = {"root": root(app), "shared": environment_path(app), "uploads_unit": uploads_unit(app)}
        return render("app", JOB_IN_IMAGE, app=app, job=job, start=start, variables=variables, **context)
    description, is_shell = f"{app.name}, job {job.name}", is_list(job.command)
    return unit_file(app, Program(description, start, job_unit(app, job), variables, is_list=is_shell, limit=job.limit))


def faults(app: App, server: Server) -> Iterable[Fault]:
    for unit in process_units(app):
        yield from daemon_faults(Daemon("app", unit, server.name, "-process"))
