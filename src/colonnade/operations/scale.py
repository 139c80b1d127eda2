"""Adds or removes servers or workers in the spec. An apply then brings the site to it."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from difflib import unified_diff
from pathlib import Path

from colonnade.apply.facts import known_facts
from colonnade.design.memory_budget import fitting_workers
from colonnade.design.ports import require_distinct_ports
from colonnade.errors import Exit, UserError
from colonnade.model.networks import is_example_address
from colonnade.model.progress import Log
from colonnade.model.site import Role, Site
from colonnade.operations.operator import Operator
from colonnade.operations.session import Session
from colonnade.spec import Loaded, load
from colonnade.spec import atomic_files as files
from colonnade.spec.lab_network import lab_host_numbers, lab_network
from colonnade.spec.scaling import Order, Target, edited_text, require_enough, without_placements
from colonnade.spec.toml.document import read_text
from colonnade.spec.toml.positions import Keys


@dataclass(frozen=True)
class Draft:
    """An edit of the spec that is not written yet."""

    path: Path
    """The file that says what the order is about."""
    text: str
    loaded: Loaded
    """The spec with the edit."""
    is_edit: bool = True


def draft_edit(file: Path, loaded: Loaded, order: Order, log: Log) -> Draft:
    """Checks, shows and returns the edit that carries out the order. The spec may say that already."""
    order = _addressed(loaded, order)
    path = _file_to_edit(loaded, order)
    before = read_text(path)
    after = without_placements(edited_text(before, order, path.name, loaded.listed), order, loaded.site)
    if after == before:
        return Draft(path, after, loaded, is_edit=False)
    scaled = _drafted(file, loaded.environment, {path.name: after})
    require_enough(loaded.site, scaled.site)
    require_distinct_ports(scaled.site, known_facts(loaded.state, {}))
    log("\n".join(unified_diff(before.splitlines(), after.splitlines(), path.name, path.name, n=0, lineterm="")))
    for _, name in order.removes:
        log(f"{name} is drained, stopped and removed")
    return Draft(path, after, scaled)


def write_edit(loaded: Loaded, draft: Draft, operator: Operator, *, yes: bool) -> None:
    """Asks, and writes the spec. Raises UserError before anything has changed."""
    if not yes:
        asyncio.run(operator.ask(f"Write {draft.path.name} and apply it?"))
    asyncio.run(_require_no_restore(loaded.site))
    files.rewrite(draft.path, draft.text.encode())
    operator.log(f"{draft.path.name} is changed; colonnade apply finishes the change if it is interrupted")


def with_fitting_workers(session: Session, targets: Iterable[Target]) -> list[Target]:
    """Returns the targets with a number for each `APP.workers=auto`.

    The number goes into the spec, because a deploy from CI has measured no server.
    """
    layout = session.layout()
    if unmeasured := [server.name for server in layout.with_role(Role.APP) if server.name not in layout.facts]:
        problem = "the size is not known on this computer; nothing was changed"
        raise UserError(", ".join(unmeasured), problem, "colonnade plan", exit_code=Exit.USAGE)
    apps = {app.spec_name: app for app in layout.site.apps}

    def counted(target: Target) -> Target:
        """Returns the target, with the fitting number of workers if it is an app without a count."""
        if not target.app or target.count is not None:
            return target
        workers = fitting_workers(layout, apps[target.app])
        session.log(f"{target.app}: {workers.value} workers on each app server: {workers.reason}")
        return replace(target, count=workers.value)

    return [counted(target) for target in targets]


def _addressed(loaded: Loaded, order: Order) -> Order:
    """Returns the order with an address for each new server.

    The lab assigns addresses; elsewhere they must be given.
    """
    if loaded.is_lab and len(free := _free_example_addresses(loaded)) >= len(order.adds):
        return replace(order, adds=tuple((r, n, address or free.pop(0)) for r, n, address in order.adds))
    if loaded.is_lab:
        names = [*loaded.site.by_name, *(name for _, name, _ in order.adds)]
        network, numbers = lab_network(loaded.first.site.name), lab_host_numbers(loaded.first.state, names)
        return replace(order, adds=tuple((r, n, address or network.server(numbers[n])) for r, n, address in order.adds))
    for role, name, address in order.adds:
        if not address:
            hint = f"colonnade scale {role} --add {name}=10.0.0.33"
            raise UserError(name, "needs an address; nothing was changed", hint, exit_code=Exit.USAGE)
    return order


def _free_example_addresses(loaded: Loaded) -> list[str]:
    """Return the next addresses for a spec that has only those of examples, so that it names nobody's after `scale`."""
    written = str([loaded.written.get("servers"), loaded.written.get("vip")])
    taken = re.findall(r"\b\d+\.\d+\.\d+\.\d+\b", written)
    if not taken or not all(map(is_example_address, taken)):
        return []
    prefix, _, first = taken[0].rpartition(".")
    return [address for number in range(int(first), 255) if (address := f"{prefix}.{number}") not in taken]


def _file_to_edit(loaded: Loaded, order: Order) -> Path:
    """Returns the one file that sets what is to change: the spec, or the overlay of its environment."""
    tables: list[Keys] = [("servers", role) for role, *_ in (*order.adds, *order.removes)]
    tables += [("apps", app) for app in order.workers]
    tables += [("apps", app, "processes", process) for app, process in order.processes]
    names = {loaded.positions.value(table).file for table in tables} or {loaded.path.name}
    if len(names) > 1:
        raise UserError(" and ".join(sorted(names)), "would both change", "scale one role at a time")
    return loaded.path.with_name(names.pop())


def _drafted(file: Path, environment: str | None, drafts: dict[str, str]) -> Loaded:
    """Returns the spec as it would be. Positions in what is wrong with it are those of the draft."""
    try:
        return load(file, environment, drafts)
    except UserError as error:
        problem = f"{error.problem}; nothing was changed"
        raise UserError(error.where, problem, error.hint, detail=error.detail, exit_code=Exit.USAGE) from None


async def _require_no_restore(site: Site) -> None:
    """Refuses to edit the spec during an unfinished restore, which needs the spec as it is."""
    # Here, not above: a refusal needs no SSH.
    from colonnade.operations.opening.unfinished_restore import require_no_restore
    from colonnade.remote.fleet import open_fleet

    async with open_fleet(site.with_role(Role.DB), site.access) as fleet:
        await require_no_restore(site, fleet)
