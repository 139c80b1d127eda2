"""From the answers of the sources to what the page shows. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from colonnade.model.component import Tier
from colonnade.model.outline import Outline, OutlineServer
from colonnade.model.probe import Reading, Readings, Status
from colonnade.model.site import Role
from colonnade.observe.dashboard.snapshot import Link, Load, Observation, Row, Snapshot
from colonnade.observe.status import (
    ClusterPrimaries,
    address_holders,
    all_readings,
    cluster_primaries,
    is_healthy,
    summary,
    verdict,
    worst_status,
)
from colonnade.observe.status_facts import replication_lag
from colonnade.onhost.lib.sizes import format_size

Holders = Mapping[str, Sequence[str]]
"""Names of the load balancers that hold each virtual address."""
SEVERITIES = ("critical", "warning", "info")


def build_snapshot(outline: Outline, observation: Observation) -> Snapshot:
    status = verdict(outline, partial(_tiers, outline), observation.readings, observation.outside)
    if status.stands_by_for:
        # Without the daemons that rest there, which the probes over SSH find stopped.
        observation = replace(observation, readings=status.servers)
    clusters = cluster_primaries(outline, observation.readings)
    holders = {address: address_holders(observation.readings, address) for address in outline.addresses}
    return Snapshot(
        outline,
        observation.at,
        status,
        tuple(_rows(outline, observation, clusters, holders)),
        (*_address_holders(observation, holders), *observation.links, *_replication(outline, observation, clusters)),
        observation.flow,
        None
        if observation.alerts is None
        else tuple(sorted(observation.alerts, key=lambda a: (_severity_rank(a.severity), a.since))),
        tuple(sorted(observation.events, key=lambda event: -event.at)),
        observation.sources,
        observation.diagnosis,
        observation.top,
    )


def _tiers(outline: Outline, readings: Readings) -> tuple[Tier, ...]:
    """Returns the state of each tier, from the servers that the readings show as healthy."""
    healthy = {
        size.component: [
            name for name, server_readings in readings.items() if is_healthy(server_readings, size.component)
        ]
        for size in outline.tiers
    }
    return outline.tiers_alive(healthy)


def _severity_rank(severity: str) -> int:
    return SEVERITIES.index(severity) if severity in SEVERITIES else len(SEVERITIES)


def _rows(
    outline: Outline, observation: Observation, clusters: Sequence[ClusterPrimaries], holders: Holders
) -> Iterable[Row]:
    """Yields the table row of each server."""
    behind = replication_lag(observation.readings)
    apps = {reading.facts.app for reading in all_readings(observation.readings) if reading.facts.release}
    for server in outline.servers:
        readings = observation.readings.get(server.name, ())
        state = worst_status(readings)
        held = tuple(address for address, names in holders.items() if server.name in names)
        yield Row(
            server.name,
            server.address,
            server.roles,
            state,
            # Of a lost server every probe says the same.
            (readings[0].text if readings else "not seen") if state is Status.UNKNOWN else summary(readings),
            tuple(_marks(outline, clusters, held, server)),
            frozenset(part.cluster.role for part in clusters if server.name in part.servers),
            held,
            any(reading.is_pending for reading in readings),
            _releases(readings, has_several_apps=len(apps) > 1),
            _load(observation, server.name, readings),
            behind.get(server.name),
        )


def _releases(readings: Iterable[Reading], *, has_several_apps: bool) -> dict[str, str]:
    """Returns a server's current releases, by the names of their apps if the site has several."""
    releases = {(r.facts.app or "") if has_several_apps else "": r.facts.release for r in readings if r.facts.release}
    return dict(sorted(releases.items()))


def _load(observation: Observation, name: str, readings: Iterable[Reading]) -> Load:
    """Return a server's load. The disk comes from its probe if no other source has it."""
    load = observation.loads.get(name, Load())
    disk = next((float(r.facts.disk) for r in readings if r.facts.disk is not None), None)
    return Load(load.cpu, disk if load.disk is None else load.disk)


def _marks(
    outline: Outline, clusters: Sequence[ClusterPrimaries], held: Iterable[str], server: OutlineServer
) -> Iterable[str]:
    """Yields the labels beside a server: which primaries it has, which addresses it holds, and "in reserve"."""
    for cluster in outline.clusters:
        parts = [part for part in clusters if part.cluster == cluster]
        if led := [part.app for part in parts if server.name in part.servers]:
            # Usually the primaries of all apps are on one server.
            yield f"{cluster.title} primary" + ("" if len(led) == len(parts) else f" of {' and '.join(led)}")
    yield from (f"holds {address}" for address in held)
    if server.backup:
        yield "in reserve"


def _address_holders(observation: Observation, holders: Holders) -> Iterable[Link]:
    """Yield a link from each virtual address to its holder."""
    outside = {answer.name: answer for answer in observation.outside}
    for address, names in holders.items():
        reading = outside.get(address)
        for name in names:
            state = Status.UNKNOWN if reading is None else reading.status
            yield Link(
                f"vip:{address}", f"lb:{name}", state, text=reading.text if reading else "not checked from outside"
            )


def _replication(outline: Outline, observation: Observation, clusters: Iterable[ClusterPrimaries]) -> Iterable[Link]:
    """Yields the diagram's replication links, each once."""
    lag = replication_lag(observation.readings)
    links = (link for part in clusters for link in _from_primary(outline, observation, part, lag))
    # Caches of several apps may be replicated the same way.
    yield from dict.fromkeys(links)


def _from_primary(
    outline: Outline, observation: Observation, part: ClusterPrimaries, lag: Mapping[str, int]
) -> Iterable[Link]:
    """Yields a link from the cluster's primary to each of its replicas, with the lag."""
    role = part.cluster.role
    for server in outline.with_role(Role(role)) if len(part.servers) == 1 else ():
        replicas = [
            reading
            for reading in observation.readings.get(server.name, ())
            if reading.component == part.cluster.component
            and reading.facts.role
            and reading.facts.app in (None, part.app)
        ]
        if server.name not in part.servers and replicas:
            has_lag = replicas[0].facts.wal is not None and server.name in lag
            text = f"{format_size(lag[server.name])} behind" if has_lag else ""
            yield Link(f"{role}:{part.servers[0]}", f"{role}:{server.name}", replicas[0].status, None, text, True)
