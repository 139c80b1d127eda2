"""Runs the checks of a takeover, which `doctor` has too: components/standby/diagnostics.py."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from time import time

from colonnade.components.standby.api import FOLLOWER_CHECK, FOR_A_LOSS, takeover_checks
from colonnade.errors import UserError
from colonnade.model.finding import Finding, merge_servers
from colonnade.observe.doctor.diagnose import run_commands
from colonnade.observe.doctor.findings import findings_of, unreachable
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.connection import Remote


async def read_obstacles(servers: SiteServers, *, with_follower: bool = True) -> list[Finding]:
    """Returns the errors that the checks find. A check without an answer counts as an error.

    What matters only after a loss of the partner is returned as a warning.

    A caller that has just asked the followers themselves leaves out their check, whose numbers are some seconds old.
    """

    async def check(remote: Remote) -> list[Finding]:
        listed = takeover_checks(servers.layout, remote.server)
        checks = [check for check in listed if with_follower or check.name != FOLLOWER_CHECK]
        outputs = await run_commands(remote, [check.command for check in checks])
        return [
            replace(finding, severity="warning" if check.name in FOR_A_LOSS else "error")
            for check in checks
            for finding in findings_of(remote.server.name, check, outputs[check.command], {}, time())
            if finding.severity == "error" or outputs[check.command].code
        ]

    answers, errors = await servers.databases.run_on(check)
    silent = (unreachable(name, error) for name, error in errors.items())
    return merge_servers([*(finding for findings in answers.values() for finding in findings), *silent])


def has_errors(obstacles: Sequence[Finding]) -> bool:
    return any(obstacle.severity == "error" for obstacle in obstacles)


def describe_obstacles(obstacles: Sequence[Finding], prefix: str = "") -> Iterator[str]:
    for obstacle in obstacles:
        yield f"{prefix}{obstacle.server}: {obstacle.problem}"
        yield f"  try: {obstacle.hint}"


def accept_obstacles(servers: SiteServers, obstacles: Sequence[Finding], *, ignore: bool) -> None:
    """Raises UserError if an obstacle is an error. Otherwise, and with `ignore`, logs all as warnings."""
    if has_errors(obstacles) and not ignore:
        hint = "repair what is listed here; to go on as it is, add --ignore-checks"
        detail = "\n".join(describe_obstacles(obstacles))
        raise UserError(servers.site.name, "is not ready to take over; nothing was changed", hint, detail=detail)
    for line in describe_obstacles(obstacles, "warning: "):
        servers.session.log(line)
