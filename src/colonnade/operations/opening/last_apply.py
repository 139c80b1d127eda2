"""Records on the servers which version of colonnade applied which spec last, and the specs before that.

So a plan can tell an upgrade from a change of the spec, and a change from a checkout that is behind.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import asdict
from datetime import UTC, datetime
from functools import partial
from typing import Any

from packaging.version import InvalidVersion, Version

from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.document_versions import from_fields
from colonnade.model.plan import LastApply
from colonnade.model.site import Role, Site
from colonnade.model.spec_history import AppliedSpec, History, all_finished
from colonnade.onhost.steps.apply import carry_out
from colonnade.onhost.steps.content import progress_of, read_last_apply
from colonnade.onhost.steps.plan_steps import Answer, RecordApply
from colonnade.remote.agent import ask, follow
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.version import VERSION


def last_apply(actual: Mapping[str, Actual], spec: str) -> LastApply | None:
    """Compare the servers' records of the last apply with this one.

    A server that the last apply could not reach still has an older record.
    """
    records = [server.manifest.get("last_apply") for server in actual.values() if server.manifest["units"]]
    present = [record for record in records if record and record["spec"]]
    if not present or len(present) < len(records):
        return None
    versions = [record["colonnade"] for record in present]
    other = next((version for version in versions if version != VERSION), VERSION)
    return LastApply(other, any(record["spec"] != spec for record in present))


def older_colonnade_error(site: Site, actual: Mapping[str, Actual]) -> UserError | None:
    """Return an error if a newer colonnade has finished or begun an apply on a server, or None.

    This version would bring its own files back, and with them the faults that the newer version has repaired.
    """
    records = [server.manifest.get("last_apply") or {} for server in actual.values()]
    newest = Version(VERSION)
    for text in {record.get(field, "") for record in records for field in ("colonnade", "recorded_by")}:
        with suppress(InvalidVersion):
            newest = max(newest, Version(text))
    if newest == Version(VERSION):
        return None
    problem = f"was applied by colonnade {newest}, and this is the older colonnade {VERSION}"
    hint = f"upgrade colonnade (docs/install.md); to go back to {VERSION}: colonnade apply --overwrite"
    return UserError(site.name, problem, hint)


def newest_history(records: Iterable[Mapping[str, Any] | None]) -> History:
    """Return the newest history among the servers' `last_apply` records."""
    histories = [record["history"] for record in records if record and record.get("history")]
    newest: list[dict[str, Any]] = max(histories, key=progress_of, default=[])
    return tuple(from_fields(AppliedSpec, applied) for applied in newest)


async def read_history(site: Site, fleet: Fleet) -> History:
    """Read the history of applies from the etcd servers, most of which every apply has reached for its lock."""
    voters = fleet.reached(site.with_role(Role.ETCD))
    records, _ = await fleet.run_on(lambda remote: ask(remote, read_last_apply), voters)
    return newest_history(records.values())


async def has_other_records(fleet: Fleet, actual: Mapping[str, Actual]) -> bool:
    """Return whether an apply has begun or ended on a server since `actual` was read."""
    records, _ = await fleet.run_on(lambda remote: ask(remote, read_last_apply), list(actual))
    return any(record != actual[name].manifest.get("last_apply") for name, record in records.items())


async def record_beginning(
    fleet: Fleet, servers: Collection[str], actual: Mapping[str, Actual], history: History
) -> None:
    """Record the history before any server changes. `colonnade` and `spec` stay those of the last complete apply."""
    no_apply = {"colonnade": VERSION, "spec": ""}
    earlier = {name: actual[name].manifest.get("last_apply") or no_apply for name in servers if name in actual}
    await _record(fleet, earlier, history)


async def record_apply(fleet: Fleet, servers: Collection[str], spec: str, history: History) -> None:
    """Record a complete apply on the servers."""
    await _record(fleet, {name: {"colonnade": VERSION, "spec": spec} for name in servers}, all_finished(history))


async def _record(fleet: Fleet, records: Mapping[str, Mapping[str, Any]], history: History) -> None:
    """Write each server's record with the history. Raises UserError unless each connected server has stored it.

    A server that was not reached keeps its older record.
    """
    common = {
        "history": [asdict(applied) for applied in history],
        # The time tells two applies of the same spec apart.
        "at": datetime.now(UTC).isoformat(),
        "recorded_by": VERSION,
    }

    async def record(remote: Remote) -> None:
        step: RecordApply = {"op": "record-apply", "last_apply": {**records[remote.server.name], **common}}
        await follow(remote, partial(_require_stored, remote.server.name), carry_out, steps=[step])

    await fleet.run_or_raise(record, [name for name in records if name in fleet.remotes])


def _require_stored(server: str, answer: Answer) -> None:
    if "activity" not in answer and not answer["ok"]:
        problem = f"the record of this apply was not stored: {answer['problem']}"
        raise UserError(server, problem, "fix the cause and apply again", detail=answer["detail"])
