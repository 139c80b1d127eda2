"""Which apps need a new generation on a server, and which have to leave it. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from colonnade.components.app.api import index_path
from colonnade.design import design as design_of
from colonnade.model.actual import Actual
from colonnade.model.app import App
from colonnade.model.design import Design, ServerDesign
from colonnade.model.plan import GENERATION, RETIRE, Change, NewGeneration
from colonnade.model.resources import File
from colonnade.model.site import Role
from colonnade.onhost.steps.app_settings import fits, name_from, paths_of
from colonnade.onhost.steps.plan_steps import StopApp

EFFECT = "none, new workers start beside the old ones"


def new_generations(design: Design, actual: Mapping[str, Actual], copies: Iterable[Change]) -> Iterator[Change]:
    """Yields a change for each app and server that has a release, or gets one by `copies`, and other settings.

    After a change of the runtime, the new settings wait for the next deploy.
    """
    copied = {(c.server, c.step["app"]): c.step["source"] for c in copies if c.step["op"] == "ship" and _is_code(c)}
    surplus = _surplus_processes(design, actual)
    before = _with_live_copies(design, surplus) if surplus else None
    for app in design.layout.site.apps:
        step = NewGeneration(op="generation", app=app.name)
        for name in (server.name for server in design.layout.with_role(Role.APP) if server.name in actual):
            holder, live = actual[copied.get((name, app.name), name)], actual[name].apps.get(app.name)
            if app.name not in holder.releases or not fits(app.runtime, holder.facts.runtimes.get(app.name)):
                continue
            if (name, app.name) in copied:
                yield Change(name, GENERATION, "start", app.name, step=step)
            elif (
                before and live and app.name in surplus and live["settings"] == settings_name(before.servers[name], app)
            ):
                target = " ".join(f"{app.spec_name}.{process}" for process in surplus[app.name])
                yield Change(name, GENERATION, "stop", target, "none, the workers go on", step=step)
            elif not (live and live["is_whole"] and live["settings"] == settings_name(design.servers[name], app)):
                has_disk = name in app.servers
                effect = f"{app.name} is down until it has restarted" if has_disk else EFFECT
                yield Change(name, GENERATION, "restart", app.name, effect, stops=has_disk, step=step)


def _surplus_processes(design: Design, actual: Mapping[str, Actual]) -> dict[str, dict[str, int]]:
    """Returns, by app, the live count of each process of which the spec wants fewer copies."""
    surplus: dict[str, dict[str, int]] = {}
    for app in design.layout.site.apps:
        live = [server.apps[app.name]["copies"] for server in actual.values() if app.name in server.apps]
        for process in (*app.processes, *app.stopped):
            if (count := max((copies.get(process.name, 0) for copies in live), default=0)) > process.count:
                surplus.setdefault(app.name, {})[process.name] = count
    return surplus


def _with_live_copies(design: Design, surplus: Mapping[str, Mapping[str, int]]) -> Design:
    """Returns the design with the live counts. If its settings are the live settings, nothing else has changed.

    To compare files would not do: the threads of a worker follow from the connections that the processes leave.
    """

    def as_live(app: App) -> App:
        counts, declared = surplus.get(app.name, {}), sorted((*app.processes, *app.stopped), key=lambda p: p.name)
        processes = (replace(process, count=counts.get(process.name, process.count)) for process in declared)
        return replace(app, processes=tuple(process for process in processes if process.count))

    layout = design.layout
    return design_of(replace(layout.site, apps=tuple(map(as_live, layout.site.apps))), layout.vault, layout.facts)


def _is_code(copy: Change) -> bool:
    return copy.step["op"] == "ship" and "app" in copy.step["parts"]


def settings_name(design: ServerDesign, app: App) -> str:
    """Returns the name that the server gives the app's settings once they are applied."""
    files = {file.path: file for _, file in design.all(File)}
    return name_from(files[path].sha256 for path in paths_of(app.name, json.loads(files[index_path(app)].content)))


def removed_apps(design: Design, server: str, actual: Actual) -> Iterator[Change]:
    """Yields a change that stops each app which the server still has and should not."""
    site = design.layout.site
    staying = {app.name for app in site.apps} if site.by_name[server].has(Role.APP) else set()
    for app in sorted(actual.apps.keys() - staying):
        yield stop_app(server, RETIRE, app, "none, it is no longer needed")


def stop_app(server: str, phase: str, app: str, effect: str) -> Change:
    return Change(server, phase, "stop", app, effect, stops=True, step=StopApp(op="stop-app", app=app, forget=True))
