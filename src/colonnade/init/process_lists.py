"""Files that list commands: a Procfile, and the configurations of uWSGI and supervisord."""

from __future__ import annotations

import configparser
import re
from contextlib import suppress
from pathlib import Path

from colonnade.errors import UserError
from colonnade.init.account import Risk
from colonnade.init.dockerfile import default_command
from colonnade.init.documents import as_command, as_table, read_document, read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.processes import WEB_SERVER, add_process, add_web_command

UWSGI_WORK = re.compile(r"(unique-)?cron2?|mules?|spooler|(smart-)?attach-daemon2?|exec-.*|hook-.*|env|static-map")
"""Options that do more than serve the app."""
ENDLESS = re.compile(
    r"(?i)work|queue|job|consum|listen|daemon|celery|dramatiq|huey|qcluster|sidekiq|horizon|process_tasks|\barq\b"
)
"""A platform starts only `web` by itself, so a Procfile also has commands that are run by hand."""


def read_procfile(app: FoundApp, root: Path, source: str) -> None:
    formation = _formation(root)
    for name, command in re.findall(r"(?m)^([\w-]+):[ \t]*(.*)$", read_text(root / source)):
        if name != "web" and not (app.image and re.search(r"\$\{?PORT\b|rails s(erver)?\b", command)):
            is_endless = name in formation or ENDLESS.search(f"{name} {command}")
            add_process(app, name, as_command(command), source, "always" if is_endless else "unknown")
        elif app.image and (default := default_command(app, root)) not in ("", as_command(command)):
            question = f"the image starts `{default}`. Should it start `{command}`? Then set command"
            app.account.declare("process", name, source).ask(question)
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
        if option == "attach-daemon" and not is_conditional and not re.search(r"[%$@]\(", value):
            names = re.findall(r"(?<= )[a-z]\w*(?= |$)", value)
            add_process(app, names[0] if names else "daemon", as_command(value), source)
        elif UWSGI_WORK.fullmatch(option):
            # The value of env can be a secret.
            name = f"{option} {value.partition('=')[0] if option == 'env' else value}"
            question = "uWSGI does not run on the site. Does the app need this in env, processes, jobs or migrate?"
            app.account.declare("setting", name, source).ask(question, Risk.FAILURE)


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
            question = f"supervisord runs `{command}`. Does it run in the app's image, or does it belong in processes?"
            app.account.declare("process", name, source).ask(question, Risk.FAILURE)
            continue
        runs_once = "false" in (program.get("autostart"), program.get("autorestart"))
        add_process(app, name, command, source, "once" if runs_once else "always")
        if not WEB_SERVER.search(command):
            others = (key for key in ("environment", "directory", "numprocs") if key in program)
            app.account.declare_keys(others, source, {}, f"{name}.")
