"""`colonnade scale`: more or fewer servers, or workers on each: the spec is edited, then applied."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path
from typing import Annotated

import typer

from colonnade.cli.common.completion import server_names
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import check_addresses, log, open_session, terminal
from colonnade.errors import Exit, UserError
from colonnade.operations.scale import Draft, draft_edit, with_fitting_workers, write_edit
from colonnade.operations.session import session_of
from colonnade.spec import Loaded, load
from colonnade.spec.scaling import Target, parse_order, parse_target

TargetsArgument = Annotated[
    list[str] | None,
    typer.Argument(
        help="ROLE=N, APP.workers=N or =auto, APP.PROCESS=N, or ROLE alone before --add",
        metavar="[ROLE=N]...",
        show_default=False,
    ),
]
AddOption = Annotated[
    list[str] | None, typer.Option("--add", metavar="NAME=ADDRESS", help="a new server of the role; may be repeated")
]
RemoveOption = Annotated[
    list[str] | None,
    typer.Option("--remove", metavar="NAME", autocompletion=server_names, help="remove this server; may be repeated"),
]


def scale(
    targets: TargetsArgument = None,
    add: AddOption = None,
    remove: RemoveOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
) -> None:
    """Add or remove servers, workers or processes. Edits and applies the spec. In the lab it makes the machines."""
    loaded = load(file, environment)
    parsed = _parse_targets(loaded, targets or [], remove or [])
    check_addresses(loaded)
    if any(target.app and target.count is None for target in parsed):
        parsed = with_fitting_workers(open_session(file, environment), parsed)
    order = parse_order(parsed, dict(_split_name_and_address(word) for word in add or []), remove or [], loaded.listed)
    draft = draft_edit(file, loaded, order, log)
    if not draft.is_edit:
        print(f"{loaded.site.name}: nothing to change in {draft.path.name}")
    elif sys.stdin.isatty() and not (yes or loaded.is_lab):
        _ask_with_plan(loaded, draft)
        return
    else:
        # A lab has no plan to show until its new machines exist.
        write_edit(loaded, draft, terminal(), yes=yes)
    _converge(file, loaded, yes)


def _ask_with_plan(loaded: Loaded, draft: Draft) -> None:
    """Shows the plan for the edited spec, which may have more in it than was scaled. Then asks, writes and applies."""
    # Here, not above: a refusal needs no SSH.
    from colonnade.cli.apply import show_applied
    from colonnade.operations.apply import apply, show_apply

    check_addresses(draft.loaded)
    session = session_of(draft.loaded, terminal())
    plan = asyncio.run(show_apply(session))
    write_edit(loaded, draft, session.operator, yes=False)
    show_applied(asyncio.run(apply(session, agreed=plan)))


def _parse_targets(loaded: Loaded, words: list[str], remove: list[str]) -> list[Target]:
    if not (words or remove):
        raise UserError("", "nothing to scale", "colonnade scale app=3", exit_code=Exit.USAGE)
    apps = {app.spec_name: [process.name for process in (*app.processes, *app.stopped)] for app in loaded.site.apps}
    return [parse_target(word, apps, loaded.listed) for word in words]


def _split_name_and_address(word: str) -> tuple[str, str]:
    name, _, address = word.partition("=")
    return name, address


def _converge(file: Path, loaded: Loaded, yes: bool) -> None:
    """Applies the edited spec. In the lab it also starts and stops machines."""
    # Here, not above: a refusal needs neither SSH nor the lab.
    if loaded.is_lab:
        from colonnade.cli.lab import rescale

        rescale(file, loaded.environment)
    else:
        from colonnade.cli.apply import converge

        asyncio.run(converge(open_session(file, loaded.environment), yes))
