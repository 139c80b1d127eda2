"""Tries a bucket, or a new key for it, before the servers send their backups there."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.components.nftables.api import nat_of
from colonnade.components.pgbackrest.api import CONFIG, BackupOptions, backup_servers, bucket_lines
from colonnade.errors import Exit, UserError
from colonnade.model.actual import Actual
from colonnade.model.layout import Layout
from colonnade.model.plan import Plan
from colonnade.onhost.steps.content import read_texts
from colonnade.operations.backup.bucket import bucket_error
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


async def require_bucket(layout: Layout, fleet: Fleet, actual: Mapping[str, Actual], plan: Plan) -> Remote | None:
    """Raise UserError if a new bucket does not work.

    Returns the server to try it from afterwards, if only this apply opens the way there.
    """
    if not await _is_new(layout, fleet, plan):
        return None
    site = layout.site
    remote = fleet.remotes[fleet.reached(backup_servers(site))[0]]
    error = await bucket_error(site, layout.vault, remote)
    if error is None:
        return None
    nat = nat_of(site, remote.server)
    has_firewall = bool(actual[remote.server.name].manifest["units"])
    may_be_closed = (nat and not nat.is_gateway) or (has_firewall and site.option(BackupOptions).port != 443)
    if error.exit_code == Exit.UNREACHABLE and may_be_closed:
        return remote
    raise UserError(error.where, f"{error.problem}; nothing was changed", error.hint)


async def _is_new(layout: Layout, fleet: Fleet, plan: Plan) -> bool:
    """Return whether no server has these settings yet. An outage of a storage that is in use stops no apply."""
    options, servers = layout.site.option(BackupOptions), fleet.reached(backup_servers(layout.site))
    if not (options.bucket and servers and any(CONFIG in change.target.split() for change in plan.changes)):
        return False
    files = await fleet.run_or_raise(lambda remote: ask(remote, read_texts, paths=[CONFIG]), servers)
    lines = list(bucket_lines(layout, options))
    return not any(all(f"{line}\n" in (texts[CONFIG] or "") for line in lines) for texts in files.values())
