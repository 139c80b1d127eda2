"""`colonnade run-once JOB`: runs a job by hand on a healthy app server."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.attach import attach
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.run_in_app import AppOption, ServerOption, run_in_app
from colonnade.components.app.api import claim_properties, run_now
from colonnade.errors import Exit, UserError
from colonnade.model.app import App, Job
from colonnade.operations.deploy.access.developer import DeveloperKey
from colonnade.operations.deploy.access.developer_exec import chosen_server, job_line
from colonnade.operations.deploy.run_command import Invocation
from colonnade.remote.terminal import on_terminal
from colonnade.spec.checks.problems import nearest

JobArgument = Annotated[str, typer.Argument(help="A job's name in [apps.NAME.jobs].", show_default=False)]


def run_once(
    job: JobArgument,
    app: AppOption = None,
    on: ServerOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Run a scheduled job now, on one server. Exits 75 if it is already running."""
    if developer := own_developer(file, environment, app):
        raise typer.Exit(asyncio.run(_run_as_developer(developer, developer.apps(app)[0], on, job)))
    raise typer.Exit(run_in_app(file, environment, app, on, lambda chosen: job_command(chosen, job)))


async def _run_as_developer(developer: DeveloperKey, app: App, on: str | None, name: str) -> int:
    """Runs the job with the developer's terminal if there is one, and returns its exit status."""
    job = _named_job(app, name)
    async with chosen_server(developer, app, on, job) as remote:
        return await attach(remote, job_line(job, terminal=on_terminal()))


def job_command(app: App, name: str) -> Invocation:
    """Returns the invocation that runs the named job by hand."""
    job = _named_job(app, name)
    return Invocation(run_now(app, job), claim_properties(app, job), job)


def _named_job(app: App, name: str) -> Job:
    """Returns the job. Raises UserError if the app has no such job."""
    job = next((job for job in app.jobs if job.name == name), None)
    if job is None:
        hint = nearest(name, [job.name for job in app.jobs]) or f"add it under [apps.{app.spec_name}.jobs]"
        raise UserError(name, f"{app.name} has no such job", hint, exit_code=Exit.USAGE)
    return job
