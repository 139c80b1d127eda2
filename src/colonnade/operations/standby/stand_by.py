"""Makes a site follow its partner: a new standby, a site that has served, or a standby after a restore."""

from __future__ import annotations

from functools import partial

from colonnade.apply.generations import stop_app
from colonnade.apply.steps import apply_changes
from colonnade.components.app.api import root
from colonnade.components.pgbackrest.api import FOLLOW
from colonnade.errors import UserError
from colonnade.model.plan import RETIRE
from colonnade.model.progress import Progress
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role
from colonnade.onhost.lib.metrics import path_of
from colonnade.onhost.lib.standby_paths import DISPENSABLE, EXPORTS, FOLLOWS
from colonnade.operations.database_servers import RESTORE_UNIT
from colonnade.operations.maintenance import switch_maintenance
from colonnade.operations.restore.former_data import room_warnings
from colonnade.operations.restore.replace_database import DatabaseReplacement
from colonnade.operations.serving_site import require_partner
from colonnade.operations.session import Session
from colonnade.operations.standby.decide import stage_of_standby
from colonnade.operations.standby.following import LOGS, Pace, await_followers, lacks_recent_commit
from colonnade.operations.standby.pair import open_pair
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.standby.upgrade import require_can_follow
from colonnade.remote.fleet import open_fleet

VERB = "stand-by"


async def stand_by(session: Session, *, yes: bool = False) -> float:
    """Replaces the site's database by the partner's backup. Returns the Unix time of the last replayed commit."""
    partner = require_partner(session)
    async with open_pair(session, VERB) as pair:
        servers, (situation, _) = pair.own, await pair.settle()
        stage = stage_of_standby(situation)
        await require_can_follow(servers, pair.partner)
        keepers = await _with_own_commits(servers)
        await _confirm(servers, keepers, yes)
        if situation.takeover:
            await servers.remember(situation.takeover)
        await servers.mark_stage(stage)
        with servers.waiting("the database and the apps to stop"):
            await servers.run_role("mark", "stop")
            await _forget_apps(servers)
        await _restore(servers, keepers)
        hint = f"{LOGS}; if {partner.name} is lost, go on with take-over --lost"
        pace = Pace(f"the database to catch up with {partner.name}", every=2)
        # The partner of a site that the record names commits nothing any more.
        lacks = (lambda follower: "") if stage else partial(lacks_recent_commit, partner.name)
        followers = await await_followers(servers, partner.name, lacks, hint, pace)
    if stage:
        session.log(f"{session.site.name} has begun to take over. To finish that: colonnade take-over --lost")
    return min(follower["replayed"] for follower in followers.values())


async def awaits_database(session: Session) -> bool:
    """Returns whether a standby has a database server that does not follow, and no data of its own to lose."""
    async with open_fleet(session.site.servers, session.site.access) as fleet:
        servers = SiteServers(session, fleet)
        answers = await servers.databases.require(f"[ -e {FOLLOWS} ] || echo no", "cannot be asked")
        return not fleet.failures and any(answers.values()) and not await _with_own_commits(servers)


async def _with_own_commits(servers: SiteServers) -> list[str]:
    """Returns the database servers that may have commits which the partner lacks."""
    question = f"[ ! -e {servers.layout.postgres.data}/PG_VERSION ] || [ -e {DISPENSABLE} ] || echo yes"
    return [name for name, answer in (await servers.databases.require(question, "cannot be asked")).items() if answer]


async def _confirm(servers: SiteServers, keepers: list[str], yes: bool) -> None:
    """Says that the database will be replaced, and asks for confirmation."""
    session = servers.session
    session.log(f"The database of {session.site.name} is replaced by the backups of {require_partner(session).name}.")
    if keepers:
        session.log(f"It may have commits that were never archived, so it is first exported on {', '.join(keepers)}.")
    else:
        for warning in await room_warnings(servers.layout.postgres, servers.databases):
            session.log(warning)
    if not yes:
        await session.operator.ask("Go on?")


async def _forget_apps(servers: SiteServers) -> None:
    """Leaves the apps as before their first deploy. A takeover brings the partner's releases."""
    site, fleet = servers.site, servers.fleet
    stops = [stop_app(name, RETIRE, app.name, "none") for name in servers.with_role(Role.APP) for app in site.apps]
    await apply_changes(site, fleet, stops, Progress())
    for app in site.apps:
        metrics = " ".join(path_of(f"{kind}-{app.name}") for kind in ("release", "paused"))
        script = shell_script("operations/standby", "forget-releases", FOLDER=root(app), METRICS=metrics)
        await fleet.require(script, f"the releases of {app.name} cannot be removed")
    await switch_maintenance(site, fleet, "off", [app.name for app in site.apps])


async def _restore(servers: SiteServers, keepers: list[str]) -> None:
    """Replaces the databases by the partner's backup. `keepers` export their former data first."""
    databases, log = servers.databases, servers.session.log
    await databases.require(f"systemctl stop '{RESTORE_UNIT}.*'", "an earlier restore does not stop")
    replacement = DatabaseReplacement(servers.layout, databases, "", log, f"colonnade {VERB}")
    await replacement.replace(dict.fromkeys(databases.remotes, f"{FOLLOW} restore"))
    listed = await databases.require(f"ls -d {EXPORTS}/*Z 2>/dev/null || true", "cannot be asked")
    for name, folders in listed.items():
        if name in keepers and not folders:
            raise UserError(name, f"{EXPORTS} has no export of its former database")
        for folder in folders.decode().split():
            log(f"{name} keeps a dump of each former database in {folder}, until you delete that folder")
