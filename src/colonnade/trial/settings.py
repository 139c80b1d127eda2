"""The facts in an app's effective settings. No page shows that its mail goes to the console."""

from __future__ import annotations

import re
import secrets
import shlex

from colonnade.components.nftables.api import NftablesOptions
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.onhost.steps.trace_unit import write_variables
from colonnade.onhost.steps.trial_server import read_processes
from colonnade.operations.deploy.run_command import Invocation
from colonnade.operations.effective_settings import PYTHON, is_django, problems, read_effective
from colonnade.remote.agent import ask
from colonnade.trial.facts.fact import Fact, egress_advice
from colonnade.trial.running import Running
from colonnade.trial.units import by_hand

SERVED = re.compile(
    r"\b(?:gunicorn|uvicorn|daphne|hypercorn|granian|waitress-serve) .*?(?<![\w.:/=$-])"
    r"(?!unix:|fd:|python:|egg:)([A-Za-z_][\w.]*:[A-Za-z_][\w.]*(?:\(\))?"
    r"|(?<!--interface )(?:[A-Za-z_][\w.]*\.)?[aw]sgi(?= |$))(?![\w(:/])"
)
"""The application in the command line of a known server."""


def served_target(command: str) -> str:
    """Returns the `module:name` that a command serves; empty if the command does not show that."""
    match = SERVED.search(command)
    if not match:
        return ""
    target = match[1] if ":" in match[1] else f"{match[1]}:application"
    return f"{target}()" if re.search(r" --(factory|call)\b", command) else target


async def _served(running: Running, app: App) -> tuple[str, dict[str, str]]:
    """Returns the app's `module:name`, and the variables of a server that an image or a script has started."""
    if target := app.wsgi or app.asgi:
        return target, {}
    for worker in running.workers(app)[:1]:
        for process in await ask(running.remote, read_processes, worker.program.name):
            # A shell has the server's words too, but not the variables that it exports.
            is_shell = any(re.fullmatch(r"(.*/)?(ba|da|a)?sh|.*/busybox", word) for word in process["command"][:1])
            if not is_shell and (target := served_target(" ".join(process["command"]))):
                return target, process["variables"]
    return served_target(app.command or ""), {}


async def check_settings(running: Running, layout: Layout, app: App, site: Site, source: str) -> None:
    """Imports the app in the release of this round, and reports its settings. The firewall of `site` counts."""
    remote, report = running.remote, running.report
    target, variables = await _served(running, app)
    if not (target or is_django(app)):
        report.unchecked[app.spec_name] = "the spec names no application of Python"
        return
    unit = by_hand(layout, app, f"settings-{secrets.token_hex(4)}", shlex.join((*PYTHON, target)))
    await ask(remote, write_variables, unit["variables_path"], unit["variables"])
    invocation = Invocation(tuple(unit["command"]), tuple(unit["properties"]))
    effective = await read_effective(remote, unit["name"], invocation, variables)
    if effective is None:
        text = "the app's settings are unchecked: it cannot be imported outside a worker"
        report.unchecked[app.spec_name] = "only a worker can import them"
        report.add(app.spec_name, source, Fact("settings", "import", text))
        return
    open_mail_port = egress_advice(site.option(NftablesOptions).egress, effective["mail_port"])
    for text, fix in problems(site, effective):
        cures = open_mail_port.cures if fix == open_mail_port.text else ()
        report.add(app.spec_name, source, Fact("settings", text, text, fix, cures=cures))
    if effective["unset"]:
        text = f"the app has read these variables, and not found them: {', '.join(effective['unset'])}"
        report.add(app.spec_name, source, Fact("settings", "unset", text))
