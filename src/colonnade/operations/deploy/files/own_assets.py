"""Warns of an app without `static` whose pages need the hashed files of an unknown bundler. See hashed_files.py."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import PurePosixPath

from colonnade.components.app.api import ROOT
from colonnade.components.haproxy.api import own_headers
from colonnade.errors import UserError
from colonnade.model.progress import Log
from colonnade.model.site import Role
from colonnade.onhost.steps.page_files import read_page_files
from colonnade.operations.deploy.files.hashed_files import PageFiles, hashed_folder, own_files, warning_lines
from colonnade.operations.deploy.gates.gate_route import AROUND_REQUESTS
from colonnade.operations.deploy.preflight import AppDeploy
from colonnade.operations.deploy.servers.server_steps import AppServers, in_time
from colonnade.remote.agent import ask

# For a page and a few of its files. A page that hangs must not hold up the deploy that repairs it.
SECONDS = 5.0


@dataclass(frozen=True, slots=True)
class OwnAssets:
    """An app that may serve scripts or stylesheets of its release itself."""

    servers: AppServers
    files: Sequence[PurePosixPath]
    """Of the new release."""
    before: PageFiles


async def read_own_assets(deploys: Sequence[AppDeploy]) -> list[OwnAssets]:
    """Reads which files the live page of each such app names. A deploy calls this before its first change."""
    assets = []
    for deploy in deploys:
        # With static files in the release, nginx keeps what the app's bundler has written.
        is_kept = deploy.app.static or deploy.bundle.of("static")
        if not (is_kept or deploy.app.private) and (files := own_files(_release_paths(deploy))):
            servers = deploy.releases.servers
            assets.append(OwnAssets(servers, files, await _page_files(servers) if deploy.state.live else {}))
    return assets


async def report_own_assets(all_assets: Sequence[OwnAssets], log: Log) -> None:
    """Reads each page again after the deploy, and logs a warning for each app that needs `static`."""
    for assets in all_assets:
        if folder := hashed_folder(assets.before, await _page_files(assets.servers), assets.files):
            for line in warning_lines(assets.servers.app, folder):
                log(line)


def _release_paths(deploy: AppDeploy) -> list[str]:
    """Returns the paths of the release's files as `static` would name them: absolute in an image."""
    start = "/" if deploy.app.image else ""
    parts = (part for layer in deploy.bundle.of("app", ROOT)[:1] for part in layer.parts)
    return [f"{start}{part.member.name}" for part in parts if part.is_file]


async def _page_files(servers: AppServers) -> PageFiles:
    """Asks a load balancer. Returns nothing if that fails."""
    site, app = servers.layout.site, servers.app
    for name in servers.fleet.reached(site.with_role(Role.LB))[:1]:
        remote, headers = servers.fleet.remotes[name], own_headers(site, servers.layout.vault)
        with suppress(UserError):
            files = ask(remote, read_page_files, site.host_of(app), app.warm[0], headers, SECONDS)
            return await in_time(remote.server, "its answer", SECONDS + AROUND_REQUESTS, files)
    return {}
