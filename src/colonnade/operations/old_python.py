"""Finds live releases whose own Python is outdated. `patch` does not update that interpreter."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator, Mapping
from datetime import UTC, date, datetime

from colonnade.build.cache import default_cache
from colonnade.build.interpreter import VERSIONS, look_up
from colonnade.components.app.api import root
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.finding import Finding
from colonnade.model.python_versions import END_OF_LIFE
from colonnade.model.site import Role, Site
from colonnade.observe.doctor.findings import unchecked
from colonnade.onhost.steps.content import read_texts
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet

NOTICE = 90
"""Days before a version's end of life from which it is a finding."""


async def find_old_pythons(site: Site, fleet: Fleet) -> list[Finding]:
    """Compares the interpreter of each live release with conda-forge's newest build."""
    paths = {f"{root(app)}/current/python/{VERSIONS}": app for app in site.apps}
    servers = fleet.reached(site.with_role(Role.APP))
    # The diagnostics report servers that do not answer.
    answers, _ = await fleet.run_on(lambda remote: ask(remote, read_texts, paths=[*paths]), servers)
    live = dict.fromkeys((paths[path], text) for texts in answers.values() for path, text in texts.items() if text)
    findings = []
    for app, text in live:
        findings += await asyncio.to_thread(findings_of, site, app, text, datetime.now(UTC).date())
    return list(dict.fromkeys(findings))


def findings_of(site: Site, app: App, text: str, today: date) -> list[Finding]:
    """Returns the findings about one interpreter. `text` is its layer's file of versions."""
    what = f"the Python of {app.spec_name}"
    try:
        built = json.loads(text)
        machine, versions = str(built["machine"]), dict(built["versions"])
        series = versions["python"].rpartition(".")[0]
    except (ValueError, KeyError, TypeError, AttributeError):
        return [unchecked(site.name, what, f"unreadable answer: {text[:100]!r}")]
    findings = list(end_of_life(site.name, app, series, today))
    try:
        newest = look_up(app, series, machine, default_cache())
    except UserError as error:
        return [*findings, Finding("warning", site.name, f"{what}: cannot be checked: {error.problem}", error.hint)]
    return [*findings, *outdated(site.name, app, versions, newest.versions)]


def outdated(site: str, app: App, live: Mapping[str, str], newest: Mapping[str, str]) -> Iterator[Finding]:
    """Yields a warning if the live release's Python, or a library of it, has a newer build."""
    names = sorted(
        (name for name in live if newest.get(name, live[name]) != live[name]), key=lambda name: name != "python"
    )
    if names:
        listed = ", ".join(f"{name} {live[name]} (now {newest[name]})" for name in names)
        hint = f"colonnade deploy --app {app.spec_name}, which takes the newest build"
        yield Finding("warning", site, f"the Python of {app.spec_name} is an old build: {listed}", hint)


def end_of_life(site: str, app: App, series: str, today: date) -> Iterator[Finding]:
    """Yields a warning if the Python series has less than NOTICE days of security fixes left."""
    if (end := END_OF_LIFE.get(series)) and (end - today).days < NOTICE:
        problem = f"{app.spec_name} runs on Python {series}, which gets no security fixes after {end:%Y-%m}"
        yield Finding("warning", site, problem, f"set a later python in [apps.{app.spec_name}], then colonnade deploy")
