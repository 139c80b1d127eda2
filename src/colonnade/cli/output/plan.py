"""A plan in words and in JSON."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from itertools import groupby
from typing import Any

from colonnade import version
from colonnade.errors import UserError
from colonnade.model.plan import Change, LastApply, Plan
from colonnade.model.plurals import counted
from colonnade.model.site import Site
from colonnade.model.stored_data import DataNote
from colonnade.model.upgrade import Upgrade

SIGNS = {"add": "+", "install": "+", "start": "+", "remove": "-", "stop": "-"}
VERSION = 1


def as_text(site: Site, plan: Plan, seconds: float, servers: int) -> str:
    """Formats a plan: one block for each server, one line for each change, and then the summary."""
    head = f"{site.name} · {counted(servers, 'server')} · read in {seconds:.1f} s"
    if not plan.changes:
        return f"{head}: nothing to do"
    lines = [head]
    for server, changes in groupby(sorted(plan.changes, key=lambda c: c.server), key=lambda c: c.server):
        lines.append(server)
        for change in changes:
            lines += _change_lines(plan, change)
    return "\n".join([*lines, summary(plan)])


def _change_lines(plan: Plan, change: Change) -> list[str]:
    effect = "" if plan.fresh or change.effect == "none" else f"  ({change.effect})"
    line = f"  {SIGNS.get(change.action, '~')} {change.component:<10} {change.action} {_short(change.target)}{effect}"
    return [line, *(f"      {diff_line}" for diff_line in change.diff.splitlines())]


def _short(target: str) -> str:
    """Shortens a list of more than four names to three names and a count."""
    names = target.split()
    return target if len(names) <= 4 else f"{' '.join(names[:3])} and {len(names) - 3} more"


def summary(plan: Plan) -> str:
    """Returns a plan's last lines: notes on data and on an upgrade, the changes' cause, and the interruption."""
    servers = len({change.server for change in plan.changes})
    size = f"{counted(len(plan.changes), 'change')} on {counted(servers, 'server')}"
    text = f"Plan: {size}. Interruption: {interruption(plan)}."
    lines = [line for note in plan.data_notes for line in _data_note(note)]
    lines += _upgrade_lines(plan.upgrade)
    if plan.last_apply:
        lines.append(since(plan.last_apply))
    return "\n".join([*lines, text])


def _data_note(note: DataNote) -> Iterator[str]:
    """Yields the lines of a note about stored data: what stays, and how to delete it."""
    yield f"! {note.key}: {note.text}{':' if note.stays else ''}"
    yield from (f"    {data}" for data in note.stays)
    if note.delete:
        yield f"  To delete the data after this apply: {note.delete}"


def _upgrade_lines(upgrade: Upgrade) -> Iterator[str]:
    """Yields a line for each migration, and each changed default with the line that keeps its old value."""
    yield from (f"Migration {migration}." for migration in upgrade.migrations)
    for change in upgrade.defaults:
        yield f"! {change.key}: new default: {change.text}"
        if change.keep:
            yield f"  To keep the old behaviour: {change.keep}"


def since(last: LastApply) -> str:
    """Says whether the changes come from the spec or from another version of colonnade."""
    spec = "spec changed" if last.spec_changed else "spec unchanged"
    colonnade = "unchanged" if last.colonnade == version.VERSION else f"{last.colonnade} → {version.VERSION}"
    return f"Since the last apply: {spec}, colonnade {colonnade}."


def interruption(plan: Plan) -> str:
    """Describes what users will notice of the plan, or returns "none"."""
    if plan.fresh:
        return "none, nothing serves yet"
    effects = {change.effect for change in plan.changes if change.is_noticed}
    return "; ".join(sorted(filter(None, {*effects, plan.upgrade.interruption}))) or "none"


def as_document(
    site: Site, plan: Plan, failures: Mapping[str, UserError], refusals: Sequence[str] = ()
) -> dict[str, Any]:
    """Returns a plan as JSON data, with its refusals and the unreachable servers."""
    return {
        "version": VERSION,
        "site": site.name,
        "changes": [
            {
                "server": c.server,
                "component": c.component,
                "action": c.action,
                "target": c.target,
                "effect": c.effect,
                "diff": c.diff,
            }
            for c in plan.changes
        ],
        "interruption": interruption(plan),
        "data": [asdict(note) for note in plan.data_notes],
        "migrations": list(plan.upgrade.migrations),
        "defaults": [{"key": c.key, "text": c.text, "keep": c.keep} for c in plan.upgrade.defaults],
        "refusals": list(refusals),
        "last_apply": asdict(plan.last_apply) if plan.last_apply else None,
        "unreachable": {name: error.problem for name, error in failures.items()},
    }
