"""Carries out a rotation: one apply for each step, all under one hold of the site's lock.

The secrets file is written before each apply. So whatever ends the command, a rerun goes on from the same step.
"""

from __future__ import annotations

import math
from collections.abc import Collection
from contextlib import nullcontext
from datetime import UTC, datetime, timedelta

from colonnade.errors import Exit, UserError
from colonnade.model.progress import server_lines
from colonnade.model.revision import PATH as REVISION
from colonnade.model.site import Role, Site
from colonnade.onhost.steps.processes_with_passwords import find_units_with
from colonnade.operations.apply import apply_under_lock, preview_apply
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.rotate.texts import command, effect, name, require_key_choice, step
from colonnade.operations.selection import selected_app
from colonnade.operations.serving_site import partner_session
from colonnade.operations.session import Session
from colonnade.operations.site_state import read_site_state, require_all
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.waiting import Wait, waiting_for
from colonnade.spec.secrets.contents import Contents, KeyChoice, Rotation, Secret
from colonnade.spec.secrets.former_keys import has_generated_key
from colonnade.spec.secrets.rotation import SESSIONS, begin, next_step, password_purpose
from colonnade.spec.secrets.store import change, open_contents

OF_APPS = (Secret.DATABASE, Secret.CACHE, Secret.KEY)
POLL_SECONDS = 5.0


async def rotate(
    session: Session,
    secret: Secret,
    app: str | None = None,
    *,
    secret_key: KeyChoice | None = None,
    now: bool = False,
    yes: bool = False,
) -> Rotation:
    """Carry out all steps of a rotation that are left.

    Raises UserError on any failure; then both the old and the new secrets are valid.
    """
    rotation = _require_rotation(session, Rotation(secret=secret, app=app, began=datetime.now(UTC)), secret_key)
    standby = await _review(session)
    if not yes:
        session.log(effect(session.site, rotation, session.vault, session.ca_path, now))
        await session.operator.ask("Go on?")
    async with (
        open_operation(session, "secrets rotate", record="rotate") as fleet,
        open_operation(standby, "apply") if standby else nullcontext(),
    ):
        if open_contents(session.loaded).rotation is None:
            await _require_nothing_pending(session)
            if standby:
                await apply_under_lock(standby)
            change(session.loaded, lambda old: begin(old, rotation, session.site, datetime.now(UTC)))
        while contents := _unfinished(session):
            await _step(session, contents, fleet, now, standby)
    return rotation


async def _review(session: Session) -> Session | None:
    """Raise what the rotation's applies would refuse, and show what else they would change.

    Returns the site's standby, which takes each step too, or None without a standby that answers.
    """
    if open_contents(session.loaded).rotation:
        # The spec may have been edited since the rotation was interrupted.
        await preview_apply(session)
    else:
        await _require_nothing_pending(session)
    if not (partner := session.site.partner):
        return None
    standby = partner_session(session)
    async with open_fleet(standby.site.servers, standby.site.access) as fleet:
        if not fleet.remotes:
            session.log(f"warning: {partner.name} cannot be reached, and keeps the old secrets: apply {partner.option}")
            return None
    try:
        await preview_apply(standby)
    except UserError as error:
        hint = f"apply {partner.option} first"
        raise UserError(error.where, error.problem, hint, detail=error.detail, exit_code=error.exit_code) from None
    return standby


def _require_rotation(session: Session, rotation: Rotation, secret_key: KeyChoice | None) -> Rotation:
    """Return the rotation to carry out, or the interrupted rotation if it is the same.

    Raises UserError if it cannot begin.
    """
    if rotation.secret not in OF_APPS and rotation.app:
        problem = f"{name(rotation)} cannot be replaced for one app"
        hint = f"leave the app out: {command(rotation.model_copy(update={'app': None}))}"
        raise UserError(rotation.app, problem, hint, exit_code=Exit.USAGE)
    begun = open_contents(session.loaded).rotation
    if begun and begun.secret == rotation.secret and rotation.app in (None, begun.app):
        return begun
    if begun:
        problem = f"the rotation of {name(begun)} that began on {begun.began:%Y-%m-%d} is not finished"
        raise UserError(session.site.name, problem, f"{command(begun)} finishes it")
    if rotation.secret is Secret.ALL:
        choice = require_key_choice(session.site, secret_key, command(rotation))
        return rotation.model_copy(update={"secret_key": choice})
    if secret_key:
        raise UserError("--secret-key", "counts only with `all`", command(rotation), exit_code=Exit.USAGE)
    return rotation if rotation.secret not in OF_APPS else _of_app(session.site, rotation)


def _of_app(site: Site, rotation: Rotation) -> Rotation:
    """Return the rotation with its app, which is the site's only app if none is given."""
    if rotation.app is None and len(site.apps) > 1:
        commands = " or ".join(command(rotation.model_copy(update={"app": app.name})) for app in site.apps)
        raise UserError(site.name, "the site has several apps", commands, exit_code=Exit.USAGE)
    app = selected_app(site, rotation.app)
    if rotation.secret is Secret.KEY and not has_generated_key(app):
        problem = "has a SECRET_KEY of its own, which colonnade did not generate"
        raise UserError(app.name, problem, "colonnade secrets set SECRET_KEY, then colonnade apply")
    return rotation.model_copy(update={"app": app.name})


def _unfinished(session: Session) -> Contents | None:
    """Returns the secrets file's contents if a rotation is unfinished, or else None."""
    contents = open_contents(session.loaded)
    return contents if contents.rotation else None


async def _step(session: Session, contents: Contents, fleet: Fleet, now: bool, standby: Session | None) -> None:
    """Applies one step on every server, then records the start of the next."""
    rotation = contents.rotation
    assert rotation  # noqa: S101 - the caller has looked
    session.log(step(rotation, now))
    try:
        for site in filter(None, (session, standby)):
            await apply_under_lock(site.with_vault(contents.vault(datetime.now(UTC))))
    except UserError as error:
        # In the last step the old ones have ended on the servers that are done.
        valid = "the new secrets are valid" if rotation.step == "revoke" else "old and new secrets are both valid"
        again = f"{command(rotation)}{' --now' if now else ''}"
        hint = f"{again} again resumes from here; until then {valid}"
        raise UserError(error.where, error.problem, hint, detail=error.detail, exit_code=error.exit_code) from None
    if rotation.step == "use" and not now:
        await _wait_until_unused(session, contents, fleet)
    keep = timedelta() if now else SESSIONS
    change(session.loaded, lambda old: next_step(old, datetime.now(UTC), keep))


async def _require_nothing_pending(session: Session) -> None:
    """Raise UserError if an apply has other changes to make: a rotation changes secrets and nothing else."""
    async with read_site_state(session) as state:
        require_all(session, state, "bring them back or remove them from the site: they would keep the old secrets")
        # `secrets unshare` changes the revision alone, and a rotation is the next step after it.
        if changes := [pending for pending in state.plan().changes if pending.target != REVISION]:
            problem = f"{len(changes)} other changes are pending"
            raise UserError(session.site.name, problem, "colonnade apply first", exit_code=Exit.CHANGES_PENDING)


async def _wait_until_unused(session: Session, contents: Contents, fleet: Fleet) -> None:
    """Wait, without a time limit, for jobs and commands that still have the old passwords."""
    passwords = _old_passwords(session, contents)
    wait = Wait(math.inf, POLL_SECONDS)
    with waiting_for(server_lines(session.log), session.site.name, "") as waiting:
        while units_on := await units_with_passwords(fleet, session.site, passwords):
            names = ", ".join(f"{unit} on {server}" for server, units in units_on.items() for unit in units)
            waiting.what = f"programs with an old password to end (--now does not wait): {names}"
            await wait.pause()


def _old_passwords(session: Session, contents: Contents) -> list[str]:
    """Returns the apps' passwords that this rotation replaces."""
    old = contents.vault(datetime.now(UTC)).also
    rotation = contents.rotation
    if old is None or rotation is None:
        return []
    secrets = [rotation.secret] if rotation.app else [Secret.DATABASE, Secret.CACHE]
    apps = [rotation.app] if rotation.app else [app.name for app in session.site.apps]
    if rotation.secret in (Secret.CA, Secret.KEY):
        return []
    return [old.password(password_purpose(secret, app)) for secret in secrets for app in apps]


async def units_with_passwords(fleet: Fleet, site: Site, passwords: Collection[str]) -> dict[str, list[str]]:
    """Return the units that have one of the passwords, by server. Raises the error of a server that does not answer."""

    async def find_units(remote: Remote) -> list[str]:
        return await ask(remote, find_units_with, passwords=list(passwords))

    names = fleet.reached(site.with_role(Role.APP))
    units_on = await fleet.run_or_raise(find_units, names if passwords else [])
    return {name: units for name, units in units_on.items() if units}
