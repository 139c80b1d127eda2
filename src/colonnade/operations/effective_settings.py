"""Judges the settings that an app really has in its release, for `try` and `doctor`."""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial

from colonnade.components.app.api import LIVE, root
from colonnade.components.shared.programs import single_file
from colonnade.design.mail_ports import line_to_open
from colonnade.model.app import App
from colonnade.model.finding import Finding
from colonnade.model.plurals import first_few
from colonnade.model.site import Site
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.programs.app.read_settings import MARK, Effective
from colonnade.operations.deploy.run_command import Invocation, exec_command, in_live_generation, in_release
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

PYTHON = ("python3", "-")
"""It gets the program on its standard input."""
LIMIT = 60
"""Seconds for the imports."""
SENDS_NOTHING = re.compile(r"\.(console|dummy|locmem|filebased)\.")


def is_django(app: App) -> bool:
    return "DJANGO_SETTINGS_MODULE" in dict(app.env)


async def find_wrong_settings(site: Site, fleet: Fleet) -> list[Finding]:
    """Asks the live release of each Django app. Other frameworks show their settings only after the app's start."""
    findings = []
    for app in filter(is_django, site.apps):
        servers = fleet.reached(site.servers_of(app))
        # The diagnostics report servers that do not answer.
        answers, _ = await fleet.run_on(partial(_of_live_release, site, app), servers[:1])
        for answer in answers.values():
            findings += answer
    return findings


async def _of_live_release(site: Site, app: App, remote: Remote) -> list[Finding]:
    """Returns warnings about the settings of the app's live release on the server; none if no release is live."""
    if (await remote.run(f"test -e {root(app)}/{LIVE}")).status:
        return []
    invocation = await in_live_generation(remote, app, in_release(app, PYTHON))
    effective = await read_effective(remote, AppUnit(app.name, f"exec-{secrets.token_hex(4)}").stem, invocation)
    if effective is None:
        hint = f"colonnade exec --app {app.spec_name} -- python3 -m django check"
        return [Finding("warning", app.spec_name, "its settings cannot be checked: they could not be imported", hint)]
    return [Finding("warning", app.spec_name, *problem) for problem in problems(site, effective)]


async def read_effective(
    remote: Remote, unit: str, invocation: Invocation, variables: Mapping[str, str] | None = None
) -> Effective | None:
    """Runs an invocation of PYTHON, with more `variables`. Returns None if the app's import fails."""
    bounded = replace(invocation, properties=(*invocation.properties, f"RuntimeMaxSec={LIMIT}"))
    result = await remote.run(exec_command(unit, bounded, terminal=False), program_with(variables or {}).encode())
    return parsed(result.text)


def program_with(variables: Mapping[str, str]) -> str:
    """Returns the program that reads the settings. It has the variables in its text, and so in no command line."""
    return f"import os\nos.environ.update({dict(variables)!a})\nexec({single_file('app.read_settings')!a})\n"


def parsed(output: str) -> Effective | None:
    """Returns the effective settings from the marked line of the output, or None."""
    line = re.search(rf"(?m)^{MARK}(.*)", output)
    return json.loads(line[1]) if line else None


def problems(site: Site, effective: Effective) -> Iterator[tuple[str, str]]:
    """Yields each problem with its cure."""
    unset = f"; the app has read, and not found, {first_few(effective['unset'], 8)}" if effective["unset"] else ""
    if effective["development"]:
        hint = f"set the variable that selects production in env{unset}"
        yield f"the app chooses its settings for development: {', '.join(effective['development'])}", hint
    if effective["sqlite"]:
        hint = f"set the variables behind it in env, with values such as ${{DATABASE_URL}}{unset}"
        yield f"the app keeps its data in a local SQLite file: {', '.join(effective['sqlite'])}", hint
    host, port = effective["mail_host"], effective["mail_port"]
    if SENDS_NOTHING.search(effective["mail_backend"]):
        yield (
            f"no mail is sent: the backend is {effective['mail_backend']}",
            "set your mail provider in the app's settings",
        )
    elif host in ("localhost", "127.0.0.1", "::1"):
        yield f"mail goes to {host}, and servers have no mail server", "set your mail provider in the app's settings"
    elif host and (line := line_to_open(site, port)):
        yield f"mail goes to {host}:{port}, and the firewall closes that port", line
    if effective["local_links"]:
        hint = 'for links to the site, set the variable behind each setting to "https://${DOMAIN}" in env'
        yield f"settings lead to localhost: {first_few(effective['local_links'], 5)}", hint
