"""Servers keep which colonnade applied which spec last: so a plan can tell an upgrade from a change of the spec."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from colonnade.model.actual import Actual
from colonnade.model.plan import LastApply
from colonnade.remote.agent import follow
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.version import VERSION


def last_apply(actual: Mapping[str, Actual], spec: str) -> LastApply | None:
    """Of all servers together: one that the last apply could not reach still has an older record."""
    records = [server.manifest.get("last_apply") for server in actual.values() if server.manifest["units"]]
    present = [record for record in records if record]
    if not present or len(present) < len(records):
        return None
    versions = [record["colonnade"] for record in present]
    other = next((version for version in versions if version != VERSION), VERSION)
    return LastApply(other, any(record["spec"] != spec for record in present))


async def record_apply(fleet: Fleet, servers: Collection[str], spec: str) -> None:
    """After a complete apply. A server that cannot be reached any more keeps its older record."""
    step = {"op": "record-apply", "last_apply": {"colonnade": VERSION, "spec": spec}}

    async def record(remote: Remote) -> None:
        await follow(remote, "apply", lambda answer: None, steps=[step])

    await fleet.run_on(record, [name for name in servers if name in fleet.remotes])
