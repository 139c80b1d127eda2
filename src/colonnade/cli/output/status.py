"""A status in words: the verdict first, then tiers, then servers. State by word and sign, not by colour alone."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime

from colonnade.components import discover
from colonnade.components.app.api import describe_old_copy
from colonnade.components.pgbackrest.api import one_server_warning
from colonnade.model.placement import disk_warnings
from colonnade.model.probe import Status
from colonnade.model.site import Site
from colonnade.observe.late_probes import may_have_primary
from colonnade.observe.placement import lease_holders
from colonnade.observe.releases import releases_by_app
from colonnade.observe.status import SiteStatus, address_holders, primaries, summary
from colonnade.observe.status_facts import (
    certificate_days,
    lacks_recovery_sheet,
    last_verification,
    old_copies,
    public_certificates,
    recoverable_since,
    replication_lag,
    uploaded_files,
)
from colonnade.observe.status_json import dashboard_url

SIGNS = {Status.OK: "✓", Status.DEGRADED: "!", Status.DOWN: "✗", Status.UNKNOWN: "?"}
MOST_DOMAINS = 10


def as_text(site: Site, status: SiteStatus, below_addresses: Iterable[str] = ()) -> str:
    """Formats the status: verdict and reasons, addresses, tiers, servers, and the footer."""
    warnings = () if status.stands_by_for else (one_server_warning(site), *disk_warnings(site))
    remarks = filter(None, (*status.reasons, *warnings))
    lines = [f"{site.name} is {status.verdict}", *(f"  {remark}" for remark in remarks), ""]
    lines += [_address_line(site, status, address) for address in site.addresses]
    lines += below_addresses
    lines += ["", *_tiers(status), "", *_servers(site, status), "", *_footer(status)]
    return "\n".join(lines).rstrip()


def _address_line(site: Site, status: SiteStatus, address: str) -> str:
    held = " and ".join(address_holders(status.servers, address)) or "no reachable server"
    outside = next((f", {r.text}" for r in status.outside if r.name == address), "")
    return f"  {dashboard_url(address):<30} held by {held}{outside}"


def _tiers(status: SiteStatus) -> Iterable[str]:
    """Yields a line for each tier: how many servers are healthy, and how many it can still lose."""
    width = max([10, *(len(tier.name) for tier in status.tiers)])
    for tier in status.tiers:
        word = f"can lose {tier.can_lose} more{tier.condition}" if tier.serving else "does not serve"
        counts = "unknown: checks got no answer" if tier.is_unknown else f"{tier.alive} of {tier.total} healthy, {word}"
        yield f"  {tier.name:<{width}} {counts}"


def _servers(site: Site, status: SiteStatus) -> Iterable[str]:
    """Yields a line for each server: the sign of its worst reading, and a summary."""
    for server in site.servers:
        readings = status.servers[server.name]
        if readings and all(r.status is Status.UNKNOWN for r in readings):
            yield f"{SIGNS[Status.UNKNOWN]} {server.name:<10} {readings[0].text}"
            continue
        worst = max((r.status for r in readings), key=list(SIGNS).index, default=Status.OK)
        yield f"{SIGNS[worst]} {server.name:<10} {summary(readings)}"


def _footer(status: SiteStatus) -> Iterable[str]:
    """Yields the last lines of `status`, such as primaries, backups and certificates."""
    behind = ", ".join(f"{name} {bytes_} B" for name, bytes_ in replication_lag(status.servers).items())
    for name, component in discover().items():
        if component.primary and component.primary.required and not status.stands_by_for:
            missing = "unknown" if may_have_primary(status.servers, name, "") else "none"
            leader = ", ".join(primaries(status.servers, name)) or missing
            yield f"  {component.primary.title} primary {leader}" + (f"; replication lag {behind}" if behind else "")
    for release, names in releases_by_app(status.servers).items():
        yield f"  release {release} on {', '.join(names)}"
    for process, holders in lease_holders(status.servers).items():
        yield from (f"  {process} runs on {server}" for server in holders)
    yield from _kills(status)
    if copies := old_copies(status.servers):
        yield "  old copies (to end them: colonnade restart --kill-old):"
        yield from (f"    {describe_old_copy(*copy)}" for copy in copies)
    for server, readings in status.servers.items():
        yield from (f"  disk of {r.facts.disk_of} on {server}: {r.text}" for r in readings if r.facts.disk_of)
        yield from (f"  on {server}, {reading.facts.at_limit}" for reading in readings if reading.facts.at_limit)
        yield from (f"  on {server}, {fork}" for reading in readings for fork in reading.facts.given_up or ())
    for name, text in uploaded_files(status.servers).items():
        yield f"  uploaded files of {name}: {text}"
    for name, text in public_certificates(status.servers).items():
        yield f"  {name}: certificate {text}"
    yield from _custom_domains(status)
    if since := recoverable_since(status.servers):
        yield f"  database can be restored to any second since {since.astimezone():%Y-%m-%d %H:%M}{_verified(status)}"
    if lacks_recovery_sheet(status.servers):
        yield "  recovery sheet: not confirmed: colonnade backup sheet"
    days = certificate_days(status.servers)
    yield "  internal certificates: unknown" if days is None else f"  internal certificates expire in {days} days"


def _custom_domains(status: SiteStatus) -> Iterable[str]:
    """Yields what the load balancer with the most problems knows of each app's names."""
    readings = (r for server in status.servers.values() for r in server if r.facts.custom_domains_of)
    for reading in {r.name: r for r in sorted(readings, key=lambda r: (r.name, len(r.facts.details)))}.values():
        yield f"  {reading.name}: {reading.text}"
        problems = [f"    {name} is {text}" for name, text in reading.facts.details.items()]
        yield from problems[:MOST_DOMAINS]
        if len(problems) > MOST_DOMAINS:
            yield f"    and {len(problems) - MOST_DOMAINS:,} more, which -o json lists"


def _kills(status: SiteStatus) -> Iterable[str]:
    """Yields a line for each unit that recently ran out of memory, or out of time to finish its work."""
    for server, readings in status.servers.items():
        for reading in readings:
            if seconds := reading.facts.out_of_memory_at:
                at = datetime.fromtimestamp(seconds, UTC).astimezone()
                yield f"  {reading.name} on {server} ran out of memory and was restarted on {at:%Y-%m-%d at %H:%M}"
            for unit, seconds in (reading.facts.killed_copies or {}).items():
                at = datetime.fromtimestamp(seconds, UTC).astimezone()
                yield f"  {unit} on {server} was killed before it had finished, on {at:%Y-%m-%d at %H:%M}: raise drain"


def _verified(status: SiteStatus) -> str:
    """Returns the phrase about the last test of a backup, or ""."""
    if (last := last_verification(status.servers)) is None:
        return ""
    at, seconds = last
    return f"; restored as a test on {at.astimezone():%Y-%m-%d}, in {seconds} s"
