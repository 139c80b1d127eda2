"""Before 0.7, a program's modules and templates were files beside it. Now it reads them from an archive. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from colonnade.model.actual import Actual
from colonnade.model.layout import Layout
from colonnade.model.plan import RETIRE, Change, Plan
from colonnade.model.site import Site
from colonnade.onhost.steps.plan_steps import RemoveFiles
from colonnade.upgrade.releases import is_from_before

MODULES = (".py", ".j2", ".css", ".js", ".svg")


def has_program_modules(site: Site, server: Actual) -> bool:
    return is_from_before("0.7.0", server) and any(path.endswith(MODULES) for path in server.manifest["files"])


def remove_modules_last(plan: Plan, layout: Layout, actual: Mapping[str, Actual]) -> Plan:
    """Keeps the modules until the end of the apply. The old guards of a switchover need them until then."""
    return replace(plan, changes=tuple(part for change in plan.changes for part in _split(change)))


def _split(change: Change) -> Iterator[Change]:
    """Yields the change. A removal of files becomes that of the other files, and a late removal of the modules."""
    if change.step["op"] != "remove":
        yield change
        return
    modules = [path for path in change.step["paths"] if path.endswith(MODULES)]
    others = [path for path in change.step["paths"] if path not in modules]
    for phase, paths in ((change.component, others), (RETIRE, modules)):
        if paths:
            step: RemoveFiles = {**change.step, "paths": paths}
            yield replace(change, component=phase, target=" ".join(paths), step=step)
