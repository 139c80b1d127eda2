"""What a takeover tells the operator before its question, and at its end. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime

from colonnade.components.haproxy.api import HaproxyOptions
from colonnade.errors import UserError
from colonnade.model.custom_domains import apps_with_custom_domains
from colonnade.model.durations import describe_length
from colonnade.model.site import Site, is_ipv6
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.programs.standby.standby_watch import EVERY
from colonnade.operations.restore.moments import describe_moment
from colonnade.operations.standby.decide import Step

# Seconds that a takeover needs for the database, whatever its size: docs/measurements.md.
DATABASE_SECONDS = 15
# Seconds in which an old site that runs and reaches the bucket has read the record, and stopped.
FENCE_SECONDS = EVERY + 5

ONLY_IN_BUCKET = (
    "Going on loses the writes and releases that only the bucket has, so the apps need a deploy. "
    "If the bucket may come back, you can wait for it instead."
)

# What the operator reads during a step. The other steps ask, show their own progress, or take no time.
WAITS = {
    Step.FETCH_RELEASES: "the releases of {old} from the bucket",
    Step.TRY_RELEASES: "the releases of {old} from the bucket",
    Step.APPLY: "the spec to be applied",
    Step.FREEZE: "the database to stop following",
    Step.FORGET_OLD_STATE: "Valkey to be emptied",
    Step.STOP_SERVING: "{old} to stop, and to hand over its last commits",
    Step.CONVERT: "the database to be ready for this site's PostgreSQL",
    Step.STOP_PARTNER: "{old} to stop",
    Step.RECORD: "the takeover to be recorded",
    Step.INFORM_PARTNER: "{old} to learn of the takeover",
    Step.OVERRULE_PARTNER: "{old} to learn that its takeover is called off",
    Step.AWAIT_FENCE: "{old} to stop, in case it still runs",
    Step.CHOOSE_PRIMARY: "the database to replay its last commits",
    Step.PROMOTE: "the database to start",
    Step.OPEN_ARCHIVE: "this site's archive in the bucket",
    Step.SAVE_RELEASES: "the releases to be saved in the bucket",
    Step.RELEASE_PARTNER: "{old} to stop its last services",
}


@dataclass(frozen=True)
class Converted:
    """What a conversion to a newer PostgreSQL has taken."""

    version: str
    seconds: float
    room: int
    """Bytes."""
    replay: float
    """More seconds, for recent WAL. A planned takeover has written a restart point before its pause."""


@dataclass(frozen=True)
class Rehearsal:
    sending: float
    """Seconds from the bucket to the servers, for all releases."""
    starts: Mapping[str, float]
    """Seconds until each app answered."""
    converted: Converted | None = None


def after_rehearsal(site: str, rehearsal: Rehearsal) -> Iterator[str]:
    """Yields the result of a rehearsal: each app's start time, and the expected outage of a takeover."""
    outage = DATABASE_SECONDS + sum(rehearsal.starts.values())
    after_loss = rehearsal.sending + FENCE_SECONDS
    if converted := rehearsal.converted:
        outage += converted.seconds
        after_loss += converted.replay
        took = f"{converted.seconds:.0f} s, and {format_size(converted.room)} of disk beside the follower"
        yield f"The conversion to PostgreSQL {converted.version} took {took}. It lacks no extension and no setting."
    yield from (f"{app}: answers on the copy after {seconds:.1f} s" for app, seconds in rehearsal.starts.items())
    yield f"{site} can take over. Planned, visitors would get the maintenance page for about {outage:.0f} s."
    yield f"With --lost it would serve after about {after_loss + outage:.0f} s, plus DNS."
    yield f"These estimates include {DATABASE_SECONDS} s to promote the database, which a rehearsal does not measure."


def before_planned(new: Site, old: str) -> Iterator[str]:
    """Yields what the operator must know before a planned takeover."""
    yield f"{new.name} takes over from {old}. No write is lost, and the keys in Valkey are copied."
    yield "Processes and jobs finish their work first. Then visitors get the maintenance page until the apps run here."
    yield from _left_behind(new, old)


def before_conversion(version: str, old: str) -> str:
    return f"The database is converted to PostgreSQL {version}, while visitors wait. Afterwards {old} cannot follow."


def before_lost(new: Site, old: str, replayed: float, now: float, answering: Collection[str]) -> Iterator[str]:
    """Yields what the operator must know before a takeover without the other site: which writes are lost."""
    moment = _moment(replayed)
    yield f"{new.name} takes over without {old}."
    yield f"Writes after {moment} are lost, unless the bucket still gets them. That was {_ago(now - replayed)}."
    yield "All sessions and queued tasks in Valkey are lost."
    yield from _left_behind(new, old)
    if answering:
        yield f"{', '.join(answering)} of {old} can be reached, and will be stopped. Without --lost, nothing is lost."
    yield f"Turn the servers of {old} off if you can. They stop by themselves only once they reach the bucket."
    yield "Until then they take writes from visitors who still reach them, and run jobs."
    if once := [process.name for app in new.apps for process in app.processes if process.once]:
        yield f"They also run a second copy of {', '.join(once)}."


def without_release(old: str, app: str, live: str, saved: str) -> Iterator[str]:
    """Yields the warning for an app whose live release has not reached the bucket."""
    instead = f"Release {saved} starts instead, and may not fit the database." if saved else "The app does not start."
    yield f"warning: {old} ran release {live} of {app}, which the bucket does not have as the live release."
    yield f"{instead} After the takeover, from that release's commit: colonnade deploy --app {app}"


def after_last_replay(old: str, replayed: float) -> str:
    return f"the last commit of {old} that this site has is from {_moment(replayed)}"


def with_way_out(error: UserError, way_out: str) -> UserError:
    """Returns the error with a hint that ends with the way out."""
    parts = [*error.hint.replace("the same command", "the command").split("; "), *way_out.split("; ")]
    hint = "; ".join(dict.fromkeys(filter(None, parts)))
    return UserError(error.where, error.problem, hint, detail=error.detail, exit_code=error.exit_code)


def before_call_off(site: str, partner: str, silent: Collection[str]) -> Iterator[str]:
    yield f"{partner} has not finished its takeover. {site} serves again."
    if silent:
        yield f"{', '.join(silent)} of {partner} cannot be asked. Go on only if nobody has run take-over --lost there."


def without_bucket(old: str, problem: str) -> str:
    """Returns the warning for a takeover without the bucket."""
    return f"warning: {problem}. So {old} cannot learn of this takeover by itself, and this site makes no backups."


def _moment(seconds: float) -> str:
    return describe_moment(datetime.fromtimestamp(seconds, UTC))


def _ago(seconds: float) -> str:
    return f"{describe_length(max(0, seconds))} ago"


def _left_behind(site: Site, old: str) -> Iterator[str]:
    """Yields warnings about what stays on the old site: disks, and certificates of custom domains."""
    for app in (app for app in site.apps if app.disk):
        yield f"The disk of {app.spec_name} stays on {old}. The disk here is empty or outdated: fill it anew."
    if apps_with_custom_domains(site):
        yield f"The certificates of custom domains stay on {old}. Once DNS has moved, browsers refuse each such name"
        yield "until its new certificate has arrived. For 1,000 names that takes less than an hour: docs/standby.md"


def dns_steps(site: Site) -> Iterator[str]:
    """Yields the lines that say how visitors get to the site."""
    if site.option(HaproxyOptions).front:
        yield f"Point what is in front of the site at {', '.join(site.addresses)}."
        return
    yield "Replace the DNS records of these names:"
    for name in site.names:
        yield from (f"  {name} {'AAAA' if is_ipv6(address) else 'A'} {address}" for address in site.addresses)
