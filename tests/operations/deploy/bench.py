"""The guestbook's servers as they are in a test, and a small app to deploy on them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from colonnade.model.app import App
from colonnade.operations.deploy.build.bundle import Bundle, build
from colonnade.operations.deploy.deploy import make_live
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.rollback import return_to
from colonnade.operations.deploy.server_steps import AppServers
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

    def write(self, **files: str) -> None:
        for name, text in files.items():
            (self.folder / name.replace("_", "-")).write_text(text)

    def built(self) -> Bundle:
        return build(self.app, self.said.append, cache=self.folder.parent / "cache")

    @property
    def release(self) -> Releases:
        layout = designed("guestbook").layout
        steps = AppServers(layout, self.world.fleet, self.app)
        return Releases(steps, VAULT.ca_cert, self.said.append, self.folder.parent / "cache")

    def deploy(self) -> str:
        """The release that is live afterwards."""
        return self.ship(self.built())

    def ship(self, bundle: Bundle) -> str:
        sending = nullcontext(lambda *counts: self.sent.append(counts))
        asyncio.run(make_live(self.release, bundle, sending, again=self.again))
        return bundle.release

    def rollback(self, release: str | None = None, across: bool = False) -> str:
        return asyncio.run(return_to(self.release, release, across=across))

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
