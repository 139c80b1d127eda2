"""Files that list commands: a Procfile, and the configurations of uWSGI and supervisord."""

from __future__ import annotations

import configparser
import re
from contextlib import suppress
from pathlib import Path

from colonnade.errors import UserError
from colonnade.init.dockerfile import default_command
from colonnade.init.documents import as_command, as_table, as_text, read_document, read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.process_options import Declared
from colonnade.init.processes import WEB_SERVER, add_process, add_web_command, not_started, process_key
from colonnade.init.questions import not_scheduled

UWSGI_WORK = re.compile(r"mules?|spooler|(smart-)?attach-daemon2?")
"""Options that start a worker."""
ENDLESS = re.compile(
    r"(?i)work|queue|job|consum|listen|daemon|celery|dramatiq|huey|qcluster|sidekiq|horizon|process_tasks|\barq\b"
    r"|beat|clock|sched|crond|rq ?cron|supercronic|periodiq"
)
"""A platform starts only `web` by itself, so a Procfile also has commands that are run by hand."""


def read_procfile(app: FoundApp, root: Path, source: str) -> None:
    formation = _formation(root)
    for name, command in re.findall(r"(?m)^([\w-]+):[ \t]*(.*)$", read_text(root / source)):
        if name != "web" and not (app.image and re.search(r"\$\{?PORT\b|rails s(erver)?\b", command)):
            is_endless = name in formation or ENDLESS.search(f"{name} {command}")
            declared = Declared(copies=as_text(as_table(formation.get(name)).get("quantity")))
            add_process(app, name, as_command(command), source, "always" if is_endless else "unknown", declared)
        elif app.image and (default := default_command(app, root)) not in ("", as_command(command)):
            app.account.declare("process", name, source).leave_out(f"the image starts `{default}` instead")
        else:
            add_web_command(app, name, as_command(command), source)


def _formation(root: Path) -> dict[str, object]:
    """Return the processes that Heroku starts. The reader of app.json reports its errors."""
    with suppress(UserError):
        return as_table(read_document(root / "app.json").get("formation"))
    return {}


def read_uwsgi(app: FoundApp, root: Path, source: str) -> None:
    """Read uWSGI's configuration line by line, since an option can be there several times."""
    is_conditional = False
    for option, value in re.findall(r"(?m)^[ \t]*([\w-]+)[ \t]*=[ \t]*(.*)$", read_text(root / source)):
        is_conditional = option != "endif" and (is_conditional or option.startswith("if-"))
        names = re.findall(r"(?<= )[a-z]\w*(?= |$)", value)
        name = names[0] if names else "daemon"
        is_command = option == "attach-daemon" and not re.search(r"[%$@]\(", value)
        if is_command and not is_conditional:
            add_process(app, name, as_command(value), source)
        elif re.fullmatch(r"(unique-)?cron2?", option):
            app.account.declare("process", option, source).ask(not_scheduled("COMMAND"))
        elif UWSGI_WORK.fullmatch(option):
            question = not_started(process_key(app, name, option), value if is_command else "")
            app.account.declare("process", name if "daemon" in option else option, source).ask(question)


def read_supervisord(app: FoundApp, root: Path, source: str) -> None:
    parser = configparser.ConfigParser(interpolation=None, strict=False, inline_comment_prefixes=(";",))
    try:
        parser.read_string(read_text(root / source))
    except configparser.Error as error:
        raise UserError(source, "cannot be read as an INI file", "correct the file", detail=str(error)) from error
    if parser.has_section("include"):
        app.account.declare_keys(["include"], source, {})
    for section in (section for section in parser.sections() if section.startswith("program:")):
        name, program = section.removeprefix("program:"), parser[section]
        command = as_command(program.get("command"))
        if app.image or "%(" in command:
            entry = app.account.declare("process", name, source)
            if WEB_SERVER.search(command):
                entry.leave_out("it serves HTTP")
            else:
                entry.ask(not_started(process_key(app, name, command), "" if "%(" in command else command))
            continue
        runs_once = "false" in (program.get("autostart"), program.get("autorestart"))
        declared = Declared(program.get("numprocs", ""), program.get("stopsignal", ""), program.get("stopwaitsecs", ""))
        add_process(app, name, command, source, "once" if runs_once else "always", declared)
        if not WEB_SERVER.search(command):
            others = (key for key in ("environment", "directory") if key in program)
            app.account.declare_keys(others, source, {}, f"{name}.")
