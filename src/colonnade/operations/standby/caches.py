"""Gives the apps' Valkeys on the site that takes over the keys of the other site, or no keys."""

from __future__ import annotations

import tempfile
from pathlib import Path

from colonnade.components.valkey.api import ASK
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import silent
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role
from colonnade.observe.run_probes import run_probes
from colonnade.observe.status import primaries
from colonnade.operations.caches import empty_cache
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.connection import Remote

# Seconds for all keys of one app.
LONGEST_IMPORT = 3600


async def cache_primaries(servers: SiteServers) -> dict[App, Remote]:
    """Returns the server with each app's Valkey primary. Raises UserError unless each app has exactly one."""
    readings = await run_probes(servers.layout, servers.fleet, servers.with_role(Role.CACHE), ("valkey",))
    names = {app: primaries(readings, "valkey", app.name) for app in servers.site.apps}
    if lacking := [app.name for app, holders in names.items() if len(holders) != 1]:
        raise UserError(servers.site.name, f"the Valkey of {lacking[0]} has no single primary", "colonnade status")
    return {app: servers.fleet.remotes[holders[0]] for app, holders in names.items()}


async def copy_caches(old: SiteServers, new: SiteServers) -> None:
    """Copies sessions, queued tasks and all other keys through this computer. The apps must have stopped."""
    sources = {app.name: remote for app, remote in (await cache_primaries(old)).items()}
    for app, target in (await cache_primaries(new)).items():
        with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
            keys, source = Path(folder) / "keys", sources[app.name]
            export = shell_script("operations/standby", "export-cache", ASK=ASK, APP=app.name)
            status, errors = await source.save(export, keys, silent)
            if status:
                raise _copy_error(source, app, errors)
            restore = f"ASK_SECONDS={LONGEST_IMPORT} {ASK} {app.name} --pipe"
            status, output, errors = await target.feed(restore, b"", keys, silent)
            if status:
                raise _copy_error(target, app, output + errors)


async def empty_caches(servers: SiteServers) -> None:
    """Deletes all keys of each app's Valkey. A site that has served before would bring back old sessions and tasks."""
    for app in servers.site.apps:
        await empty_cache(servers.site, servers.fleet, app)


def _copy_error(remote: Remote, app: App, output: bytes) -> UserError:
    problem = f"the keys in the Valkey of {app.name} cannot be copied"
    return UserError(remote.server.name, problem, "colonnade status", detail=output.decode(errors="replace")[-1000:])
