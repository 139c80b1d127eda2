"""`colonnade deploy`: builds the app's bundle here and ships it to the site."""

from __future__ import annotations

import asyncio
import tempfile
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer

from colonnade.apply.run_metrics import recorded_run
from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.build_targets import build_targets
from colonnade.cli.common.locked_fleet import locked_fleet
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.save_release import save_release
from colonnade.cli.common.session import Session, log, lower_priority, open_session, print_json
from colonnade.model.app import App
from colonnade.release.build.bundle import Bundle, build
from colonnade.release.deploy import Releases
from colonnade.release.server_steps import AppServers
from colonnade.release.upload import UploadProgress
from colonnade.spec.checks.unanswered import refuse_unanswered

ReachableOption = Annotated[
    bool, typer.Option("--reachable", help="skip servers that cannot be reached; they keep their release")
]
AgainOption = Annotated[
    bool, typer.Option("--again", help="start new workers even if nothing has changed since the live release")
]
VERSION = 1


@dataclass(frozen=True, slots=True)
class Deployed:
    """An app's release that is live on every server."""

    app: str
    release: str
    shipped: bool
    """False when it was live already."""
    seconds: float
    private: tuple[str, ...]
    """Files that stayed on this computer because they look private."""


def print_text(done: Deployed) -> None:
    if done.shipped:
        print(f"{done.app}: release {done.release} is live, {done.seconds:.1f} s")
    else:
        print(f"{done.app}: release {done.release} is live already; nothing was shipped")


def deploy(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    app: AppsOption = None,
    reachable: ReachableOption = False,
    again: AgainOption = False,
    output: OutputOption = "text",
) -> None:
    """Build a release and deploy it, one server at a time. Rolls back if it is unhealthy."""
    session = open_session(file, environment)
    refuse_unanswered(session.loaded.path)
    lower_priority(session)
    deployed = list[Deployed]()
    report = deployed.append if output == "json" else print_text
    try:
        asyncio.run(deploy_apps(session, bundles(session, selected_apps(session.site, app)), reachable, report, again))
    finally:
        # Also of the apps that are live when the next one fails.
        if output == "json":
            print_json({"version": VERSION, "apps": [asdict(done) for done in deployed]})


def bundles(session: Session, apps: Iterable[App]) -> list[tuple[App, Bundle]]:
    """Packages stay in the user's cache."""
    targets = build_targets(session)
    return [(app, build(app, log, targets, secret=session.vault.value)) for app in apps]


async def deploy_apps(
    session: Session,
    built: list[tuple[App, Bundle]],
    reachable: bool = False,
    report: Callable[[Deployed], None] = print_text,
    again: bool = False,
) -> None:
    started = perf_counter()
    layout = session.layout()
    async with locked_fleet(session, "deploy") as fleet:
        for app, bundle in built:
            steps = AppServers(layout, fleet, app)
            steps.require(reachable)
            async with recorded_run(session.site, fleet, "deploy", app=app.name):
                live = await _deploy_app(Releases(steps, session.visitor_cas, log, again=again), bundle)
            seconds = round(perf_counter() - started, 1)
            if live:
                await save_release(session, fleet, app, bundle)
            report(Deployed(app.name, live or bundle.release, live is not None, seconds, bundle.private))


async def _deploy_app(release: Releases, bundle: Bundle) -> str | None:
    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
        return await release.deploy(bundle, Path(folder), _upload_progress())


@contextmanager
def _upload_progress() -> Iterator[UploadProgress]:
    # Here, not above: rich takes 0.15 s to load, and a deploy of what is live already sends nothing.
    from colonnade.cli.output.upload_progress import UploadTable

    with UploadTable() as sent:
        yield sent
