"""Shows the maintenance page of all apps while the database is replaced."""

from __future__ import annotations

from collections.abc import Collection

from colonnade.model.app import App
from colonnade.operations.maintenance import paused_apps, switch_maintenance
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet


async def show_page(session: Session, fleet: Fleet) -> None:
    if apps := [app.name for app in session.site.apps]:
        await switch_maintenance(session.site, fleet, "on", apps)


async def hide_page(session: Session, fleet: Fleet, but: Collection[App] = ()) -> None:
    """Lets visitors in again, except to the apps that an operator has paused."""
    site = session.site
    paused = await paused_apps(site, fleet)
    if apps := [app.name for app in site.apps if app.name not in paused and app not in but]:
        await switch_maintenance(site, fleet, "off", apps)
    for name in sorted(paused):
        session.log(f"{name} stays paused, and in maintenance: colonnade maintenance off --app {name}")
