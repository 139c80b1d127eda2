"""What runs beside an app's workers: processes that serve no HTTP, and jobs that run once for the site.

How the app servers agree on who runs a job: docs/design/releases.md.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from colonnade.components.app.app_servers import start_command
from colonnade.components.app.jobs import RUN_IN_UNIT, RUN_JOB, run_job_stop, run_scheduled
from colonnade.components.app.once import RUN_WITH_LEASE, supervisor_unit
from colonnade.components.app.sandbox import environment_path, root
from colonnade.components.app.unit_file import Program, templates_of, unit_file
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.journals import journal_of
from colonnade.components.shared.programs import python_program
from colonnade.components.shared.rendering import render
from colonnade.components.uploads.api import uploads_unit
from colonnade.model.app import App, Job, Process
from colonnade.model.fault import Fault
from colonnade.model.resources import File, Package, Resource
from colonnade.model.site import Server
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.programs.app.watch_processes import REPLACE_PROCESS
from colonnade.onhost.steps.schedules import schedule_path

JOB_IN_IMAGE = "/etc/systemd/system/colonnade-app-image-job.service"
TIMER = "/etc/systemd/system/colonnade-app-job.timer"
# systemd ignores lines that it does not understand; it is asked only about the calendar, by the word for it.
IS_TIMER = (
    "! grep -vE '^(#|\\[[A-Z][a-z]+\\]$|[A-Z][A-Za-z]+=|$)' {path} && "
    """systemd-analyze calendar "$(sed -n 's/^OnCalendar=//p' {path} | head -n 1)" >/dev/null"""
)


def process_unit(app: App, process: Process, number: int) -> str:
    return AppUnit(app.name, process.name, str(number)).service


def process_units(app: App) -> tuple[str, ...]:
    """Returns a name for each instance of each process. A later generation adds a letter to it."""
    return tuple(process_unit(app, process, n) for process in app.processes for n in range(1, process.count + 1))


def running_instance(app: App, unit: str) -> str:
    """Returns shell for the name under which a process runs now: see onhost/steps/background.py."""
    names = f"{unit} {unit.replace('.service', '[b-z].service')}"
    return f"$(cd {root(app)}/processes 2>/dev/null && ls -tr {names} 2>/dev/null | grep -m 1 . || echo {unit})"


def resources(app: App) -> Iterable[Resource]:
    """Yields the programs that run the app's jobs and processes."""
    # Also where there is no job yet: the first one then needs no package, and one lab image serves all sites.
    yield Package("python3-psycopg2")
    # Also where the spec has no use for them: the way back of a failed apply starts the generation before.
    yield from python_program(RUN_JOB, "app.run_job")
    yield from python_program(RUN_WITH_LEASE, "app.run_with_lease")
    yield from python_program(REPLACE_PROCESS, "app.replace_process")
    if app.image:
        yield from python_program(RUN_IN_UNIT, "app.run_in_unit")


def templates(app: App, server: Server) -> Iterable[File]:
    """Yields the templates of the units of processes and jobs."""
    for process in app.processes:
        template = AppUnit(app.name, process.name, "").service
        yield File(f"{templates_of(app)}/{template}", _process_unit_file(app, process, server))
    for job in app.jobs:
        path = f"{templates_of(app)}/{AppUnit(app.name, job.name).stem}"
        yield File(f"{path}.service", _job_service(app, job, server))
        yield File(f"{path}.timer", render("app", TIMER, app=app, job=job), check=IS_TIMER)


def _process_unit_file(app: App, process: Process, server: Server) -> str:
    if process.once:
        return supervisor_unit(app, process, server)
    variables = f"COLONNADE_PROCESS={process.name} COLONNADE_WORKER=%i COLONNADE_SERVER={server.name}"
    description, start = f"{app.name}, {process.name} %i", start_command(app, process.command)
    program = Program(
        description,
        start,
        variables,
        drain=process.drain,
        stop_signal=process.stop_signal,
        process=process.name,
    )
    return unit_file(app, program)


def _job_service(app: App, job: Job, server: Server) -> str:
    """Returns the text of the job's systemd service."""
    start, variables = run_scheduled(app, job), f"COLONNADE_JOB={job.name} COLONNADE_SERVER={server.name}"
    schedule = schedule_path(app.name, job.name)
    if app.image:
        return render(
            "app",
            JOB_IN_IMAGE,
            app=app,
            job=job,
            start=start,
            stop=run_job_stop(app, job),
            variables=variables,
            schedule=schedule,
            journal=journal_of(app),
            shared=environment_path(app),
            uploads_unit=uploads_unit(app),
        )
    description = f"{app.name}, job {job.name}"
    return unit_file(app, Program(description, start, variables, schedule=schedule, limit=job.limit))


def faults(app: App, server: Server) -> Iterable[Fault]:
    """Yields the faults of the app's background processes."""
    for unit in process_units(app):
        running = running_instance(app, unit)
        for fault in daemon_faults(Daemon("app", running, server.name, "-process")):
            yield replace(fault, text=fault.text.replace(running, unit))
