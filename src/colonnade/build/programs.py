"""Whether a release has the programs that the app's commands start."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator
from posixpath import normpath

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.shell_commands import required_programs

ON_EVERY_SERVER = re.compile(
    r"python3?|(ba)?sh|true|false|test|echo|printf|sleep|timeout|nice|flock|date|cat|cp|mv|rm|ln|mkdir|touch|chmod"
    r"|ls|find|grep|sed|tar|gzip"
)
NOT_ON_SERVERS = re.compile(
    r"uvx?|poetry|pipenv|pdm|pip3?|npm|npx|yarn|pnpm|node|gunicorn|uvicorn|daphne|hypercorn|granian|uwsgi"
    r"|celery|rq|dramatiq|huey_consumer|procrastinate|flask|django-admin|alembic"
)
"""A server has these programs only if the app's requirements or `packages` bring them."""


def programs_of(app: App) -> Iterator[tuple[str, str]]:
    """Yields the key of each command that runs on a server, with each program that not every server has."""
    commands = {"command": app.command, "collect": app.collect, "migrate": app.migrate}
    commands |= {f"processes.{process.name}": process.command for process in app.processes}
    commands |= {f"jobs.{job.name}": job.command for job in app.jobs}
    for key, command in commands.items():
        for program in required_programs(command or ""):
            if not ON_EVERY_SERVER.fullmatch(program):
                yield f"apps.{app.spec_name}.{key}", program


def check_scripts(app: App, shipped: Callable[[], Collection[str]]) -> None:
    """Raises UserError for a script that the release lacks. `build` and `collect` may write any file."""
    for where, program in programs_of(app):
        is_own = "/" in program and not program.startswith(("/", "../")) and not (app.build or app.collect)
        if is_own and not any(f"{normpath(program)}/".startswith(f"{name}/") for name in shipped()):
            hint = "correct the path, which begins in the app's folder; if the file is there, see .colonnadeignore"
            raise UserError(where, f"the release has no file {program}", hint)


def check_installed(
    app: App, installed: Callable[[], Collection[str]], log: Callable[[str], None], *, has_requirements: bool
) -> None:
    """Raises UserError for a program that neither the requirements nor a server has, and warns if a server may have it.

    Only a server knows the programs of Debian's `packages`. An app whose requirements are still to be written gets a
    warning, as for its imports.
    """
    for where, program in programs_of(app):
        if "/" in program or (app.packages and not program.startswith("-")) or program in installed():
            continue
        problem = f"the app's requirements have no program {program}"
        hint = "add its package to the requirements, or name Debian's package in packages"
        if program.startswith("-") or (has_requirements and NOT_ON_SERVERS.fullmatch(program)):
            raise UserError(where, problem, f"correct the command; or {hint}")
        log(f"warning: {where}: {problem}; unless each server has it, {hint}")
