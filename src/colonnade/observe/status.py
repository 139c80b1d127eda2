"""Turns the readings of all servers into the site's verdict. Pure: the same readings give the same words."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from colonnade.components import discover
from colonnade.components.shared.postgres.replication import as_primary_sees
from colonnade.model.component import Tier
from colonnade.model.outline import Cluster, Outline, make_outline
from colonnade.model.partner import STANDBY
from colonnade.model.probe import PlannedOutage, Reading, Readings, Status, stands_by_for
from colonnade.model.site import Site
from colonnade.model.unfinished_change import UnfinishedChange
from colonnade.observe.late_probes import (
    TiersOf,
    is_any_late,
    may_have_primary,
    tiers_with_unknown,
    with_answered_page,
    with_living_servers,
)
from colonnade.observe.placement import placed_tiers, without_holder
from colonnade.observe.releases import mixed_releases
from colonnade.observe.shared_bucket import with_later_backups

SERVING, DEGRADED, DOWN, UNKNOWN = "serving", "degraded", "down", "unknown"
STANDING_BY = "standing by"
HEALTHY = (SERVING, STANDING_BY)
ORDER = (Status.OK, Status.DEGRADED, Status.DOWN, Status.UNKNOWN)
NO_OUTAGE = PlannedOutage()


@dataclass(frozen=True)
class SiteStatus:
    verdict: str
    reasons: tuple[str, ...]
    """Why it is not simply serving, worst first."""
    tiers: tuple[Tier, ...]
    servers: Readings
    outside: tuple[Reading, ...]
    planned: PlannedOutage = NO_OUTAGE

    @property
    def stands_by_for(self) -> str | None:
        """Returns the partner's name while the site stands by."""
        return stands_by_for(all_readings(self.servers))

    @property
    def is_unseen(self) -> bool:
        """Returns whether no server has answered."""
        return _is_unseen(self.servers)


def judge(
    site: Site, readings: Readings, outside: tuple[Reading, ...], planned: PlannedOutage = NO_OUTAGE
) -> SiteStatus:
    """Returns the site's verdict, with the reasons, tiers and readings on which it rests."""
    outline = make_outline(site, discover().values())
    readings = with_later_backups(as_primary_sees(readings))
    return verdict(outline, lambda seen: _tiers(site, seen, planned), readings, outside, planned)


def verdict(
    outline: Outline,
    tiers_of: TiersOf,
    readings: Readings,
    outside: tuple[Reading, ...],
    planned: PlannedOutage = NO_OUTAGE,
) -> SiteStatus:
    """Does what `judge` does with only the outline of a site, which is all that a monitor knows."""
    readings = with_answered_page(with_living_servers(readings), outside)
    tiers = tiers_with_unknown(tiers_of, readings)
    if _is_unseen(readings):
        return SiteStatus(UNKNOWN, ("no server answered",), tiers, readings, outside, planned)
    if stands_by_for(all_readings(readings)):
        return _standby_verdict(outline, tiers, readings, planned)
    answers = tuple(reading for reading in outside if _is_evidence(reading, planned))
    clusters = cluster_primaries(outline, readings)
    fatal = tuple(_fatal(tiers, clusters, readings, answers))
    doubts = tuple(_doubts(tiers, clusters, readings, essential=True))
    degrading = (*_planned(planned), *_degrading(outline, tiers, clusters, readings, answers))
    by_word = {DOWN: fatal, UNKNOWN: doubts, DEGRADED: degrading}
    word = next((word for word, reasons in by_word.items() if reasons), SERVING)
    return SiteStatus(word, fatal + doubts + degrading, tiers, readings, outside, planned)


def with_unfinished(status: SiteStatus, changes: Sequence[UnfinishedChange]) -> SiteStatus:
    """Adds the changes that were interrupted. Their commands replace the advice for servers on two releases."""
    if not changes or status.stands_by_for:
        return status
    explained = {change.app for change in changes if change.verb in ("deploy", "rollback")}
    reworded = dict(zip(mixed_releases(status.servers), mixed_releases(status.servers, explained), strict=True))
    reasons = (*(reworded.get(reason, reason) for reason in status.reasons), *map(str, changes))
    return replace(status, verdict=DEGRADED if status.verdict == SERVING else status.verdict, reasons=reasons)


def _standby_verdict(
    outline: Outline, tiers: tuple[Tier, ...], readings: Readings, planned: PlannedOutage
) -> SiteStatus:
    """Judges a site that stands by, without what rests there. It is down if it could not take over."""
    readings = {name: tuple(r for r in readings[name] if r.component not in outline.resting) for name in readings}
    running = {size.tier for size in outline.tiers if size.component not in outline.resting}
    tiers = tuple(tier for tier in tiers if tier.name in running)
    reasons = (*_planned(planned), *_degrading(outline, tiers, cluster_primaries(outline, readings), readings, ()))
    word = DEGRADED if reasons else STANDING_BY
    if commit_age(readings) is None:
        word = UNKNOWN if is_any_late((r for r in all_readings(readings) if r.name == "follower"), STANDBY) else DOWN
    return SiteStatus(word, reasons, tiers, readings, (), planned)


def commit_age(readings: Readings) -> int | None:
    """Returns the seconds since the newest commit that a standby has replayed, or None without a follower."""
    return min((r.facts.commit_age for r in all_readings(readings) if r.facts.commit_age is not None), default=None)


def _is_evidence(reading: Reading, planned: PlannedOutage) -> bool:
    """Returns False for a request that this computer could not send, or that got the maintenance page."""
    answered_by_balancer = bool(planned.maintenance) and reading.facts.status == 503
    return reading.status is not Status.UNKNOWN and not answered_by_balancer


def _planned(planned: PlannedOutage) -> Iterable[str]:
    """Yields a line for maintenance, and for each drained server."""
    if planned.maintenance:
        yield f"maintenance is on for {', '.join(planned.maintenance)}: visitors get a page that says so"
    for server in sorted({server for _, server in planned.drained}):
        yield f"{server} is drained: colonnade undrain {server}"


def is_healthy(readings: Iterable[Reading], component: str) -> bool:
    """Returns whether the component has readings, and each of them is ok or degraded."""
    component_readings = [r for r in readings if r.component == component]
    return bool(component_readings) and all(r.status in (Status.OK, Status.DEGRADED) for r in component_readings)


def _tiers(site: Site, readings: Readings, planned: PlannedOutage) -> tuple[Tier, ...]:
    tiers = []
    for component in discover().values():
        if component.survives is not None:
            alive = frozenset(
                name for name, server_readings in readings.items() if is_healthy(server_readings, component.name)
            )
            in_rotation = alive - planned.drained_servers(component.name)
            tier = component.survives(site, alive if component.serves_while_drained else in_rotation)
            if tier and any(r.facts.serves for name in alive for r in readings[name] if r.component == component.name):
                # As after `recover`.
                tier = replace(tier, serving=True)
            tiers.append(tier and replace(tier, can_lose=min(tier.can_lose, max(0, len(in_rotation) - 1))))
    return (*(tier for tier in tiers if tier is not None and tier.total), *placed_tiers(site, readings))


def primaries(readings: Readings, component: str, app: str = "") -> tuple[str, ...]:
    """Returns the servers that claim to be the component's primary, or the primary of an app's cache."""

    def leads(reading: Reading) -> bool:
        facts = reading.facts
        matches = reading.component == component and (not app or facts.app == app)
        return matches and reading.status is Status.OK and facts.role == "primary"

    return tuple(
        name for name, server_readings in readings.items() if any(leads(reading) for reading in server_readings)
    )


def apps_of(readings: Readings, component: str) -> dict[str, str]:
    """Returns the apps that have their own cluster, each with a suffix such as ` of web`. A single app gets none."""
    facts = (
        reading.facts
        for server_readings in readings.values()
        for reading in server_readings
        if reading.component == component
    )
    apps = sorted({fact.app for fact in facts if fact.app})
    return {app: f" of {app}" for app in apps} if len(apps) > 1 else dict.fromkeys(apps or [""], "")


@dataclass(frozen=True, slots=True)
class ClusterPrimaries:
    """The primaries of a cluster, or of one app's part of it. A healthy cluster has exactly one."""

    cluster: Cluster
    app: str
    of: str
    """What to add to the cluster's name; empty where there is only one app."""
    servers: tuple[str, ...]


def cluster_primaries(outline: Outline, readings: Readings) -> tuple[ClusterPrimaries, ...]:
    return tuple(
        ClusterPrimaries(cluster, app, of, primaries(readings, cluster.component, app))
        for cluster in outline.clusters
        for app, of in apps_of(readings, cluster.component).items()
    )


def address_holders(readings: Readings, address: str) -> tuple[str, ...]:
    """Returns the load balancers that hold a virtual address."""
    return tuple(
        name
        for name, server_readings in readings.items()
        if any(address in (r.facts.addresses or ()) for r in server_readings)
    )


def _fatal(
    tiers: Iterable[Tier], clusters: Iterable[ClusterPrimaries], readings: Readings, outside: tuple[Reading, ...]
) -> Iterable[str]:
    """Yields the reasons why the site is down."""
    for tier in tiers:
        if tier.essential and not tier.serving and not tier.is_unknown:
            yield f"{tier.name}: {tier.alive} of {tier.total} healthy, too few to serve"
    yield from _without_primary(clusters, readings, required=True)
    if outside and all(r.status is Status.DOWN for r in outside):
        yield f"no virtual address serves: {outside[0].text}"


def _degrading(
    outline: Outline,
    tiers: Iterable[Tier],
    clusters: Iterable[ClusterPrimaries],
    readings: Readings,
    outside: tuple[Reading, ...],
) -> Iterable[str]:
    """Yields the reasons why the site is degraded."""
    for tier in tiers:
        if not tier.serving and not tier.essential and not tier.is_unknown:
            yield f"{tier.name}: {tier.alive} of {tier.total} healthy, too few to serve"
        elif tier.serving and tier.alive < tier.total:
            yield f"{tier.name}: {tier.alive} of {tier.total} healthy, can lose {tier.can_lose} more{tier.condition}"
    yield from _doubts(tiers, clusters, readings, essential=False)
    for address in outline.addresses:
        holders = address_holders(readings, address)
        if len(holders) != 1:
            yield f"{address} is held by {' and '.join(holders) or 'no reachable server'}"
    for part in clusters:
        if len(part.servers) > 1:
            yield f"{part.cluster.component}{part.of}: more than one primary: {', '.join(part.servers)}"
    yield from _without_primary(clusters, readings, required=False)
    yield from mixed_releases(readings)
    yield from without_holder(readings)
    yield from (f"{r.name} from outside: {r.text}" for r in outside if r.status is not Status.OK)
    yield from _servers(readings)


def _without_primary(clusters: Iterable[ClusterPrimaries], readings: Readings, *, required: bool) -> Iterable[str]:
    """Yields a line for each cluster that surely has no primary, among the required or the optional clusters."""
    for part in clusters:
        has_none = not part.servers and not may_have_primary(readings, part.cluster.component, part.app)
        if part.cluster.required is required and has_none and _has(readings, part.cluster.component):
            yield f"{part.cluster.title}{part.of}: no primary"


def _doubts(
    tiers: Iterable[Tier], clusters: Iterable[ClusterPrimaries], readings: Readings, *, essential: bool
) -> Iterable[str]:
    """Yields what only late probes could have reported."""
    for tier in tiers:
        if tier.is_unknown and tier.essential is essential:
            yield f"{tier.name}: unknown, because checks got no answer; a server may be busy, hung or unreachable"
    for part in clusters:
        is_unknown = not part.servers and may_have_primary(readings, part.cluster.component, part.app)
        if is_unknown and part.cluster.required is essential:
            yield f"{part.cluster.title}{part.of}: the primary is unknown, because checks got no answer"


def _servers(readings: Readings) -> Iterable[str]:
    """Yields a line for each reading that is not healthy, or one line for a server whose readings are all unknown."""
    for name, server_readings in readings.items():
        bad = [r for r in server_readings if r.status is not Status.OK]
        if bad and all(r.status is Status.UNKNOWN for r in server_readings):
            yield f"{name}: {bad[0].text}"
        else:
            yield from (f"{name}: {r.name}: {r.text or r.status}" for r in bad)


def worst_status(readings: Iterable[Reading]) -> Status:
    """Returns one server's worst status. Unknown readings beside known readings count as degraded."""
    statuses = {reading.status for reading in readings}
    if not statuses - {Status.UNKNOWN}:
        return Status.UNKNOWN
    return max(
        statuses - {Status.UNKNOWN} | ({Status.DEGRADED} if Status.UNKNOWN in statuses else set()), key=ORDER.index
    )


def summary(readings: Iterable[Reading]) -> str:
    """Describes a server's problems, or else its roles, addresses and releases."""
    read = list(readings)
    bad = [f"{r.name}: {r.text or r.status}" for r in read if r.status is not Status.OK]
    notable = (r for r in read if r.facts.role or r.facts.release or r.facts.addresses is not None)
    good = [f"{r.component}: {r.text}" for r in notable if r.text]
    return "; ".join(dict.fromkeys(bad or good)) or "healthy"


def all_readings(readings: Readings) -> Iterable[Reading]:
    return (reading for server_readings in readings.values() for reading in server_readings)


def _is_unseen(readings: Readings) -> bool:
    return all(reading.status is Status.UNKNOWN for reading in all_readings(readings))


def _has(readings: Readings, component: str) -> bool:
    return any(r.component == component for r in all_readings(readings))
