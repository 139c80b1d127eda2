"""Connects as a developer: with the person's own SSH key, to the account of the app's deploy keys."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from functools import cached_property

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Access, Role, Server, Site
from colonnade.observe.standby import parse_partner, standing_by
from colonnade.onhost.lib.developer_keys import account_name
from colonnade.onhost.lib.unit_names import parse_unit
from colonnade.operations.deploy.access.deploy_key import GrantedKey, GrantedVault
from colonnade.operations.deploy.access.key_servers import KeyServers, require_step
from colonnade.operations.operator import Operator
from colonnade.operations.selection import selected_apps
from colonnade.remote.fleet import open_fleet
from colonnade.spec import Loaded
from colonnade.spec.developers import OwnLine, own_line


def find_developer(loaded: Loaded, app: str | None, operator: Operator) -> DeveloperKey | None:
    """Returns the developer at this computer, or None for an operator and for a stranger.

    A person who can open the secrets file is an operator. Of a developer's keys, that for the named app comes first.
    """
    site = loaded.site
    if _is_operator(loaded):
        return None
    line = own_line(site, sorted(site.apps, key=lambda known: app not in known.names))
    return DeveloperKey(loaded, operator, line) if line else None


def _is_operator(loaded: Loaded) -> bool:
    # Here, not above: encryption takes longer to load than reading the spec.
    from colonnade.spec.secrets.encrypted_file import can_open

    # A new lab makes its secrets for the person who starts it.
    return can_open(loaded.secrets_path) if loaded.secrets_path.exists() else loaded.is_lab


@dataclass(frozen=True)
class DeveloperKey(GrantedKey):
    """A spec, and the line of the developer who sits at this computer."""

    line: OwnLine

    @cached_property
    def site(self) -> Site:
        """Returns the site with the developer's name in its access."""
        site = self.loaded.site
        return replace(site, access=replace(site.access, developer=self.line.developer.name))

    def access(self, app: App) -> Access:
        return replace(self.site.access, user=account_name(app.name), key=self.line.key_file)

    def layout(self) -> Layout:
        """Returns a layout with the servers and their roles, and without secrets."""
        return Layout(self.site, GrantedVault(b"", "", "", ()), {})

    def layout_of(self, app: App) -> Layout:
        """Returns such a layout whose access leads to the app's account."""
        return replace(self.layout(), site=replace(self.site, access=self.access(app)))

    def apps(self, name: str | None) -> tuple[App, ...]:
        """Returns the named app, or all apps of this developer."""
        asked, developer = selected_apps(self.site, name), self.line.developer
        if apps := tuple(app for app in asked if developer in app.developers):
            return apps
        hint = f"an operator adds your line to [apps.{asked[0].spec_name}.developers], and runs colonnade apply"
        raise UserError(asked[0].spec_name, f"{developer.name} is not a developer of this app", hint)

    def app_of_units(self, name: str | None, units: Iterable[str]) -> App:
        """Returns the named app, or the developer's app that has one of these units, or else the only one."""
        stored_names = {parse_unit(unit.replace("*", "")).app for unit in units}
        return next((app for app in self.apps(name) if app.name in stored_names), None) or self.app(name)

    @asynccontextmanager
    async def reach(self, app: App, servers: Iterable[Server]) -> AsyncIterator[KeyServers]:
        """Connects for a command that changes no release. It takes no lock, and the checkout's spec may differ."""
        async with open_fleet(servers, self.access(app)) as fleet:
            yield KeyServers(self.layout(), fleet, app)

    async def require_serving(self, app: App) -> None:
        """Raises UserError if the site stands by."""
        if not self.site.partner:
            return
        async with self.reach(app, self.site.with_role(Role.DB)) as servers:
            fleet = servers.fleet
            answers = await require_step(fleet, fleet.remotes, "restoring", "does not say whether it stands by")
        if partner := max((answer.decode().removeprefix("yes\n") for answer in answers.values()), default=""):
            raise standing_by(*parse_partner(partner))
