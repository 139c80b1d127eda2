"""Removes an operator: the SSH key and its logins, the key for secrets, and then all that the operator has known.

The secrets file keeps the removal and how far it has come. So a second run finishes an interrupted run, and after a
finished run it only looks again.
"""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from datetime import UTC, datetime
from time import perf_counter

from colonnade.apply.stored_data.refusals import Intent
from colonnade.components.pgbackrest.api import PASSPHRASE, BackupOptions
from colonnade.components.public_certificates.api import ORDER_DUE, CertificateOptions, ordered_names
from colonnade.errors import Exit, UserError
from colonnade.model.operator_keys import OperatorKeys
from colonnade.model.plurals import counted
from colonnade.model.site import Role, Site
from colonnade.model.spec_history import History, applied_values
from colonnade.observe.standby import serving_partner
from colonnade.onhost.steps.operator_access import ServerAccess, revoke_key
from colonnade.operations.apply import apply
from colonnade.operations.opening.last_apply import read_history
from colonnade.operations.opening.secrets_revision import require_newest
from colonnade.operations.operator import Preview
from colonnade.operations.operator_access import lockout_error, read_server_access, unknown_key_error
from colonnade.operations.rotate.rotate import rotate
from colonnade.operations.rotate.texts import effect, require_key_choice
from colonnade.operations.serving_site import partner_session
from colonnade.operations.session import Session, load_session
from colonnade.operations.site_state import read_site_state, review_data
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.spec import Loaded, load
from colonnade.spec import atomic_files as files
from colonnade.spec.checks.problems import nearest
from colonnade.spec.environments import LAB, known_environments
from colonnade.spec.operators import operators_in, without_operator
from colonnade.spec.secrets import departures
from colonnade.spec.secrets.contents import KeyChoice, Rotation, Secret
from colonnade.spec.secrets.former_keys import has_generated_key, is_renewable
from colonnade.spec.secrets.operator_key import public_key
from colonnade.spec.secrets.operators import former_operators
from colonnade.spec.secrets.rotation import password_purpose
from colonnade.spec.secrets.store import change, open_contents
from colonnade.spec.toml.document import read_text

Sites = Sequence[tuple[Session, Fleet]]
"""The site at which the command is aimed, and then its partner if it has one."""


async def remove_operator(
    session: Session, name: str, *, secret_key: KeyChoice | None = None, yes: bool = False
) -> list[str]:
    """Remove the operator, and return what the team must still change by hand."""
    site = session.site
    async with _open_sites(session) as sites:
        _, fleet = sites[0]
        if not fleet.remotes:
            raise next(iter(fleet.failures.values()))
        leaver = find_leaver(session.loaded, name, await read_history(site, fleet))
        for site_session, servers in sites:
            await _require_other_operator(site_session.site, servers, leaver)
        earlier = departures.key_choice(open_contents(session.loaded), leaver)
        choice = require_key_choice(site, secret_key or earlier, f"colonnade operators remove {name}")
        agrees_to_apply = yes or await _confirm(sites, leaver, choice)
        # First, and without the site's lock: an open login of the leaver may hold the lock.
        had_access, failures = await _revoke(sites, leaver)
        await require_newest(site, session.vault, fleet)
        # A rotation begins on the site that serves, and takes the standby along.
        sessions = [site_session for site_session, _ in sites]
        if site.partner and await serving_partner(fleet):
            sessions.reverse()
    change(session.loaded, lambda old: departures.begin(old, leaver, had_access=had_access, secret_key=choice))
    try:
        # Also if a server is down: the apply that replaces the server must not bring the key back.
        for site_session in sessions:
            _edit_spec(site_session, leaver)
        _require_all_revoked(leaver, failures)
        await _replace_secrets(sessions, leaver, choice, agrees_to_apply)
        other_keys = await _look_again(_reloaded(session), leaver)
    except UserError as error:
        # An apply or a rotation alone would not finish the removal.
        hint = f"run the command again to finish: colonnade operators remove {name}"
        detail = "\n".join(filter(None, (error.hint and f"first: {error.hint}", error.detail)))
        raise UserError(error.where, error.problem, hint, detail=detail, exit_code=error.exit_code) from None
    change(session.loaded, lambda old: departures.finish(old, leaver))
    return list(manual_steps(_reloaded(session), leaver, other_keys))


@asynccontextmanager
async def _open_sites(session: Session) -> AsyncIterator[Sites]:
    """Connect to the site, and to its partner: a rotation sends the new secrets to both."""
    sessions = [session, partner_session(session)] if session.site.partner else [session]
    async with AsyncExitStack() as stack:
        yield [
            (
                site_session,
                await stack.enter_async_context(open_fleet(site_session.site.servers, site_session.site.access)),
            )
            for site_session in sessions
        ]


def find_leaver(loaded: Loaded, name: str, history: History) -> OperatorKeys:
    """Return the keys of the name, also if its line is gone from the spec. Raises UserError if there are none."""
    listed, former = loaded.site.operator_keys, former_operators(loaded)
    unfinished = [departure.keys for departure in former if not departure.finished]
    applied = [operators_in(applied_values(history[:end])).get(name) for end in range(len(history), 0, -1)]
    # A line that was only renamed has lost no key.
    dropped = [keys for keys in applied if keys and not any(map(keys.shares_a_key, listed))]
    for keys in (*unfinished, *listed, *dropped, *(departure.keys for departure in reversed(former))):
        if keys.name == name:
            return keys
    for app in loaded.site.apps:
        if any(developer.name == name for developer in app.developers):
            hint = f"delete the line {name} in [apps.{app.spec_name}.developers], and run colonnade apply"
            raise UserError(name, "this is the name of a developer, not of an operator", hint, exit_code=Exit.USAGE)
    hint = nearest(name, [keys.name for keys in listed]) or "write that operator's keys into [operators] first"
    raise UserError(name, "no operator has this name", hint, exit_code=Exit.USAGE)


async def _require_other_operator(site: Site, fleet: Fleet, leaver: OperatorKeys) -> None:
    """Raise UserError unless the operator who runs the command keeps both keys."""
    accesses = await read_server_access(site, fleet, list(fleet.remotes)) if leaver.ssh_key else {}
    for server, access in accesses.items():
        if not access["own_key"]:
            raise unknown_key_error(server)
        # sshd may take the leaver's key from a file that colonnade does not know.
        if error := lockout_error(site, server, access):
            raise error
    own_keys = {access["own_key"] for access in accesses.values()}
    if leaver.secrets_key == public_key() or leaver.fingerprint in own_keys:
        problem = "you use this operator's keys, and would be locked out; nothing was changed"
        raise UserError(leaver.name, problem, "ask another operator to run this command")


async def _confirm(sites: Sites, leaver: OperatorKeys, secret_key: KeyChoice) -> bool:
    """Ask once for all steps. Returns False if a plan could not be shown, which the answer then does not cover."""
    has_shown_plans = [await _show_pending_changes(site_session) for site_session, _ in sites]
    session, _ = sites[0]
    session.log(f"This removes the keys of {leaver.name}, ends their logins, and applies the spec without them.")
    rotation = Rotation(secret=Secret.ALL, began=datetime.now(UTC), secret_key=secret_key)
    session.log(effect(session.site, rotation, session.vault, session.ca_path, now=True))
    await session.operator.ask(f"Remove {leaver.name}?")
    return all(has_shown_plans)


async def _show_pending_changes(session: Session) -> bool:
    """Show what else the apply will change, and return whether that is known. No error delays the key's removal."""
    started = perf_counter()
    with suppress(UserError):
        async with read_site_state(session) as state:
            if (plan := state.plan()).changes:
                plan, _ = await review_data(session, state, plan, Intent())
                session.log("The apply also makes these changes, which are pending:")
                session.operator.show_plan(Preview(session.site, plan, perf_counter() - started, len(state.actual)))
            return not state.failures
    return False


async def _revoke(sites: Sites, leaver: OperatorKeys) -> tuple[bool, dict[str, UserError]]:
    """Remove the SSH key and its logins. Returns whether there were any, and the error of each server that failed."""
    results = [await _revoke_on_site(session, fleet, leaver) for session, fleet in sites]
    failures = {server: error for _, errors in results for server, error in errors.items()}
    return any(had_access for had_access, _ in results), failures


async def _revoke_on_site(session: Session, fleet: Fleet, leaver: OperatorKeys) -> tuple[bool, dict[str, UserError]]:
    """Revokes the SSH key and ends its logins. Returns whether the key was found anywhere, and the errors by server."""
    user, servers = session.site.access.user, list(fleet.remotes) if leaver.ssh_key else []
    answers, errors = await fleet.run_on(lambda remote: ask(remote, revoke_key, leaver.fingerprint, user), servers)
    for server, revoked in answers.items():
        if revoked["files"]:
            session.log(f"{server}: removed the SSH key of {leaver.name} from {', '.join(revoked['files'])}")
        if revoked["logins"]:
            session.log(f"{server}: ended {counted(revoked['logins'], 'login')} of {leaver.name}")
        if revoked["unknown_logins"]:
            session.log(f"{server}: ended {counted(revoked['unknown_logins'], 'login')} with an unknown key")
    return any(revoked["files"] or revoked["logins"] for revoked in answers.values()), {**fleet.failures, **errors}


def _require_all_revoked(leaver: OperatorKeys, failures: dict[str, UserError]) -> None:
    if failures:
        problem = f"{leaver.name} may still log in there, and read new secrets"
        hint = "bring these servers back, or remove them from the site"
        detail = "\n".join(map(str, failures.values()))
        raise UserError(", ".join(failures), problem, hint, detail=detail, exit_code=Exit.UNREACHABLE)


def _edit_spec(session: Session, leaver: OperatorKeys) -> None:
    """Delete the operator in the spec, and in the overlay of the environment."""
    if leaver not in session.site.operator_keys:
        return
    spec, environment = session.loaded.path, session.loaded.environment
    overlays = [spec.with_name(f"{spec.stem}.{environment}.toml")] if environment else []
    texts = {path: read_text(path) for path in (*overlays, spec) if path.exists()}
    drafts = {path: without_operator(text, leaver.name) for path, text in texts.items()}
    load(spec, environment, {path.name: draft for path, draft in drafts.items()})
    for path, draft in drafts.items():
        if draft != texts[path]:
            files.rewrite(path, draft.encode())
            session.log(f"{path.name}: deleted {leaver.name} from [operators]")


def _reloaded(session: Session) -> Session:
    """Returns a new session, with the spec and the secrets read again."""
    return load_session(session.loaded.path, session.loaded.environment, session.operator)


async def _replace_secrets(sessions: Sequence[Session], leaver: OperatorKeys, secret_key: KeyChoice, yes: bool) -> None:
    """Apply the spec to each site, and rotate the secrets through the first, which serves."""
    for session in sessions:
        await apply(_reloaded(session), yes=yes)
    session = sessions[0]
    # An unfinished rotation must end first, even if the leaver knows its secrets.
    if begun := open_contents(session.loaded).rotation:
        await rotate(_reloaded(session), begun.secret, begun.app, now=True, yes=True)
    if departures.knows_secrets(open_contents(session.loaded), leaver):
        await rotate(_reloaded(session), Secret.ALL, secret_key=secret_key, now=True, yes=True)


async def _look_again(session: Session, leaver: OperatorKeys) -> dict[str, str]:
    """Check the servers after the rotation. Returns the other SSH keys that can log in, with their comments."""
    site = session.site
    async with _open_sites(session) as sites:
        had_access, failures = await _revoke(sites, leaver)
        if had_access:
            change(session.loaded, lambda old: departures.begin(old, leaver, had_access=True))
            problem = f"the key of {leaver.name} was added again during the rotation, and may have read the new secrets"
            raise UserError(site.name, problem, "find out what has added it; colonnade doctor lists the other keys")
        _require_all_revoked(leaver, failures)
        accesses: list[ServerAccess] = []
        for site_session, fleet in sites:
            await _require_new_certificates(site_session, fleet)
            accesses += (await read_server_access(site_session.site, fleet, list(fleet.remotes))).values()
    listed = {operator.fingerprint for operator in site.operator_keys}
    return {key: text for access in accesses for key, text in access["home_keys"].items() if key not in listed}


async def _require_new_certificates(session: Session, fleet: Fleet) -> None:
    """Makes the load balancers order the certificates that the rotation has made due.

    Raises UserError if a former key is still used.
    """
    if not (names := ordered_names(session.site)):
        return
    balancers = fleet.reached(session.site.with_role(Role.LB))
    outputs = await fleet.require(ORDER_DUE, "the certificates could not be ordered", balancers)
    for server, output in outputs.items():
        for name, state in json.loads(output).items():
            if state.get("former_key"):
                problem = f"the certificate of {name} still has its former key: {state.get('error', 'no new order')}"
                raise UserError(server, problem, "see colonnade status")
    session.log(f"these certificates have new keys: {', '.join(names)}")


def manual_steps(session: Session, leaver: OperatorKeys, other_keys: dict[str, str]) -> Iterator[str]:
    """Yield what the operator has known or could have changed, and what colonnade cannot replace."""
    site, loaded = session.site, session.loaded
    yield f"Commit {loaded.path.name} and {loaded.secrets_path.name}. Older copies are refused from now on."
    if names := [name for name, _ in session.vault.values if is_renewable(name)]:
        yield f"Get new values, set each with `colonnade secrets set NAME`, and apply: {', '.join(names)}"
    for app in filter(has_generated_key, site.apps):
        if password_purpose(Secret.KEY, app.name) in dict(session.vault.kept):
            command = f"colonnade secrets rotate key {app.spec_name}"
            yield f"{leaver.name} can forge sessions of {app.spec_name}. Encrypt its data anew, with: {command}"
    if site.option(BackupOptions).bucket:
        yield f"Delete the bucket's former access key: {PASSPHRASE} stays, and opens the backups. Print a new sheet."
    if apps := [app.spec_name for app in site.apps if app.deploy_keys]:
        yield f"Replace the deploy keys that {leaver.name} has made or could read in CI: those of {', '.join(apps)}"
    for app in site.apps:
        for name in (line.name for line in app.developers if leaver.ssh_key == line.ssh_key):
            yield f"The same SSH key is that of a developer. Delete {name} from [apps.{app.spec_name}.developers]."
    for key, comment in other_keys.items():
        yield f"Check whose SSH key this is. It is not in [operators], and can log in: {key} {comment!r}"
    listed = {operator.secrets_key for operator in site.operator_keys} | {public_key()}
    for key, name in open_contents(loaded).operators.items():
        if key not in listed:
            yield f"Check whose key this is. It is not in [operators], and can open the secrets file: {key} {name}"
    if ordered_names(site) or site.option(CertificateOptions).files:
        yield "Ask your CA to revoke the former certificates: they stay valid until they expire."
    environments = [None, *(name for name in known_environments(loaded.path) if name != LAB)]
    done = [loaded.environment, *([site.partner.environment] if site.partner else [])]
    for environment in environments if not loaded.is_lab else ():
        if environment not in done:
            option = f"with -e {environment}" if environment else "without -e"
            yield f"Run this command {option} too: each environment has its own servers and secrets."
    yield f"Remove {leaver.name} from the repository, CI, the provider's console, DNS, and your apps' own accounts."
