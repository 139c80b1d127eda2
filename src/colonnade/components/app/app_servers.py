"""How each application server is started: one process, one port, TLS by the site's certificate."""

from __future__ import annotations

import re

from colonnade.components.app.ending import WEBSOCKETS, closing
from colonnade.components.app.writable import copying_words
from colonnade.components.shared.concurrency import WITHOUT_THREADS
from colonnade.model.app import App
from colonnade.model.container_image import RUN, SHELL
from colonnade.model.layout import Certificate
from colonnade.model.site import Server, url_host

PYTHON = "/usr/bin/python3"
"""A server replaces it in the unit of a release with its own interpreter: see onhost/steps/app_units.py."""
PYTHON_OF_RELEASE = "/usr/bin/env python3"
"""For the unit of a trial or a rehearsal: PATH leads to the release's interpreter, or else to Debian's."""
RUN_UVICORN = "/etc/colonnade/apps/run-uvicorn"
RUN_GUNICORN = "/etc/colonnade/apps/run-gunicorn"
RUN_GRANIAN = "/etc/colonnade/apps/run-granian"
WRAPPERS = ("colonnade_forwarded", "colonnade_answers", "colonnade_connections", "colonnade_scoreboard")
"""Modules beside those programs, which wrap the application in them."""
# Seconds for which an idle connection stays open. The local proxy has stopped using it by then: see
# timeouts.WORKER_CONNECTION_REUSE. gunicorn's default is 2 s, and uvicorn's 5 s.
IDLE = 75
# In a quoted word systemd undoes C escapes, and replaces what begins with % and $; the shell is to see all of them.
ESCAPED = str.maketrans({"\\": "\\\\", "'": "\\'", "%": "%%", "$": "$$"})


SHELL_WORDS = re.compile(r"\w+=.*|cd|export|set|ulimit|umask|eval|if|for|while|until|case|[!{.]")
"""At the beginning: no program, but something that the shell does itself."""
SUBSTITUTION = r"\$\([^()]*\)|\$\{[^{}]*\}|`[^`]*`"
LITERAL = re.compile(rf"""\\.|'[^']*'|"(?>\\.|{SUBSTITUTION}|[^"])*+"|{SUBSTITUTION}|[<>]&|>\||(?<!&)&>""")
"""What has an operator's characters and separates no programs: quoted text, substitutions, redirections."""
COMMENT = re.compile(r"(?:^|\s)#.*")


def is_list(command: str | None) -> bool:
    """Returns whether the command needs its shell to stay: for several programs, or for a variable."""
    bare = COMMENT.sub("", LITERAL.sub("x", command or ""))
    return bool(SHELL_WORDS.fullmatch(bare.strip().partition(" ")[0]) or re.search(r"[();|&]", bare))


def executed(command: str) -> str:
    """Returns the command with `exec` where that changes nothing else, so that the program is the main process."""
    return command if is_list(command) or command.startswith("exec ") else f"exec {command}"


def in_shell(command: str) -> str:
    """Returns a user's command in the form of ExecStart. It runs in a shell, so that it may use $PORT."""
    return f"/bin/sh -c '{executed(command).translate(ESCAPED)}'"


def start_command(app: App, command: str | None) -> str:
    """Returns the ExecStart of a user's command. Without a command, the image's CMD runs."""
    if app.image is None:
        return in_shell(str(command))
    return f"{RUN} {in_shell(command).replace('/bin/sh', SHELL, 1)}" if command else RUN


def release_command(app: App, command: str) -> tuple[str, ...]:
    """Returns a user's command as the arguments of a transient unit."""
    return (RUN, SHELL, "-c", command) if app.image else (*copying_words(app), "/bin/sh", "-c", command)


def command_line(app: App, server: Server, tls: Certificate, python: str = PYTHON, threads: int | None = None) -> str:
    """Returns the ExecStart of one worker. `${PORT}` comes from the worker's environment file."""
    if app.image or app.command is not None:
        return start_command(app, app.command)
    interface, target = ("asgi", app.asgi) if app.asgi else ("wsgi", app.wsgi)
    start = {"granian": _granian, "gunicorn": _gunicorn, "uvicorn": _uvicorn}[app.server]
    # A part of the time in which connections are closed: event streams have the rest.
    programs = {"uvicorn": f"{RUN_UVICORN} {WEBSOCKETS * closing(app):.1f}", "gunicorn": RUN_GUNICORN}
    program = programs.get(app.server, RUN_GRANIAN)
    options = start(interface, server.address, tls, threads or app.concurrency)
    return f"{python} {program} {options} {_target(app.server, str(target))}"


def _target(server: str, entry: str) -> str:
    """Returns the arguments that name the app's entry point to its server.

    For an application factory, which gunicorn calls by itself, the other servers need an option.
    """
    if not entry.endswith("()"):
        return entry
    return f"'{entry}'" if server == "gunicorn" else f"--factory {entry.removesuffix('()')}"


def _granian(interface: str, address: str, tls: Certificate, threads: int | None) -> str:
    """Returns Granian's command-line options."""
    limit = f" --blocking-threads {threads}" if threads else ""
    if interface == "asgi":
        # granian counts connections, and by default accepts no more after 1,024 event streams.
        limit = f" --backpressure {WITHOUT_THREADS}"
    return (
        f"--interface {interface} --host {address} --port ${{PORT}} --workers 1 --no-access-log "
        f"--ssl-certificate {tls.certificate_path} --ssl-keyfile {tls.key_path} --http 1{limit}"
    )


def _gunicorn(interface: str, address: str, tls: Certificate, threads: int | None) -> str:
    """Returns Gunicorn's command-line options."""
    host = url_host(address)
    worker = "-k uvicorn_worker.UvicornWorker" if interface == "asgi" else f"-k gthread --threads {threads or 8}"
    return (
        f"{worker} --workers 1 --bind {host}:${{PORT}} --keep-alive {IDLE} "
        # The load balancers limit the size of headers and remove the names that are dangerous.
        "--limit-request-line 0 --limit-request-field_size 300000 --limit-request-fields 300 "
        f"--certfile {tls.certificate_path} --keyfile {tls.key_path} --forwarded-allow-ips '*'"
    )


def _uvicorn(interface: str, address: str, tls: Certificate, threads: int | None) -> str:
    """Returns uvicorn's command-line options."""
    return (
        f"--host {address} --port ${{PORT}} --no-access-log --timeout-keep-alive {IDLE} --proxy-headers "
        f"--forwarded-allow-ips '*' --ssl-certfile {tls.certificate_path} --ssl-keyfile {tls.key_path}"
    )
