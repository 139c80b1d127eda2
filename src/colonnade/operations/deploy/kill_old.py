"""`restart --kill-old`: kills the workers and processes that have been replaced, and still finish their work."""

from __future__ import annotations

from collections.abc import Sequence

from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.onhost.steps.old_copies import kill_units
from colonnade.operations.deploy.access.connect import Deployer, open_apps
from colonnade.operations.deploy.servers.old_copies import describe_copies, find_old_copies
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.operator import Operator
from colonnade.remote.waiting import waiting_for
from colonnade.spec.checks.problems import nearest

# Seconds. The supervisor of a process with `once` may wait for the database, to release its lease.
KILL_TIME = 150


async def kill_old(deployer: Deployer, apps: Sequence[App], process: str | None, *, reachable: bool, yes: bool) -> int:
    """Kills the old copies of these apps, or of one process, and returns their number."""
    async with open_apps(deployer, "restart", apps, reachable) as all_releases:
        all_servers = [releases.servers for releases in all_releases]
        count = await kill_old_copies(all_servers, process, deployer.operator, yes=yes)
    # A process that the spec no longer has can have old copies too.
    names = [declared.name for app in apps for declared in app.processes]
    if process and not count and process not in names:
        hint = nearest(process, names) or "colonnade restart --kill-old"
        raise UserError(process, "there is no such process", hint, exit_code=Exit.USAGE)
    return count


async def kill_old_copies(
    all_servers: Sequence[AppServers], process: str | None, operator: Operator, *, yes: bool
) -> int:
    """Lists the old copies, asks, and kills them. Returns their number, or raises UserError if any is left."""
    found = [(servers, await find_old_copies(servers, process)) for servers in all_servers]
    if not (lines := [line for _, copies in found for line in describe_copies(copies)]):
        return 0
    for line in lines:
        operator.log(line)
    if not yes:
        await operator.ask("Kill these old copies? The tasks and requests that they have begun are lost.")
    for servers, copies in found:
        for server in (server for server in servers.apps if copies[server.name]):
            with waiting_for(server_lines(operator.log), server.name, "the old copies to end"):
                await servers.waiting(KILL_TIME).on(server, kill_units, [copy.unit for copy in copies[server.name]])
        if left := describe_copies(await find_old_copies(servers, process)):
            hint = "run the command again. If they stay, they may wait for a disk: colonnade doctor"
            raise UserError(servers.app.spec_name, f"SIGKILL has not ended every old copy: {left[0]}", hint)
    return len(lines)
