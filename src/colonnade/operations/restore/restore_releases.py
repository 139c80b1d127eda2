"""Gives each app the release that fits its restored database, or migrates that database."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum

from colonnade.model.app import App
from colonnade.onhost.steps.release import forget_all_migrations
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.rollback import return_to, usable_releases
from colonnade.operations.deploy.saved.release_terms import fit_release, terms_of
from colonnade.operations.deploy.servers.server_steps import AppServers


class Choice(StrEnum):
    THEN = "then"
    """The release that was live at the moment of the database."""
    NOW = "now"
    """The live release, whose migration runs on the earlier database."""


@dataclass(frozen=True)
class AppRelease:
    """An app whose release has changed since the moment of the restore."""

    app: App
    live: str
    then: str
    kept: bool
    """The servers still have `then`."""
    arriving: str = ""
    """The release whose deploy was running at that moment."""

    def fitting(self, choice: Choice) -> Choice:
        return choice if self.kept else Choice.NOW

    def describe(self, choice: Choice) -> str:
        if not self.arriving:
            return self._describe_choice(choice)
        return f"{self._describe_choice(choice)}; the deploy of {self.arriving} was running, and may have migrated"

    def _describe_choice(self, choice: Choice) -> str:
        if self.fitting(choice) is Choice.THEN:
            return f"{self.app.name}: goes back to release {self.then}, which was live then"
        missing_note = "" if self.kept else ", which the servers no longer have"
        then = f"release {self.then or 'unknown'} was live then{missing_note}"
        return f"{self.app.name}: stays at release {self.live}, and its migration runs; {then}"


async def changed_since(all_releases: Iterable[Releases], moment: datetime) -> list[tuple[Releases, AppRelease]]:
    """Return the apps that have been deployed since this moment."""
    changed = []
    for releases in all_releases:
        state = await releases.servers.survey()
        kept = usable_releases(releases.servers, state)
        fit = fit_release(terms_of(state.history), moment.timestamp(), state.live, kept)
        # An unfinished deploy has left its release on some servers.
        if state.live and (fit.then != state.live or state.intent):
            change = AppRelease(releases.servers.app, state.live, fit.then, not fit.migrate, fit.arriving)
            changed.append((releases, change))
    return changed


async def forget_migrations(all_servers: Iterable[AppServers]) -> None:
    """Removes the marks of migrations that have run. The rest of an interrupted deploy would skip its migration."""
    for servers in all_servers:
        await servers.run_on(servers.all, forget_all_migrations)


async def match_release(releases: Releases, change: AppRelease, choice: Choice) -> None:
    """Migrates the database to the live release, or returns to the release of that time, as the choice requires."""
    if change.fitting(choice) is Choice.NOW:
        await releases.migrate()
        return
    # The database fits no other release any more.
    await return_to(releases, change.then, across=True, judge_processes=False)
