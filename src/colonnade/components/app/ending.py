"""How replaced workers end: their open connections continue, and the last of them are closed one by one."""

from __future__ import annotations

import shlex

from colonnade.components.app.sandbox import root
from colonnade.model.app import App
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.lib.unit_names import ending_unit, instance_name

PROGRAM = "/etc/colonnade/apps/end-workers"
# Of the time that they have: each client that reconnects costs three TLS handshakes.
CLOSING = 1 / 2
# The part of it in which a server that sends close codes closes its WebSockets.
WEBSOCKETS = 0.6


def closing(app: App) -> float:
    """Returns the seconds over which the last connections are closed."""
    return round(app.drain * CLOSING, 1)


def end_command(app: App, verb: str = "stop") -> tuple[str, ...]:
    """Returns the command, to which the workers' names are added. With `restart` only their connections end."""
    # uvicorn closes its WebSockets itself with code 1012, service restart.
    code = "code" if app.server == "uvicorn" and app.asgi else "no-code"
    return ("/usr/bin/python3", "-I", PROGRAM, verb, root(app), app.name, str(app.drain), str(closing(app)), code)


def close_connections(app: App) -> str:
    """Returns a shell command that gradually closes the workers' connections on a drained server.

    The closing continues by itself, and must have ended before the server is undrained.
    """
    unit = ending_unit(app.name, None)
    names = (instance_name(worker, generation) for generation in (0, 1) for worker in range(1, app.workers + 1))
    start = unit_command(f"--unit={unit}", *end_command(app, "restart"), *names)
    return f"systemctl is-active --quiet {unit} || {shlex.join(start)}"
