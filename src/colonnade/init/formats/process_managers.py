"""The background commands in the configurations of uWSGI and supervisord."""

from __future__ import annotations

import configparser
import re
from collections.abc import Iterator

from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.declarations import Command, Declaration, Doubt, Unused
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.fields import Field
from colonnade.init.formats.heroku import numbered_lines
from colonnade.init.project.documents import as_command

UWSGI_WORK = re.compile(r"mules?|spooler|(smart-)?attach-daemon2?")
"""Options that start a worker."""
UWSGI_CRON = re.compile(r"(unique-)?cron2?")
WEB_SERVER = re.compile(r"\b(?:gunicorn|uvicorn|uwsgi|daphne|hypercorn|granian|nginx)\b")


def read_uwsgi(deployment: Deployment, source: str) -> Iterator[Declaration]:
    """Reads uWSGI's configuration line by line, since an option can be there several times."""
    is_conditional = False
    for number, line in numbered_lines(deployment.text(source)).items():
        option, _, value = (part.strip() for part in line.partition("="))
        is_conditional = option != "endif" and (is_conditional or option.startswith("if-"))
        if option == "attach-daemon" and not re.search(r"[%$@]\(", value):
            name = next(iter(re.findall(r"(?<= )[a-z]\w*(?= |$)", value)), "daemon")
            yield Command(name, source, as_command(value), "unknown" if is_conditional else "always")
        elif UWSGI_CRON.fullmatch(option):
            yield Doubt("process", option, source, questions.not_scheduled("COMMAND"))
        elif UWSGI_WORK.fullmatch(option):
            yield Doubt("process", option, source, questions.not_started("processes.worker", "COMMAND"))
        elif not line.startswith("["):
            yield Unused("setting", f"{option} in line {number}", source, "the site does not run uWSGI")


def read_supervisord(deployment: Deployment, source: str) -> Iterator[Declaration]:
    """Yields the programs of supervisord's configuration. Raises UserError if it is no INI file."""
    parser = configparser.ConfigParser(interpolation=None, strict=False, inline_comment_prefixes=(";",))
    try:
        parser.read_string(deployment.text(source), source)
    except configparser.Error as error:
        raise UserError(source, "cannot be read as an INI file", "correct the file", detail=str(error)) from error
    document = Field({name: dict(section) for name, section in parser.items() if section})
    for section, program in document.table().items():
        if section.startswith("program:"):
            yield _read_program(section.removeprefix("program:"), program, source)
        else:
            program.leave_out("the site does not run supervisord")
    yield from document.unused(source, {})


def _read_program(name: str, program: Field, source: str) -> Declaration:
    command = program["command"].command()
    if WEB_SERVER.search(command):
        return Unused("process", name, source, "it serves HTTP, which the site's workers and web servers do")
    runs_once = "false" in (program["autostart"].text(), program["autorestart"].text())
    return Command(
        name,
        source,
        command,
        "once" if runs_once else "always",
        copies=program["numprocs"].text(),
        stop_signal=program["stopsignal"].text(),
        stop_time=program["stopwaitsecs"].text(),
        lacks="the expressions of supervisord" if "%(" in command else "",
    )
