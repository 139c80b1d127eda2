"""`colonnade scale`: more or fewer servers, or workers on each: the spec is edited, then applied."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from difflib import unified_diff
from pathlib import Path
from typing import Annotated

import typer

from colonnade.cli.common.confirmation import confirm
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import log
from colonnade.errors import Exit, UserError
from colonnade.model.site import Role, Site
from colonnade.spec import Loaded, load
from colonnade.spec import atomic_files as files
from colonnade.spec.environments import LAB
from colonnade.spec.lab_network import lab_host_numbers, lab_network
from colonnade.spec.scaling import Order, edited_text, parse_order, parse_target, require_enough
from colonnade.spec.toml.document import read_text

TargetsArgument = Annotated[
    list[str] | None,
    typer.Argument(help="ROLE=N, APP.workers=N, or ROLE alone before --add", metavar="[ROLE=N]...", show_default=False),
]
AddOption = Annotated[
    list[str] | None, typer.Option("--add", metavar="NAME=ADDRESS", help="a new server of the role; may be repeated")
]
RemoveOption = Annotated[
    list[str] | None, typer.Option("--remove", metavar="NAME", help="remove this server; may be repeated")
]


def scale(
    targets: TargetsArgument = None,
    add: AddOption = None,
    remove: RemoveOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
) -> None:
    """Add or remove servers. Edits the spec and applies it. In the lab it creates and deletes machines."""
    loaded = load(file, environment)
    order = _addressed(loaded, _parse_order(loaded, targets or [], add or [], remove or []))
    path = _role_name(loaded, order)
    before = read_text(path)
    after = edited_text(before, order, path.name, loaded.listed)
    if after == before:
        print(f"{loaded.site.name}: nothing to change in {path.name}")
    else:
        require_enough(loaded.site, _drafted(file, environment, {path.name: after}))
        _confirm(path, before, after, order, yes)
        _require_no_restore(loaded.site)
        files.rewrite(path, after.encode())
        log(f"{path.name} is changed; colonnade apply finishes the change if it is interrupted")
    _converge(file, environment, yes)


def _parse_order(loaded: Loaded, words: list[str], add: list[str], remove: list[str]) -> Order:
    if not (words or remove):
        raise UserError("", "nothing to scale", "colonnade scale app=3", exit_code=Exit.USAGE)
    apps = [app.name for app in loaded.site.apps]
    targets = [parse_target(word, apps, loaded.listed) for word in words]
    return parse_order(targets, dict(_pair(word) for word in add), remove, loaded.listed)


def _pair(word: str) -> tuple[str, str]:
    name, _, address = word.partition("=")
    return name, address


def _addressed(loaded: Loaded, order: Order) -> Order:
    """In the lab every address is the lab's. Elsewhere it must be given."""
    if loaded.environment == LAB:
        names = [*loaded.site.by_name, *(name for _, name, _ in order.adds)]
        network, seats = lab_network(loaded.site.name), lab_host_numbers(loaded.state, names)
        return replace(order, adds=tuple((r, n, address or network.server(seats[n])) for r, n, address in order.adds))
    for role, name, address in order.adds:
        if not address:
            hint = f"colonnade scale {role} --add {name}=10.0.0.33"
            raise UserError(name, "needs an address; nothing was changed", hint, exit_code=Exit.USAGE)
    return order


def _role_name(loaded: Loaded, order: Order) -> Path:
    """The one file that says what is to change: the spec, or the overlay of its environment."""
    tables = [("servers", role) for role, *_ in (*order.adds, *order.removes)]
    tables += [("apps", app) for app in order.workers]
    names = {loaded.positions.value(table).file for table in tables} or {loaded.path.name}
    if len(names) > 1:
        raise UserError(" and ".join(sorted(names)), "would both change", "scale one role at a time")
    return loaded.path.with_name(names.pop())


def _drafted(file: Path, environment: str | None, drafts: dict[str, str]) -> Site:
    """The site as it would be. Positions in what is wrong with it are those of the draft."""
    try:
        return load(file, environment, drafts).site
    except UserError as error:
        problem = f"{error.problem}; nothing was changed"
        raise UserError(error.where, problem, error.hint, detail=error.detail, exit_code=Exit.USAGE) from None


def _confirm(path: Path, before: str, after: str, order: Order, yes: bool) -> None:
    lines = unified_diff(before.splitlines(), after.splitlines(), path.name, path.name, n=0, lineterm="")
    log("\n".join(lines))
    for _, name in order.removes:
        log(f"{name} is drained, stopped and removed")
    if not yes:
        confirm(f"Write {path.name} and apply it?")


def _require_no_restore(site: Site) -> None:
    """Before the spec is edited: the restore needs it as it is."""
    from colonnade.apply.unfinished_restore import require_no_restore
    from colonnade.remote.fleet import open_fleet

    async def ask() -> None:
        async with open_fleet(site.with_role(Role.DB), site.access) as fleet:
            await require_no_restore(site, fleet)

    asyncio.run(ask())


def _converge(file: Path, environment: str | None, yes: bool) -> None:
    # Here, not above: a refusal needs neither SSH nor the lab.
    if environment == LAB:
        from colonnade.cli.lab import rescale

        rescale(file)
    else:
        from colonnade.cli.apply import reapply

        # Asks again: the plan may have more in it than was scaled.
        reapply(file, environment, yes)
