"""`colonnade recover`: brings back a database that does not heal by itself."""

from __future__ import annotations

import asyncio

from colonnade.apply.run_metrics import recorded_run
from colonnade.cli.common.confirmation import confirm
from colonnade.cli.common.database_servers import require_servers
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, LostOption, YesOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.recover.run import Recovery
from colonnade.remote.fleet import open_fleet


def recover(
    lost: LostOption = None,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Bring back a database that takes no writes. Says what it finds and what may be lost, and asks at each step."""
    session = open_session(file, environment)
    require_servers(session.site, lost or ())
    asyncio.run(_recover(session, frozenset(lost or ()), yes))


async def _recover(session: Session, lost: frozenset[str], yes: bool) -> None:
    site = session.site

    def ask() -> None:
        if not yes:
            confirm("Go on?")

    async with open_fleet(site.servers, site.access) as fleet, recorded_run(site, fleet, "recover"):
        for error in fleet.failures.values():
            log(f"{error.where}: {error.problem}")
        primary, steps = await Recovery(session.layout(), fleet, lost, log, ask).run()
    print(f"{site.name} takes writes on {primary}" + ("" if steps else "; there was nothing to recover"))
    if lost:
        names = " and ".join(sorted(lost))
        print(
            with_given_options(f"next: install {names} anew, or name other servers in the spec; then colonnade apply")
        )
