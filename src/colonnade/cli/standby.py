"""`colonnade stand-by` and `colonnade take-over`: which of two sites serves."""

from __future__ import annotations

import asyncio
from time import perf_counter, time
from typing import Annotated

import typer

from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.errors import Exit, UserError
from colonnade.model.durations import describe_length
from colonnade.operations.serving_site import partner_session, require_partner
from colonnade.operations.standby import rehearsal, texts
from colonnade.operations.standby import stand_by as standing_by
from colonnade.operations.standby import take_over as taking_over
from colonnade.operations.standby.decide import Request
from colonnade.operations.visit import Visit

LostOption = Annotated[
    bool, typer.Option("--lost", help="without the other site; loses its last writes and its Valkey")
]
WithoutBucketOption = Annotated[
    bool,
    typer.Option("--without-bucket", help="go on if the bucket fails; loses the writes and releases that only it has"),
]
IgnoreChecksOption = Annotated[
    bool, typer.Option("--ignore-checks", help="only warn of what doctor would find, as --lost does")
]
RehearseOption = Annotated[
    bool, typer.Option("--rehearse", help="only start the apps on a throwaway copy, and say how long a takeover takes")
]


def stand_by(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None, yes: YesOption = False) -> None:
    """Let this site follow its partner. Replaces its database, and first exports commits that the partner lacks."""
    follow(open_session(file, environment), yes=yes)


def follow(session: Session, *, yes: bool) -> None:
    """Makes the site follow its partner, and prints the age of the last replayed commit."""
    replayed = asyncio.run(standing_by.stand_by(session, yes=yes))
    age = describe_length(max(0, time() - replayed))
    print(f"{session.site.name} follows {require_partner(session).name}; the last replayed commit is {age} old")


def take_over(
    lost: LostOption = False,
    rehearse: RehearseOption = False,
    without_bucket: WithoutBucketOption = False,
    ignore_checks: IgnoreChecksOption = False,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Let this standby serve instead of its partner. Without --lost, no write is lost."""
    if lost and rehearse:
        raise UserError("--rehearse", "cannot be combined with --lost", "leave --lost out", exit_code=Exit.USAGE)
    session, started = open_session(file, environment), perf_counter()
    name, partner = session.site.name, require_partner(session)
    if rehearse:
        times = asyncio.run(rehearsal.rehearse_takeover(session, ignore_checks=ignore_checks))
        print("\n".join(texts.after_rehearsal(name, times)))
        return

    def on_switched() -> None:
        print(*texts.dns_steps(session.site), sep="\n", flush=True)

    def on_serving(visit: Visit) -> None:
        if visit.answered:
            print(f"visitors get {' and '.join(visit.answered)}, after {perf_counter() - started:.0f} s", flush=True)

    request = Request(lost=lost, without_bucket=without_bucket, ignore_checks=ignore_checks, yes=yes)
    outcome = asyncio.run(taking_over.take_over(session, request, on_switched, on_serving))
    print(with_given_options(str(outcome.visit)))
    if outcome.has_taken_over:
        print(f"{name} has taken over. Commands reach it {session.loaded.option}.")
        if session.layout().postgres == partner_session(session).layout().postgres:
            log(f"To make {partner.name} its standby, run stand-by {partner.option}.")
    else:
        print(f"{name} is the site that serves")
