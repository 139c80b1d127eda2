"""Finds out what an apply means for the site of an older release, and why it must not begin. Changes nothing."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from colonnade.apply.members import known_members
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.model.spec_history import Values
from colonnade.model.upgrade import DefaultChange, Upgrade
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet
from colonnade.upgrade.changed_defaults import changed_defaults
from colonnade.upgrade.migrations import due_migrations
from colonnade.upgrade.old_site import OldSite
from colonnade.upgrade.releases import NEWEST, site_release
from colonnade.upgrade.steps.survey import survey_server

INTERRUPTS = f"requests can fail while the daemons of a release before {NEWEST} are replaced"


async def review_upgrade(
    layout: Layout, values: Values, fleet: Fleet, actual: Mapping[str, Actual]
) -> tuple[Upgrade, list[UserError]]:
    """Returns what the plan says about the upgrade, and the reasons for which `apply` refuses it."""
    site, release = layout.site, site_release(actual)
    migrations, refusals = tuple(map(str, due_migrations(site, actual))), list(missing_servers(site, actual))
    if release is None or release > NEWEST:
        return Upgrade(migrations), refusals
    apps = [app.name for app in site.apps]
    surveys = await fleet.run_or_raise(lambda remote: ask(remote, survey_server, apps), list(actual))
    defaults = tuple(changed_defaults(OldSite(release, values, layout, actual, surveys)))
    refusals += [_harmful(change) for change in defaults if change.harm]
    for operation in sorted({operation for survey in surveys.values() for operation in survey["unfinished"]}):
        hint = f"finish it with colonnade {release} (docs/install.md#run-the-sites-own-version), then upgrade"
        refusals.append(UserError(site.name, f"`{operation}` is unfinished; nothing was changed", hint))
    return Upgrade(migrations, defaults, INTERRUPTS if release < NEWEST else ""), refusals


def missing_servers(site: Site, actual: Mapping[str, Actual]) -> Iterator[UserError]:
    """Yields an error if a due migration needs all servers, and the servers are not those of the last apply."""
    if not any(migration.needs_all_servers for migration in due_migrations(site, actual)):
        return
    before = {name: member.roles for name, member in known_members(actual).items()}
    if before != {server.name: server.roles for server in site.servers if server.name in actual}:
        problem = "the first apply after this upgrade needs every server of the last apply, in the same roles"
        hint = "apply with [servers] as it was and all servers reachable, then change them"
        yield UserError(site.name, f"{problem}; nothing was changed", hint)


def _harmful(change: DefaultChange) -> UserError:
    """Returns the refusal of a changed default, with the lines that decide it."""
    choices = ((change.old, "keep the old behaviour"), (change.new, "accept the change"))
    hint = "; ".join(f"to {purpose}, write {change.line(value)}" for value, purpose in choices if value)
    return UserError(change.key, f"the new default would harm the site: {change.harm}; nothing was changed", hint)
