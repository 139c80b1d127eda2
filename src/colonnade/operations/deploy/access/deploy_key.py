"""Connects with a deploy key: no secrets file, and no shell on the servers. docs/design/deploy-keys.md"""

from __future__ import annotations

import os
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from colonnade.build.wheels import Target
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.deploy_key import PLACEMENT, terms
from colonnade.model.layout import Facts, Layout
from colonnade.model.site import Access, Role, Site
from colonnade.model.vault import Vault
from colonnade.observe.site_identity import greet
from colonnade.observe.standby import parse_partner, standing_by
from colonnade.onhost.lib.developer_keys import account_name
from colonnade.onhost.programs.deploy_keys.grant import Hello
from colonnade.operations.deploy.access.key_servers import KeyServers, require_step
from colonnade.operations.opening.lock import majority_lock
from colonnade.operations.operator import Operator
from colonnade.operations.selection import selected_app, selected_apps
from colonnade.remote.fleet import open_fleet
from colonnade.remote.ssh_library import asyncssh
from colonnade.spec import Loaded, load
from colonnade.spec.user_text import read_text

VARIABLE = "COLONNADE_DEPLOY_KEY"


class GrantedVault(Vault):
    """A vault whose passwords are empty. A load balancer adds the real ones to a key's requests for pages."""

    def password(self, purpose: str) -> str:
        return ""


def take_deploy_key(file: Path, environment: str | None, operator: Operator) -> DeployKey | None:
    """Return the key that the variable holds or names, if any. Remove the variable, so that no build inherits it."""
    if (text := os.environ.pop(VARIABLE, None)) is None:
        return None
    # GitLab's variables of the type File hold a path.
    if os.path.isfile(text):  # noqa: PTH113  Path raises an error for a name as long as a key
        text = read_text(Path(text))
    private = f"{text.strip()}\n"
    try:
        public = asyncssh.import_private_key(private).export_public_key().decode()
    except ValueError:
        problem = "expected a private SSH key without a passphrase" if text.strip() else "it is empty"
        hint = "store the whole file, with its lines BEGIN and END, or its path, and let this job read the secret"
        raise UserError(VARIABLE, problem, hint, exit_code=Exit.USAGE) from None
    return DeployKey(load(file, environment), operator, " ".join(public.split()[:2]), private)


@dataclass(frozen=True)
class GrantedKey(ABC):
    """A spec, and a key that it names for some of its apps: a deploy key, or a developer's key."""

    loaded: Loaded
    operator: Operator

    @property
    def site(self) -> Site:
        return self.loaded.site

    @abstractmethod
    def apps(self, name: str | None) -> tuple[App, ...]:
        """Returns the named app, or all apps that have the key. Raises UserError if that would be none."""

    @abstractmethod
    def access(self, app: App) -> Access:
        """Returns how the key logs in to the app's account."""

    def app(self, name: str | None) -> App:
        return selected_app(replace(self.site, apps=self.apps(name)), None)

    async def targets(self, app: App) -> tuple[Target, ...]:
        """Asks the app servers which Pythons and processors they have."""
        async with self._connect(app) as servers:
            servers.require(reachable=True)
            kinds = {(server.python, server.machine) for server in servers.layout.facts.values()}
        return tuple(Target(*kind) for kind in sorted(kinds))

    @asynccontextmanager
    async def open_apps(self, verb: str, apps: Sequence[App]) -> AsyncIterator[Sequence[KeyServers]]:
        """Logs in to the account of each app, and locks the site through the first."""
        async with AsyncExitStack() as stack:
            all_servers = [await stack.enter_async_context(self._connect(app)) for app in apps]
            fleet = all_servers[0].fleet
            for error in fleet.failures.values():
                self.operator.log(f"warning: {error}")
            await stack.enter_async_context(majority_lock(self.site, fleet, verb))
            databases, problem = fleet.reached(self.site.with_role(Role.DB)), "does not say whether it is restored"
            answer = max((await require_step(fleet, databases, "restoring", problem)).values(), default=b"").decode()
            if answer and not answer.startswith("yes\n"):
                raise standing_by(*parse_partner(answer))
            if answer:
                operation = "a takeover or a restore" if self.site.partner else "a restore"
                raise UserError(
                    self.site.name, f"{operation} is unfinished; nothing was changed", "an operator finishes it"
                )
            yield all_servers

    @asynccontextmanager
    async def _connect(self, app: App) -> AsyncIterator[KeyServers]:
        """Connects as the app's deploy account, checks each server's greeting, and yields the app's servers."""
        site = self.site
        async with open_fleet(site.servers, self.access(app)) as fleet:
            if not fleet.remotes:
                raise next(iter(fleet.failures.values()))
            answers = await fleet.run_or_raise(greet)
            for name, answer in answers.items():
                require_same_terms(site, app, name, answer)
            yield KeyServers(_layout(site, app, answers), fleet, app)


@dataclass(frozen=True)
class DeployKey(GrantedKey):
    public: str
    private: str = field(repr=False)

    def apps(self, name: str | None) -> tuple[App, ...]:
        """Returns the named app, or all apps that have the key."""
        asked = selected_apps(self.site, name)
        if apps := tuple(app for app in asked if self.public in app.deploy_keys):
            return apps
        table = f"[apps.{asked[0].spec_name if len(asked) == 1 else 'NAME'}]"
        hint = f'an operator adds deploy_keys = ["{self.public}"] there, and runs colonnade apply'
        raise UserError(VARIABLE, f"this key is not among the deploy_keys of {table}", hint)

    def access(self, app: App) -> Access:
        return replace(self.site.access, user=account_name(app.name), deploy_key=self.private)


def require_same_terms(site: Site, app: App, server: str, answer: Hello) -> None:
    """Raises UserError if the spec differs from the applied one. The server would silently go by its own values."""
    in_spec = {PLACEMENT: None, **terms(site, app)}
    if changed := [key for key, value in in_spec.items() if answer["terms"].get(key) != value]:
        problem = f"the spec differs from the applied one in {', '.join(changed)}; nothing was changed"
        raise UserError(server, problem, "an operator runs colonnade apply; if this checkout is behind, update it")


def _layout(site: Site, app: App, answers: dict[str, Hello]) -> Layout:
    """Makes as much of a layout as a deploy needs, from what the app servers have answered."""
    of_apps = {name: answer for name, answer in answers.items() if site.by_name[name].has(Role.APP)}
    ca_certs = next((hello["ca_certs"] for hello in of_apps.values()), "")
    facts = {
        name: Facts(
            memory=0,
            cpus=0,
            python=answer["python"],
            machine=answer["machine"],
            runtimes={app.name: answer["runtime"]} if answer["runtime"] else {},
        )
        for name, answer in of_apps.items()
    }
    return Layout(site, GrantedVault(b"", "", ca_certs, ()), facts)


def build_secret(name: str) -> str:
    """Returns the build secret `name` from the environment. Raises if it is not set."""
    if name not in os.environ:
        raise UserError(name, "this build secret is not set", f"without the secrets file, set the variable {name}")
    return os.environ[name]
