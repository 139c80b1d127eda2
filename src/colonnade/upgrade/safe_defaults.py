"""What it means for a site that the safe value of each key has become its default in 0.8.0. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.components.shared.postgres.connections import budgets
from colonnade.model.bundled_files import keeps_bundled_files
from colonnade.model.upgrade import DefaultChange
from colonnade.upgrade.old_site import OldSite


def sessions(old: OldSite) -> Iterator[DefaultChange]:
    """Yields the change to sessions. It harms an app whose present clients, doubled by a deploy, exceed its limit."""
    for app in old.site.apps:
        clients = sum(survey["pool_clients"].get(app.name, 0) for survey in old.surveys.values())
        limit, harm = budgets(old.layout)[app.name].of_role, ""
        if 2 * clients > limit:
            harm = (
                f"the app has {clients} connections open, a deploy needs {2 * clients} sessions, and the limit is "
                f"{limit}, which the key connections raises"
            )
        text = "each connection is a session of its own, so that no setting or lock reaches another request"
        yield DefaultChange(f"apps.{app.spec_name}.database.pool", text, '"transaction"', '"session"', harm)


def protections(old: OldSite) -> Iterator[DefaultChange]:
    """Yields the changes of the keys that protect each app from an overload, a bad release and a failover."""
    for app in old.site.apps:
        table = f"apps.{app.spec_name}"
        yield DefaultChange(f"{table}.limit_requests", "an overload gets 503, and abandoned queries end", "false")
        yield DefaultChange(f"{table}.watch", "visitors try each release for up to 30 s, and a bad one goes back", "0")
        if any(process.restart_after_failover is None for process in app.processes):
            yield DefaultChange(f"{table}.restart_after_failover", "processes restart after a failover", "false")


def requests_past_the_app(old: OldSite) -> Iterator[DefaultChange]:
    """Yields the changes by which health checks, and requests for a bundler's files, no longer reach an app."""
    for app in old.site.apps:
        table = f"apps.{app.spec_name}"
        yield DefaultChange(f"{table}.health", "health checks no longer request the front page", f'"{app.prefix}"')
        if keeps_bundled_files(app):
            yield DefaultChange(f"{table}.static", "if the next release has a bundler's scripts, nginx serves them")


def processes(old: OldSite) -> Iterator[DefaultChange]:
    """Yields the changes of processes: the time to finish, and what follows from a known command."""
    for app in old.site.apps:
        for process in app.processes:
            table = f"apps.{app.spec_name}.processes.{process.name}"
            if process.drain:
                yield DefaultChange(f"{table}.drain", "an old copy has an hour to finish its task", str(app.drain))
            if process.once:
                text = "as a scheduler it runs on one server only, after a pause of about 40 s"
                yield DefaultChange(f"{table}.once", text, "false")
            if process.stop_signal != "SIGTERM":
                text = f"it is stopped with {process.stop_signal}, at which it finishes its task"
                yield DefaultChange(f"{table}.stop_signal", text, '"SIGTERM"')


def eviction(old: OldSite) -> Iterator[DefaultChange]:
    """Yields the end of eviction. It harms an app whose Valkey has had to drop keys."""
    for app in old.site.apps:
        if not (app.cache.queue or old.states("cache.policy")):
            evicted = max((survey["evicted_keys"].get(app.name, 0) for survey in old.surveys.values()), default=0)
            harm = f"its Valkey has dropped {evicted:,} keys for room, and would refuse writes" if evicted else ""
            text = "a full Valkey refuses writes, and drops no key"
            yield DefaultChange(f"apps.{app.spec_name}.cache.policy", text, '"volatile-lru"', '"noeviction"', harm)


def mail_ports(old: OldSite) -> Iterator[DefaultChange]:
    yield DefaultChange("firewall.egress", "apps may send mail through the ports 465 and 587", "[]")
