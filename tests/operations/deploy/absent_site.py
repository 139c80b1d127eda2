"""What happens on a test's site when a server misses a command, returns, or is new."""

from __future__ import annotations

import asyncio
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from colonnade.apply.new_servers.plan import missing_releases
from colonnade.model.actual import Actual
from colonnade.model.layout import Facts
from colonnade.onhost.lib.live_record import RELEASE
from colonnade.onhost.programs.app import missed_changes
from colonnade.onhost.steps import app_survey
from colonnade.onhost.steps.release import set_links
from colonnade.operations.deploy.restart import apply_settings


def survey(site):
    return asyncio.run(site.release.servers.survey())


def add_second_app(site):
    """Deploys the app `api` to the same servers, and returns the site as its operator sees it."""
    code = site.folder.with_name("api")
    code.mkdir()
    for machine in site.world.machines.values():
        for made_by_apply in ("api/releases", "api/workers", "applied/api.units"):
            (machine.folder / made_by_apply).mkdir(parents=True)
    app = replace(site.app, name="api", path=code, hosts=("api.example.com",), processes=(), jobs=(), canary=0)
    api = replace(site, folder=code, app=app, said=[], applies=True)
    deploy(api, "api")
    return api


def deploy(site, version, **flaws):
    """Deploys this version. A deploy alone writes no settings."""
    site.write(main=version, **flaws)
    try:
        return site.deploy()
    finally:
        site.applies = False
        for flaw in flaws:
            (site.folder / flaw.replace("_", "-")).unlink()
        site.world.disconnect()


def look(site):
    """Lets each server that is not away compare its record with the others, as its watch does."""
    world, app, standings = site.world, site.app.name, {}
    present = [name for name in world.machines if name not in world.away]

    def read(name):
        if standing := missed_changes.read_standing(app):
            standings[name] = standing

    for name in present:
        world.run(name, partial(read, name))
    for name in present:
        others = {other: standing for other, standing in standings.items() if other != name}
        world.run(name, missed_changes.follow_record, app, others, present)


@contextmanager
def without(site, server):
    """The server is away during the block. Then it returns, and looks at the others."""
    site.world.away.add(server)
    yield
    site.world.away.remove(server)
    site.world.disconnect()
    look(site)


def note(site, server):
    path = site.world.machines[server].folder / "missed" / site.app.name
    return path.read_text().strip() if path.exists() else ""


def releases_running(site):
    return {name: {release for release, _ in site.running(name).values()} for name in site.world.machines}


def apply(site):
    """Copies what the plan copies, and gives a generation to each server whose app is not as designed."""
    world, app = site.world, site.app.name
    site.write_settings()
    states, actual = survey(site).all, {}
    for state in states:
        blank = Actual(Facts(memory=0, cpus=0), {}, {}, {}, {}, frozenset(), frozenset())
        known = {"releases": {app: state.current}, "records": {app: state.report(RELEASE)}}
        actual[state.server.name] = replace(blank, **known) if state.current else blank
    copies = list(missing_releases(site.layout.site, actual))
    for copy in copies:
        asyncio.run(world.copy_release(world.fleet, copy.server, copy.step, copy.target))
        if not copy.step["more_follows"]:
            world.run(copy.server, set_links, app, {"current": copy.step["release"]})

    def is_planned(state):
        if state.server.name in {copy.server for copy in copies}:
            return True
        live = world.run(state.server.name, app_survey.live_apps)[app]
        return (live["settings"], live["is_whole"]) != (state.applied["name"], True)

    if servers := [state.server for state in states if is_planned(state)]:
        asyncio.run(apply_settings(site.release, servers))
    world.disconnect()
    look(site)
