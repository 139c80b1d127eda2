"""Deploy and rollback with a deploy key: no secrets file, and no shell on the servers. docs/design/deploy-keys.md"""

from __future__ import annotations

import asyncio
import os
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from time import perf_counter
from typing import Any

from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.deploy_key import PROTOCOL, deploy_account, terms
from colonnade.model.layout import Facts, Layout
from colonnade.model.site import Role, Site
from colonnade.model.vault import Vault
from colonnade.observe.visitor_cas import visitor_cas
from colonnade.operations.deploy.build.bundle import Bundle, build
from colonnade.operations.deploy.build.wheels import Target
from colonnade.operations.deploy.deploy import Deployed
from colonnade.operations.deploy.kept_release import ReleaseStore
from colonnade.operations.deploy.key_servers import KeyServers, require_step
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.opening.lock import majority_lock
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.operator import Operator
from colonnade.operations.selection import selected_app, selected_apps
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.ssh_library import asyncssh
from colonnade.spec import Loaded, load

VARIABLE = "COLONNADE_DEPLOY_KEY"


class GrantedVault(Vault):
    """Has no key: only the passwords of the health gate, which the servers have handed out."""

    def password(self, purpose: str) -> str:
        return dict(self.values)[purpose]


def take_deploy_key(file: Path, environment: str | None, operator: Operator) -> DeployKey | None:
    """None without the variable. It is removed, so that the commands of a build do not inherit it."""
    if (text := os.environ.pop(VARIABLE, None)) is None:
        return None
    private = f"{text.strip()}\n"
    try:
        public = asyncssh.import_private_key(private).export_public_key().decode()
    except ValueError:
        problem = "expected a private SSH key without a passphrase" if text.strip() else "it is empty"
        hint = "store the whole file, with its lines BEGIN and END, and let this job read the secret"
        raise UserError(VARIABLE, problem, hint, exit_code=Exit.USAGE) from None
    return DeployKey(load(file, environment), " ".join(public.split()[:2]), private, operator)


@dataclass(frozen=True)
class DeployKey:
    """A spec, and a key that it names for some of its apps."""

    loaded: Loaded
    public: str
    private: str = field(repr=False)
    operator: Operator

    @property
    def site(self) -> Site:
        return self.loaded.site

    def apps(self, name: str | None) -> tuple[App, ...]:
        """The named one, or all that have the key."""
        asked = selected_apps(self.site, name)
        if apps := tuple(app for app in asked if self.public in app.deploy_keys):
            return apps
        table = f"[apps.{asked[0].spec_name if len(asked) == 1 else 'NAME'}]"
        hint = f'an operator adds deploy_keys = ["{self.public}"] there, and runs colonnade apply'
        raise UserError(VARIABLE, f"this key is not among the deploy_keys of {table}", hint)

    def app(self, name: str | None) -> App:
        return selected_app(replace(self.site, apps=self.apps(name)), None)

    async def deploy(self, app: App, *, reachable: bool = False, again: bool = False) -> Deployed:
        async with self._connect(app, reachable) as releases:
            fleet, facts = releases.servers.fleet, releases.servers.layout.facts.values()
            targets = tuple(Target(*kind) for kind in sorted({(server.python, server.machine) for server in facts}))
            # In a thread: sshd ends a connection that does not answer.
            bundle = await asyncio.to_thread(build, app, self.operator.log, targets, secret=_build_secret)
            started = perf_counter()
            async with self._lock(fleet, "deploy"):
                async with recorded_run(self.site, fleet, "deploy", f"release {bundle.release}", app=app.name) as run:
                    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
                        sending = self.operator.upload_progress()
                        live = await replace(releases, again=again).deploy(bundle, Path(folder), sending)
                    run.subject = f"release {live}" if live else "its release was live already"
                seconds = round(perf_counter() - started, 1)
                if live and self.site.option(BackupOptions).bucket:
                    await self._save_release(fleet, app, bundle)
        return Deployed(app.name, live or bundle.release, live is not None, seconds, bundle.private)

    async def rollback(
        self, app: App, release: str | None = None, *, across: bool = False, reachable: bool = False
    ) -> str:
        async with self._connect(app, reachable) as releases, self._lock(releases.servers.fleet, "rollback"):
            async with recorded_run(self.site, releases.servers.fleet, "rollback", app=app.name) as run:
                live = await releases.rollback(release, across)
                run.subject = f"release {live}"
            return live

    @asynccontextmanager
    async def _connect(self, app: App, reachable: bool) -> AsyncIterator[Releases]:
        site = self.site
        access = replace(site.access, user=deploy_account(app), deploy_key=self.private)
        async with open_fleet(site.servers, access) as fleet:
            if not fleet.remotes:
                raise next(iter(fleet.failures.values()))
            for error in fleet.failures.values():
                self.operator.log(f"warning: {error}")
            answers = await fleet.run_or_raise(lambda remote: ask(remote, "hello"))
            for name, answer in answers.items():
                require_same_terms(site, app, name, answer)
            servers = KeyServers(_layout(site, app, answers), fleet, app)
            servers.require(reachable)
            yield Releases(servers, visitor_cas(site, servers.layout.vault), self.operator.log)

    @asynccontextmanager
    async def _lock(self, fleet: Fleet, verb: str) -> AsyncIterator[None]:
        async with majority_lock(self.site, fleet, verb):
            databases, problem = fleet.reached(self.site.with_role(Role.DB)), "does not say whether it is restored"
            if any((await require_step(fleet, databases, "restoring", problem)).values()):
                raise UserError(
                    self.site.name, "a restore is unfinished; nothing was changed", "an operator finishes it"
                )
            yield

    async def _save_release(self, fleet: Fleet, app: App, bundle: Bundle) -> None:
        """Through the first database server that can. A failure ends no deploy."""
        failure = "no database server can be reached"
        for name in reversed(fleet.reached(self.site.with_role(Role.DB))):
            try:
                with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
                    await ReleaseStore(fleet.remotes[name], Path(folder)).save(app.name, bundle)
                return
            except UserError as error:
                failure = str(error)
        self.operator.log(f"warning: the release is live, but not in the backups: {failure}")


def require_same_terms(site: Site, app: App, server: str, answer: dict[str, Any]) -> None:
    """The server would go by its own values, and not say so."""
    if answer["protocol"] != PROTOCOL:
        hint = "install the version of colonnade that ran the last apply"
        raise UserError(server, "has another version of the protocol for deploy keys; nothing was changed", hint)
    if changed := [key for key, value in terms(site, app).items() if answer["terms"].get(key) != value]:
        problem = f"the spec differs from the applied one in {', '.join(changed)}; nothing was changed"
        raise UserError(server, problem, "an operator runs colonnade apply; if this checkout is behind, update it")


def _layout(site: Site, app: App, answers: dict[str, Any]) -> Layout:
    """As much as a deploy needs, from what the app servers have answered."""
    of_apps = {name: answer for name, answer in answers.items() if site.by_name[name].has(Role.APP)}
    first: dict[str, Any] = next(iter(of_apps.values()), {"ca_certs": "", "passwords": {}})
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
    return Layout(site, GrantedVault(b"", "", first["ca_certs"], tuple(first["passwords"].items())), facts)


def _build_secret(name: str) -> str:
    if name not in os.environ:
        raise UserError(name, "this build secret is not set", f"a deploy key reads it from the job's variable {name}")
    return os.environ[name]
