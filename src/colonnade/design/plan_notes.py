"""What `check` and `plan` say of the site as a whole."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.components import discover
from colonnade.components.nginx.api import NginxOptions
from colonnade.components.pgbackrest.api import has_own_backups, one_server_warning
from colonnade.components.shared.postgres.connections import (
    budgets,
    database_connections,
    own_connections,
    pooling_servers,
)
from colonnade.components.shared.postgres.zones import price_of_zones
from colonnade.design.memory_budget import fitting_workers, shortage
from colonnade.design.single_points_of_failure import placement_notes, single_points_of_failure
from colonnade.model.app import App
from colonnade.model.design import Note
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.model.sizes import size_in_bytes, size_text
from colonnade.model.spec_history import Values
from colonnade.model.vault import Vault

SHARED_CA = Note(
    "warning",
    "each certificate of the site opens every daemon; a site set up anew has several CAs",
)
OWN_BACKUPS = Note(
    "info",
    "backups are on the site's own database servers, and are lost with them; [backups] bucket names a safer place",
)


def connection_notes(layout: Layout) -> tuple[Note, ...]:
    """Returns a note on each app's budget of connections.

    It follows the servers' memory, which counts as 2 GB until `apply` has measured it.
    """
    total = database_connections(layout)

    def note(app: App) -> Note:
        budget, pools = budgets(layout)[app.name], 2 * pooling_servers(layout.site, app.name)
        text = f"{app.spec_name} may have {budget.limit} of {total} connections to the database"
        in_pools = budget.pool * pools + own_connections(layout.site, app.name)
        pooled = "" if app.database.pool == "session" else f", up to {in_pools} of them in pools"
        return Note("info", f"{text}{pooled}; connections in [apps.{app.spec_name}.database] changes that")

    return tuple(map(note, layout.site.apps))


def memory_warnings(layout: Layout) -> Iterator[str]:
    """Yields a warning for each measured server that has too little memory."""
    for server in layout.site.servers:
        if server.name in layout.facts and (text := shortage(layout, server)):
            yield f"{server.name} {text}; see `colonnade explain --limits {server.name}`"


def worker_notes(layout: Layout, values: Values) -> Iterator[Note]:
    """Yields a note for each app whose default number of workers leaves most of the app servers unused."""
    for app in layout.site.apps:
        fitting = fitting_workers(layout, app).value
        if f"apps.{app.spec_name}.workers" not in values and fitting >= 2 * app.workers:
            text = f"{app.spec_name} has {app.workers} workers on each app server, and there is room for {fitting}"
            yield Note("info", f"{text}: colonnade scale {app.spec_name}.workers=auto")


def body_size_notes(site: Site) -> Iterator[Note]:
    """Yield a warning for each limit of an app that is below its `max_body`. Frameworks keep a large body in /tmp."""
    # An app that sets TMPDIR and no tmp_size keeps its temporary files on the disk.
    for app in (app for app in site.apps if app.tmp_size or "TMPDIR" not in dict(app.env)):
        body = size_in_bytes(app.max_body or site.option(NginxOptions).max_body)
        for key, limit in (("memory", app.memory), ("tmp_size", app.tmp_size)):
            # For nginx, 0 means no limit.
            if limit and (not body or body > size_in_bytes(limit)):
                sizes = f"max_body is {size_text(body) if body else 'unlimited'} and {key} is {limit}"
                hint = f"raise {key} in [apps.{app.spec_name}], or lower max_body"
                yield Note("warning", f"{app.spec_name}: {sizes}, so a large upload can fail with a 5xx; {hint}")


def plan_notes(site: Site, vault: Vault) -> tuple[Note, ...]:
    if warning := one_server_warning(site):
        when = "after a takeover, " if site.partner and site.partner.is_first else ""
        return (
            Note("warning", f"{warning}; {when}`colonnade scale all=3` makes it highly available"),
            *placement_notes(site),
            *body_size_notes(site),
        )
    notes = (*single_points_of_failure(site, discover().values()), *placement_notes(site), *body_size_notes(site))
    if price := price_of_zones(site):
        notes = (*notes, Note("info", price))
    return (*notes, *([SHARED_CA] if vault.shared_ca else []), *([OWN_BACKUPS] if has_own_backups(site) else []))
