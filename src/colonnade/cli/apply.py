"""`colonnade apply`: brings the servers to the design."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.completion import app_names
from colonnade.cli.common.first_certificate import with_authority
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.output.plan import as_text
from colonnade.model.plurals import counted
from colonnade.operations import apply as operation
from colonnade.operations.apply_guards import Allowed, stated_intent
from colonnade.spec.checks.unanswered import refuse_unanswered

ReachableOption = Annotated[bool, typer.Option("--reachable", help="skip servers that cannot be reached")]
OverwriteOption = Annotated[
    bool, typer.Option("--overwrite", help="undo applied changes that this spec or this older colonnade lacks")
]
NewAppOption = Annotated[
    list[str] | None,
    typer.Option(
        "--new-app",
        metavar="APP",
        autocompletion=app_names,
        help="this app is new, and not a removed app under a new name",
    ),
]
CopiedOption = Annotated[
    list[str] | None,
    typer.Option(
        "--uploads-copied",
        metavar="APP",
        autocompletion=app_names,
        help="the new bucket of this app has a copy of its uploads",
    ),
]


def apply(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
    reachable: ReachableOption = False,
    overwrite: OverwriteOption = False,
    new_app: NewAppOption = None,
    uploads_copied: CopiedOption = None,
) -> None:
    """Configure the servers as the spec says. A serving site changes one failure domain at a time."""
    session = open_session(file, environment)
    refuse_unanswered(session.loaded.path)
    session = with_authority(session, yes=yes)
    intent = stated_intent(session.site, new_app or (), uploads_copied or ())
    allowed = Allowed(unreachable=reachable, overwrite=overwrite, intent=intent)
    show_applied(applied := asyncio.run(operation.apply(session, allowed, yes=yes)))
    if applied.stands_by:
        _begin_to_follow(session)
    elif session.site.partner and applied.plan.changes:
        log(f"next: apply {session.site.partner.option} too, so that {session.site.partner.name} has the same spec")


def _begin_to_follow(session: Session) -> None:
    """Restores the partner's backup on a standby that has no database to lose."""
    # Here, not above: few sites have a partner.
    from colonnade.cli.standby import follow
    from colonnade.operations.standby.stand_by import awaits_database

    if asyncio.run(awaits_database(session)):
        follow(session, yes=True)


async def converge(session: Session, yes: bool) -> None:
    show_applied(await operation.apply(session, yes=yes))


def show_applied(applied: operation.Applied) -> None:
    if applied.plan.changes:
        print(f"{applied.site.name}: applied {counted(len(applied.plan.changes), 'change')} in {applied.seconds:.1f} s")
    else:
        print(with_given_options(as_text(applied.site, applied.plan, applied.seconds, applied.servers)))
