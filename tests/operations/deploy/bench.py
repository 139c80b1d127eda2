"""The guestbook's servers as they are in a test, and a small app to deploy on them."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from colonnade.build.bundle import Bundle, build
from colonnade.components.app.sandbox import APPLIED
from colonnade.components.app.settings import settings_files
from colonnade.design import lay_out
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Role
from colonnade.operations.deploy.deploy import make_live
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.restart import apply_settings, restart_app
from colonnade.operations.deploy.rollback import return_to
from colonnade.operations.deploy.servers.server_steps import AppServers
from tests.operations.deploy.fleet import Killed, World
from tests.sites import VAULT, designed


@dataclass
class Bench:
    """The guestbook's servers, and a small app for them."""

    world: World
    folder: Path
    app: App
    said: list[str]
    sent: list[tuple[str, int, int]] = field(default_factory=list)
    again: bool = False
    applies: bool = True
    """Whether the settings of `app` are written to the servers before each deploy."""

    @property
    def layout(self) -> Layout:
        layout = designed("guestbook").layout
        if self.app.workers == layout.site.apps[0].workers:
            return layout
        return lay_out(replace(layout.site, apps=(self.app,)), VAULT, {})

    def write_settings(self) -> None:
        """Does what `apply` does before it rolls out a generation. These servers have no certificates."""
        for server in (server for server in self.layout.with_role(Role.APP) if server.name not in self.world.away):
            for file in settings_files(self.layout, server, self.app):
                path = Path(file.path.replace(APPLIED, f"{self.world.machines[server.name].folder}/applied"))
                if path.parent.exists():
                    path.write_text(re.sub(r'"/etc/colonnade/tls/.*"', "", file.content))

    def apply(self, only_stopping: tuple[str, ...] = (), **changes: Any) -> None:
        self.app = replace(self.app, **changes)
        self.write_settings()
        asyncio.run(apply_settings(self.release, self.release.servers.apps, only_stopping))

    def restart(self) -> None:
        asyncio.run(restart_app(self.release, self.release.servers.apps))

    def write(self, **files: str) -> None:
        for name, text in files.items():
            (self.folder / name.replace("_", "-")).write_text(text)

    def built(self) -> Bundle:
        return build(self.app, self.said.append, cache=self.folder.parent / "cache")

    @property
    def release(self) -> Releases:
        steps = AppServers(self.layout, self.world.fleet, self.app)
        return Releases(steps, VAULT.ca_cert, self.said.append, self.folder.parent / "cache")

    def deploy(self) -> str:
        """The release that is live afterwards."""
        return self.ship(self.built())

    def ship(self, bundle: Bundle, *, applied: bool = False) -> str:
        if self.applies:
            self.write_settings()
        sending = nullcontext(lambda *counts: self.sent.append(counts))
        asyncio.run(make_live(self.release, bundle, sending, again=self.again, applied=applied))
        return bundle.release

    def rollback(self, release: str | None = None, across: bool = False, **options: Any) -> str:
        return asyncio.run(return_to(self.release, release, across=across, **options))

    def killed_after(self, steps: int, work: Callable[[], Any]) -> bool:
        """Whether the work was not done by then."""
        self.world.steps_left = steps
        try:
            work()
        except Killed:
            return True
        finally:
            self.world.steps_left = float("inf")
        return False
