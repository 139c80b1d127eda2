"""A declared command in a release without an image. A command that is not understood stays whole."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from colonnade.init.declarations import Command, Declaration, Key, Unused
from colonnade.init.formats.start_commands import GUNICORN_TIMEOUT, HEARTBEAT, read_timeout, review_start
from colonnade.init.project.documents import read_text
from colonnade.init.python.server_line import read_server_line
from colonnade.model.shell_commands import required_programs

PLAIN_LAUNCH = re.compile(
    r"""((?:^|&& )(?:exec |env )?(?:\w+=[\w./:-]* )*)(?:uv|poetry) run (?:--(?:no-sync|frozen|locked|no-dev) )*"""
    r"(?=[A-Za-z][\w-]*(?: |$))"
)
"""A launcher that only finds the program after it among the app's packages. On the site, PATH does that."""
LACKED = {
    r"(?<![\w./-])(uvx?|poetry|pipenv|pdm|hatch|rye|pixi|conda|uwsgi|npx|npm|yarn|pnpm) ": "`{}`",
    r"""(?:^|[\s'"]|--[\w-]+=)(/(?!tmp\b|dev/|bin/(?:ba)?sh\b|usr/bin/env\b)\w[\w./-]*)""": "{}",
    r"\b(PYTHONPATH)=(?!\S*\$\{?PYTHONPATH)": "the app's packages in its own {}",
}
"""What the former host had, and how a question names it."""


def for_release(root: Path, path: str, command: Command) -> Command:
    """Returns the command as a release starts it, with what it lacks there. `path` is the folder that is shipped."""
    text = command.text if re.search(r"""['"].*&& """, command.text) else PLAIN_LAUNCH.sub(r"\1", command.text)
    if re.match(r"(\w+=[\w./:-]* )+\w", text):
        # With an assignment in front, the shell would stay between the program and its signals.
        text = f"env {text}"
    lacks = next(_lacked(root, text, command.script), "")
    if path != "." and not lacks:
        lacks = f"the project's folder, above {path}"
    return replace(command, text=text, lacks=lacks)


def _lacked(root: Path, text: str, script: str) -> Iterator[str]:
    for pattern, name in LACKED.items():
        if match := re.search(pattern, f"{text} \n{script}"):
            yield name.format(match[1])
    for program in required_programs(text):
        if "/" in program and not program.startswith("/") and not os.path.isfile(root / program):  # noqa: PTH113
            yield program


def read_start(root: Path, web: Command) -> Iterator[Declaration]:
    """Yields `wsgi` or `asgi` if these keys lose nothing of the command, or else the whole command."""
    line, configuration = read_server_line(web.text), _gunicorn_configuration(root, web.text)
    if (match := re.search(r"(?m)^timeout *= *(\d{1,9})", configuration)) and not GUNICORN_TIMEOUT.search(web.text):
        yield from read_timeout(int(match[1]), web.source, is_heartbeat=bool(HEARTBEAT.search(configuration)))
    if line is None or configuration or not _has_module(root, line.module):
        yield web
        if re.search(r"\b(gunicorn|uvicorn)\b", f"{web.text}\n{web.script}"):
            # As Heroku sets it. Without it, these servers take each request for plain HTTP.
            yield Key("setting", "trusted proxies", web.source, "env.FORWARDED_ALLOW_IPS", "*", is_default=True)
        return
    yield Key("process", web.name, web.source, line.kind, f"{line.module}:{line.name}")
    yield from review_start(web.name, web.source, web.text)
    if line.kind == "wsgi" and line.threads:
        yield Key("setting", "threads", web.source, "concurrency", line.threads)
    reason = "the site has its own addresses, processes, time limits and request logs"
    yield from (Unused("setting", option, web.source, reason) for option in line.replaced)


def _has_module(root: Path, module: str) -> bool:
    """Returns whether the project has the module. A package below src/ is installed."""
    file = module.replace(".", "/")
    paths = (root / below / f"{file}{end}" for below in (".", "src") for end in (".py", "/__init__.py"))
    return any(map(os.path.isfile, paths))


def _gunicorn_configuration(root: Path, command: str) -> str:
    """Returns the text of the file that gunicorn reads, which is gunicorn.conf.py by default."""
    named = re.search(r" (?:-c|--config)[ =](\w[\w./-]{0,200})", command)
    return read_text(root / (named[1] if named else "gunicorn.conf.py")) if "gunicorn" in command else ""
