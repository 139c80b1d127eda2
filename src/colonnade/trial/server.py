"""The trial's server: whether it may be used, and its daemons."""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import chain

from colonnade.apply.facts import known_facts
from colonnade.apply.plan import make_plan
from colonnade.apply.preconditions import require_free_ports, require_supported_debian
from colonnade.apply.preflight.app_packages import require_app_packages
from colonnade.apply.read import read
from colonnade.apply.steps import apply_changes
from colonnade.errors import Exit, UserError
from colonnade.model.actual import Actual
from colonnade.model.plan import GENERATION
from colonnade.model.site import SSH_PORT, Access, Server
from colonnade.onhost.steps.content import read_texts
from colonnade.onhost.steps.trial_server import Host, read_host, write_mark
from colonnade.operations.deploy.files.fetch_programs import fetch_programs
from colonnade.operations.operator import Operator
from colonnade.operations.session import Session
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote, connect
from colonnade.remote.fleet import Fleet
from colonnade.remote.login import LoginRefused
from colonnade.remote.login_ends import read_login_ends
from colonnade.remote.ssh_config import configured_user, read_settings
from colonnade.spec import Loaded, load
from colonnade.trial.site import NAME, ROLES, trial_design, trial_session, without_programs


@dataclass(frozen=True)
class Target:
    """The server of a trial, and how to log in."""

    server: Server
    access: Access

    def session(self, spec: Loaded, operator: Operator) -> Session:
        return trial_session(spec, self.server, self.access, operator)


async def find_host(host: str, spec: Loaded, operator: Operator, *, may_begin: bool, yes: bool = False) -> Target:
    """Returns the target for `--on [USER@]HOST`. Raises UserError unless the server is empty or this folder's own."""
    user, _, name = host.rpartition("@")
    if not name or name.startswith("-"):
        raise UserError("--on", f"expected HOST or USER@HOST, got {host!r}", exit_code=Exit.USAGE)
    # With the keys of [ssh], in place of which the lab has its own.
    access = replace(load(spec.path).site.access, via=())
    server = Server(name, name, ROLES, ssh=name)
    access = await find_access(server, access, user)
    async with connect(server, access) as remote:
        found = await ask(remote, read_host)
        if not found["addresses"]:
            raise UserError(name, "has no address but loopback; nothing was changed", "give it a network")
        target = Target(Server(NAME, found["addresses"][0], ROLES, ssh=name), access)
        session = target.session(spec, operator)
        mark = session.vault.derive("try/mark").hex()
        require_unused(name, found, mark)
        if not found["mark"]:
            if not may_begin:
                raise UserError(name, "no trial runs there", "start colonnade try in another terminal")
            await _require_fit(session, replace(remote, server=target.server))
            if not yes:
                operator.log(f"try sets up {name} as a site's server: daemons, a firewall, no SSH logins by password.")
                await operator.ask("Nothing undoes that but a new installation. Use this server?")
            await ask(remote, write_mark, mark)
    return target


async def find_access(server: Server, access: Access, user: str) -> Access:
    """Returns how to log in to a server outside the spec. Where `[ssh] user` is refused, ssh's own user counts."""
    if dict(read_settings(server.ssh_host) or ()).get("port") not in (None, str(SSH_PORT)):
        access = replace(access, port=None)
    try:
        return await _with_sshd_port(server, replace(access, user=user or access.user))
    except LoginRefused:
        alias_user = configured_user(server.ssh_host)
        if user or alias_user in ("", access.user):
            raise
    return await _with_sshd_port(server, replace(access, user=alias_user))


async def _with_sshd_port(server: Server, access: Access) -> Access:
    """Returns the access with the port that has to stay open. Raises LoginRefused unless the user can run commands."""
    async with connect(server, access) as remote:
        await ask(remote, read_texts, paths=[])
        port = (await read_login_ends(remote)).port
    return replace(access, sshd_ports=() if port in (0, SSH_PORT) else (port,))


def require_unused(name: str, host: Host, mark: str) -> None:
    """Raises UserError for a server that has a site, or the trial of another folder."""
    if host["mark"] == mark or not (host["mark"] or host["has_site"]):
        return
    what = "the trial of another folder" if host["mark"] else "a site"
    raise UserError(name, f"this server has {what}; nothing was changed", "name an empty Debian 13 server")


async def _require_fit(session: Session, remote: Remote) -> None:
    """Raises unless the server runs a supported Debian and the trial's ports are free."""
    actual = {NAME: await measure(session, Fleet({NAME: remote}))}
    design = trial_design(without_programs(session).known_design())
    require_supported_debian(design, actual)
    require_free_ports(design, actual)


async def measure(session: Session, fleet: Fleet) -> Actual:
    """Returns what the server has now. Later designs and builds are for its size, Python and processor."""
    actual, failures = await read(fleet)
    for failure in failures.values():
        raise failure
    known_facts(session.loaded.state, actual)
    return actual[NAME]


async def set_up(session: Session, fleet: Fleet, actual: Actual) -> None:
    """Brings the daemons to the design. No visitor is there, so nothing is drained and no data is reviewed."""
    design = trial_design(without_programs(session).known_design())
    plan = make_plan(design, {NAME: actual})
    if not plan.changes:
        return
    await require_app_packages(design, fleet, {NAME: actual}, session.log)
    fetch_programs(plan, {NAME: actual})
    with session.operator.apply_progress(plan) as progress:
        # The rounds start the apps.
        for phase in (phase for phase in plan.phases if GENERATION not in phase):
            await apply_changes(session.site, fleet, chain(*plan.of(phase).values()), progress)
