"""What `apply` does for a line that has left `[apps.NAME.developers]`, besides removing the key."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from contextlib import asynccontextmanager

from colonnade.components.deploy_keys.api import known_secrets
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.plurals import counted
from colonnade.model.progress import server_lines
from colonnade.model.site import Site
from colonnade.onhost.lib.developer_keys import GRANT, ROOT
from colonnade.onhost.steps.removed_developers import Removed, remove_developers
from colonnade.operations.apply_guards import require_no_other_apply
from colonnade.operations.session import Session
from colonnade.operations.site_state import SiteState
from colonnade.remote.agent import ask
from colonnade.remote.waiting import waiting_for
from colonnade.spec.secrets.contents import Secret
from colonnade.spec.secrets.operator_key import own_name
from colonnade.spec.secrets.rotation import password_purpose


def servers_with_developers(site: Site, state: SiteState) -> list[str]:
    """Returns the reached servers that have developers, or will get some."""
    gets_some = any(app.developers for app in site.apps)
    return [
        name
        for name, server in state.actual.items()
        if gets_some or any(path.startswith(ROOT) and path.endswith(GRANT) for path in server.manifest["files"])
    ]


@asynccontextmanager
async def removing_developers(session: Session, state: SiteState) -> AsyncIterator[None]:
    """Locks the removed developers out, and ends their work. After the block, it logs what is left to do.

    This needs no lock, and comes before the apply takes it: a login of such a developer may hold the site's lock.
    """
    site, servers = session.site, servers_with_developers(session.site, state)
    if servers:
        # A colleague may have added a developer while this apply asked.
        await require_no_other_apply(session, state)
    kept = {app.name: [developer.fingerprint for developer in app.developers] for app in site.apps}
    with waiting_for(server_lines(session.log), site.name, "the commands of removed developers to end"):
        answers = await state.fleet.run_or_raise(
            lambda remote: ask(remote, remove_developers, kept, own_name()), servers
        )
    for line in ended_lines(answers):
        session.log(line)
    try:
        yield
    finally:
        removed = [entry for listed in answers.values() for entry in listed]
        for line in advice_lines(session.layout(), removed, [*state.failures]):
            session.log(line)


def ended_lines(answers: Mapping[str, Sequence[Removed]]) -> Iterator[str]:
    """Yields a line for the logins of each removed developer on a server, and for each of their commands."""
    for server, listed in answers.items():
        for removed in listed:
            if removed["logins"]:
                yield f"{server}: ended {counted(removed['logins'], 'login')} of {removed['name']}"
            for command in removed["commands"]:
                yield f"{server}: stopped {command} of {removed['name']}"


def advice_lines(layout: Layout, removed: Sequence[Removed], unreached: Sequence[str]) -> Iterator[str]:
    """Yields, for each app that has lost a developer, the commands that replace what a developer could read."""
    for app in layout.site.apps:
        if not (names := " and ".join(sorted({entry["name"] for entry in removed if entry["app"] == app.name}))):
            continue
        if unreached:
            yield f"warning: {names} can still log in to {', '.join(unreached)}: apply again when that is reachable"
        yield f"{app.spec_name} has lost the developer {names}, who could read its secrets. To replace them:"
        yield from (f"  {step}" for step in _rotations(layout, app))


def _rotations(layout: Layout, app: App) -> Iterator[str]:
    """Yields a command for each secret that the app or its developers were given."""
    known, own = known_secrets(layout, app), (Secret.DATABASE, Secret.CACHE, Secret.KEY)
    for secret in own:
        if password_purpose(secret, app.name) in known.purposes:
            command = f"colonnade secrets rotate {secret} {app.spec_name} --now"
            yield f"{command}   # logs out the visitors of {app.spec_name}" if secret is Secret.KEY else command
    for name in known.names:
        others = [it.spec_name for it in layout.site.apps if it != app and name in _secret_names(it)]
        shared = f"; {', '.join(others)} has it too" if others else ""
        yield f"colonnade secrets set {name}   # a new value, and then apply{shared}"
    of_site = sorted(known.purposes - {password_purpose(secret, app.name) for secret in own})
    passwords = "".join(f", the password {purpose}" for purpose in of_site)
    yield f"colonnade secrets rotate all   # only this replaces the TLS key of the app's workers{passwords}"


def _secret_names(app: App) -> tuple[str, ...]:
    return (*app.secrets, *(app.image.build_secrets if app.image else ()))
