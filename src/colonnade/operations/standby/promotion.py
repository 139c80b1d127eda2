"""Turns the followers of a standby into a database with a primary."""

from __future__ import annotations

from functools import partial

from colonnade.components.patroni.api import RESET
from colonnade.components.pgbackrest.api import FOLLOW, PARTNER_CONFIG, SPOOL, STANZA
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.progress import WaitLine
from colonnade.onhost.lib.standby_paths import FOLLOWER, FROZEN, STANDS_BY
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.follower import Follower
from colonnade.onhost.steps.takeover_marks import Choice, read_choice, write_choice
from colonnade.operations.backup.server_programs import find_target
from colonnade.operations.restore.replace_database import STOP, DatabaseReplacement
from colonnade.operations.sequences.stopped_database import advance_counters
from colonnade.operations.sequences.targets import Former
from colonnade.operations.standby import upgrade
from colonnade.operations.standby.choices import lacks_segment, most_advanced
from colonnade.operations.standby.following import LOGS, PATIENCE, Pace, await_followers, watch_followers
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.operations.uploads.mounts import unmounted_uploads
from colonnade.remote.agent import ask
from colonnade.remote.throttled import repeat_throttled

AGAIN = "run the same command again"
RESTORE = "to restore the newest backup: colonnade stand-by"
# Seconds without progress after which a takeover does without more WAL, and seconds for the list of the archive.
BONUS_PATIENCE, BONUS_LISTING = 30.0, 60.0
_PGBACKREST = f"{AS_POSTGRES} pgbackrest --stanza={STANZA} --lock-path={SPOOL}/identity --no-online"
# An upgrade to the same identifier changes nothing. Before the site's first term there is nothing to upgrade.
OPEN_ARCHIVE = f"{_PGBACKREST} stanza-upgrade >&2 || {_PGBACKREST} stanza-create >&2"


async def replay_archive(
    servers: SiteServers, partner: str, patience: float = PATIENCE, listing: float | None = None
) -> None:
    """Returns once the followers have begun the last segment in the partner's archive. Freezing lets them finish it."""
    with servers.waiting(f"the list of what {partner} has archived"):
        await thaw(servers)
        try:
            target = await wait_at_most(find_target(servers.first_database, None, PARTNER_CONFIG), listing)
        except TimeoutError:
            raise UserError("backups.bucket", "the bucket does not list the archive") from None
    for warning in target.warnings:
        servers.session.log(warning)
    pace = Pace(f"the database to get the last commits of {partner}", patience)
    await await_followers(servers, partner, partial(lacks_segment, target.last_segment), RESTORE, pace)


async def try_replay(servers: SiteServers, partner: str) -> None:
    """Replays as much of the archive as the followers can get: it may have a gap or a damaged segment, or be silent."""
    try:
        await replay_archive(servers, partner, BONUS_PATIENCE, BONUS_LISTING)
    except UserError as error:
        servers.session.log(f"warning: the end of the archive is out of reach: {error.where}: {error.problem}")
        with servers.waiting("the database to stop following"):
            await freeze(servers, restart=True)


async def freeze(servers: SiteServers, *, restart: bool = False) -> None:
    """Ends the archive for the followers. Without `restart`, they first wait for their last request to the bucket."""
    command = f"touch {FROZEN} && systemctl {'restart' if restart else 'start'} {FOLLOWER}"
    await servers.databases.require(command, "its follower does not start")


async def thaw(servers: SiteServers) -> None:
    """Lets frozen followers fetch WAL again."""
    await servers.databases.require(f"rm -f {FROZEN}", "cannot follow again")


async def choose_primary(servers: SiteServers) -> float:
    """Chooses the server that has replayed most, once none replays any more. Returns the time of its last commit."""
    await freeze(servers)
    followers, problems = await watch_followers(servers, _still_replays, Pace(patience=BONUS_PATIENCE))
    if problems:
        # A follower may hang in its last request to the bucket, or have paused for a higher limit.
        await freeze(servers, restart=True)
        followers, problems = await watch_followers(servers, _still_replays, Pace())
    for name, problem in problems.items():
        if not followers.keys() - problems.keys():
            raise UserError(name, problem, f"{LOGS}; {RESTORE}")
        servers.session.log(f"warning: {name}: {problem}")
    # In a planned takeover all have the last commit.
    converted = await upgrade.converted_server(servers)
    name = converted if converted and converted in followers else most_advanced(followers)
    choice: Choice = {"timeline": followers[name]["timeline"], "replayed": followers[name]["replayed"]}
    await ask(servers.databases.remotes[name], write_choice, choice)
    return followers[name]["replayed"]


def _still_replays(name: str, follower: Follower) -> str:
    """Returns a reason to wait if the follower is not idle yet, or else ""."""
    return "" if follower["is_idle"] else "its follower does not finish its last WAL"


async def _read_choices(servers: SiteServers) -> list[tuple[str, Choice]]:
    """Returns the chosen server with its mark, or nothing."""
    choices = await servers.databases.run_or_raise(lambda remote: ask(remote, read_choice))
    return [(name, choice) for name, choice in choices.items() if choice]


async def replayed_until(servers: SiteServers) -> float:
    """Returns the Unix time of the partner's last commit that the primary has, or 0 if its mark does not say."""
    return next((choice["replayed"] for _, choice in await _read_choices(servers)), 0)


async def forget_choice(servers: SiteServers) -> None:
    await servers.databases.run_or_raise(lambda remote: ask(remote, write_choice, None))


async def start_database(servers: SiteServers, *, has_lost_commits: bool) -> None:
    """Promotes the chosen server, and starts Patroni on all. No app has run yet, so this may be repeated."""
    if not (choices := await _read_choices(servers)):
        raise UserError(servers.site.name, "no database server was chosen as the primary", AGAIN)
    (primary, choice), databases = choices[0], servers.databases

    def log(line: str) -> None:
        """Leaves out the waits of each server, because the caller shows one line for all."""
        if not isinstance(line, WaitLine):
            servers.session.log(line)

    # After a loss, the conversion waits for the last WAL that the bucket may get.
    if primary in await upgrade.with_older_data(servers) and primary != await upgrade.converted_server(servers):
        await upgrade.convert_for_takeover(servers, primary)
    replacement = DatabaseReplacement(servers.layout, databases, primary, log, f"{AGAIN}; {RESTORE}")
    await databases.require(STOP, "the database does not stop", replacement.replicas)
    await databases.require(STOP, "the database does not stop", (primary,))
    # A server that no longer stands by has been through this step.
    marked = await databases.require(f"cat {STANDS_BY} 2>/dev/null && echo yes || true", "cannot be asked")
    verbs = {name: f"promote {choice['timeline']}" if name == primary else "replica" for name in marked if marked[name]}
    await replacement.replace({name: f"{FOLLOW} {verb}" for name, verb in verbs.items()}, "has stopped following")
    if has_lost_commits and primary in verbs:
        await advance_counters(servers.layout, databases.remotes[primary], {}, Former.PARTIAL, log)
    await servers.run_role("unmark")
    async with unmounted_uploads(servers.site, servers.fleet):
        await replacement.start_anew(f"{RESET} config")


async def open_archive(servers: SiteServers) -> None:
    """Lets this site's own folder take the database's WAL. A restore of the partner may have changed its identifier."""
    problem = "the bucket does not take this database's backups"
    await repeat_throttled(lambda: servers.first_database.require(OPEN_ARCHIVE, problem, hint=AGAIN))
