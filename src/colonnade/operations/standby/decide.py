"""The remaining steps of a takeover, from the situation alone. Pure. So a command that is run again goes on.

RECORD is the point of no return. Before it, the old site has stopped or is lost, and nothing runs on the new site.
After it, only the new site can serve, and no step before its start needs the bucket or the old site.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum, auto

from colonnade.errors import Exit, UserError
from colonnade.onhost.steps.takeover_record import NO_SUCH_BUCKET, Takeover
from colonnade.operations.standby.situation import Situation, Stage

AGAIN = "run the command again"
LOST = "colonnade take-over --lost"


class Step(Enum):
    # A planned takeover.
    CHECK_PLANNED = auto()
    WIND_DOWN = auto()
    STOP_SERVING = auto()
    CONVERT = auto()
    RELEASE_PARTNER = auto()
    # After a loss.
    REPLAY_ARCHIVE = auto()
    TRY_REPLAY = auto()
    FREEZE = auto()
    CHECK_LOST = auto()
    FORGET_OLD_STATE = auto()
    STOP_PARTNER = auto()
    AWAIT_FENCE = auto()
    # Both kinds.
    APPLY = auto()
    FETCH_RELEASES = auto()
    TRY_RELEASES = auto()
    SEND_RELEASES = auto()
    BEGIN = auto()
    RECORD = auto()
    INFORM_PARTNER = auto()
    CHOOSE_PRIMARY = auto()
    PROMOTE = auto()
    START_APPS = auto()
    ADMIT_VISITORS = auto()
    OPEN_ARCHIVE = auto()
    SAVE_RELEASES = auto()
    BACK_UP = auto()
    RAISE_FAILURES = auto()
    FINISH = auto()
    END_WITHOUT_BACKUP = auto()
    REQUIRE_ANSWERS = auto()
    # On the site that the record names, while its partner has not finished a takeover.
    CONFIRM_CALL_OFF = auto()
    OVERRULE_PARTNER = auto()
    SERVE_AGAIN = auto()


@dataclass(frozen=True)
class Request:
    """The options of the command."""

    lost: bool = False
    without_bucket: bool = False
    ignore_checks: bool = False
    yes: bool = False


def with_implied_options(situation: Situation, request: Request) -> Request:
    """Adds --without-bucket to --lost if the operator is going to be asked, or if there is no bucket to wait for."""
    if not (request.lost and situation.own.follows and situation.bucket_problem):
        return request
    if request.yes and NO_SUCH_BUCKET not in situation.bucket_problem:
        return request
    return replace(request, without_bucket=True)


def remaining_steps(situation: Situation, request: Request) -> list[Step]:
    """Returns the steps after which the own site serves. Raises UserError if it cannot get there."""
    this_site, takeover = situation.own, situation.takeover
    if not situation.is_chosen or this_site.stage is Stage.RESTORED:
        return _new_takeover(situation, request)
    if takeover and this_site.stage is Stage.BEGUN:
        return [
            *_fetch_again(situation),
            *_start_database(situation, takeover),
            *_steps_after_promotion(situation, takeover["lost"]),
        ]
    if this_site.follows:
        return _new_takeover(situation, request)
    if this_site.is_marked or this_site.stage is Stage.HANDS_OVER:
        return _call_off(situation, request)
    if takeover and this_site.stage is Stage.DATABASE_RUNS:
        return [*_fetch_again(situation), *_steps_after_promotion(situation, takeover["lost"])]
    return [Step.RAISE_FAILURES, Step.REQUIRE_ANSWERS]


def _new_takeover(situation: Situation, request: Request) -> list[Step]:
    """Returns all steps of a takeover that has not begun. Raises UserError if this site cannot take over."""
    this_site, partner = situation.own, situation.partner
    _require_partner_finished(situation)
    if not this_site.follows:
        problem = f"does not follow {partner.name}, so it cannot take over"
        raise UserError(this_site.name, problem, "to make it the standby: colonnade stand-by")
    # At the stage BEGUN, an earlier record that names the site would count as this takeover's record.
    before, after = ([], [Step.BEGIN]) if situation.is_chosen else ([Step.BEGIN], [])
    if request.lost:
        prepare, stop = _prepare_lost(situation, request), [Step.STOP_PARTNER]
        wait = [Step.AWAIT_FENCE, _last_replay(situation)]
    else:
        _require_both(situation)
        prepare = [Step.FETCH_RELEASES, Step.CHECK_PLANNED, Step.APPLY, Step.SEND_RELEASES]
        stop, wait = [*([] if partner.is_marked else [Step.WIND_DOWN]), Step.STOP_SERVING, Step.CONVERT], []
    decide = [*before, *stop, Step.RECORD, *after, Step.INFORM_PARTNER]
    return [
        *prepare,
        *decide,
        *wait,
        Step.CHOOSE_PRIMARY,
        Step.PROMOTE,
        *_steps_after_promotion(situation, request.lost),
    ]


def _require_partner_finished(situation: Situation) -> None:
    """Raises UserError if the record names the partner, whose database does not run yet."""
    partner = situation.partner
    if not situation.is_chosen and not situation.own.follows and partner.stage in (Stage.BEGUN, Stage.RESTORED):
        problem = "has been chosen to serve, and has not finished its takeover"
        raise UserError(partner.name, problem, f"run take-over {partner.option}")


def _require_both(situation: Situation) -> None:
    """Raises UserError unless the bucket and all servers of the partner answer, as a planned takeover needs."""
    partner, problem = situation.partner, situation.bucket_problem
    if partner.silent:
        hint = f"bring them back; to take over without them: {LOST}"
        problem = f"{', '.join(partner.silent)} cannot be reached; nothing was changed"
        raise UserError(partner.name, problem, hint, exit_code=Exit.UNREACHABLE)
    if problem:
        hint = f"{AGAIN} when the bucket answers: it carries the last commits"
        raise UserError("backups.bucket", problem, _joined(hint, _to_call_off(situation)))


def _prepare_lost(situation: Situation, request: Request) -> list[Step]:
    """Returns the steps that prepare a takeover from a lost site. Raises if the bucket is needed and unusable."""
    if not request.without_bucket:
        if situation.bucket_problem:
            raise UserError("backups.bucket", situation.bucket_problem, _joined(AGAIN, _WITHOUT_BUCKET))
        read = [Step.REPLAY_ARCHIVE, Step.FETCH_RELEASES]
    else:
        read = [Step.FREEZE] if situation.bucket_problem else [Step.TRY_REPLAY, Step.TRY_RELEASES]
    return [*read, Step.CHECK_LOST, Step.APPLY, Step.SEND_RELEASES, Step.FORGET_OLD_STATE]


def _last_replay(situation: Situation) -> Step:
    """Returns the step that ends the replay.

    After the record, more WAL is a bonus: the followers have all that the question has promised.
    """
    return Step.FREEZE if situation.bucket_problem else Step.TRY_REPLAY


def _fetch_again(situation: Situation) -> list[Step]:
    return [] if situation.bucket_problem else [Step.TRY_RELEASES, Step.SEND_RELEASES]


def _start_database(situation: Situation, takeover: Takeover) -> list[Step]:
    """Returns the steps that give this site a primary."""
    if situation.own.has_chosen_primary:
        return [Step.PROMOTE]
    # Nothing says for how long the bucket has had the record, so the wait begins anew.
    wait = [Step.AWAIT_FENCE, _last_replay(situation)] if takeover["lost"] else []
    return [*wait, Step.CHOOSE_PRIMARY, Step.PROMOTE]


def _steps_after_promotion(situation: Situation, lost: bool) -> list[Step]:
    """Returns the steps after the promotion: start the apps, admit visitors and, with a bucket, back up."""
    start = [Step.START_APPS, Step.ADMIT_VISITORS, *([] if lost else [Step.RELEASE_PARTNER])]
    if situation.bucket_problem:
        return [*start, Step.END_WITHOUT_BACKUP]
    # The site's folder in the bucket still has its earlier term, and the backup is the long wait.
    renew_folder = [Step.OPEN_ARCHIVE, Step.SAVE_RELEASES, Step.BACK_UP]
    return [*start, *renew_folder, Step.RAISE_FAILURES, Step.FINISH, Step.REQUIRE_ANSWERS]


def _call_off(situation: Situation, request: Request) -> list[Step]:
    """Returns the steps that call off the partner's takeover. Raises if its state is unknown and not overruled."""
    partner = situation.partner
    if situation.bucket_problem and partner.silent and not request.without_bucket:
        problem = f"neither {', '.join(partner.silent)} nor the bucket says whether it has taken over"
        hint = f"{AGAIN} when one of them answers; if you know that it has not: colonnade take-over --without-bucket"
        raise UserError(partner.name, problem, hint, detail=situation.bucket_problem, exit_code=Exit.UNREACHABLE)
    # The bucket may have the partner's record. Then only this record on the partner's servers keeps them from using it.
    inform = Step.OVERRULE_PARTNER if situation.bucket_problem else Step.INFORM_PARTNER
    return [Step.CONFIRM_CALL_OFF, Step.RECORD, inform, Step.SERVE_AGAIN, Step.REQUIRE_ANSWERS]


def stage_of_standby(situation: Situation) -> Stage | None:
    """Returns the stage that `stand-by` leaves on the own site. Raises UserError if the site must keep its data."""
    this_site, partner = situation.own, situation.partner
    if not all(server["knows_partner"] for server in this_site.servers.values()):
        raise UserError(this_site.name, "does not know its partner yet", "colonnade apply")
    _require_partner_finished(situation)
    if situation.bucket_problem:
        stopped = "" if situation.is_chosen else f"{this_site.name} takes no writes, and "
        hint = f"{AGAIN} when the bucket answers: {stopped}the backups of {partner.name} are there"
        raise UserError("backups.bucket", situation.bucket_problem, hint)
    if not situation.is_chosen:
        return None
    # No app has written yet.
    if situation.takeover and this_site.stage in (Stage.BEGUN, Stage.RESTORED):
        return Stage.RESTORED
    problem = f"is the site that serves, and {partner.name} has not taken over; nothing was changed"
    raise UserError(this_site.name, problem, f"run take-over {partner.option} first")


def next_record(situation: Situation, request: Request, now: float) -> Takeover:
    """Returns the record that names the own site. It also beats a record that only a silent bucket has."""
    last = situation.takeover["number"] if situation.takeover else 0
    number = last + (2 if situation.bucket_problem else 1)
    # A call-off loses nothing, whatever its options are.
    lost = request.lost and situation.own.follows
    return {"number": number, "serving": situation.own.name, "at": now, "lost": lost}


def way_out(situation: Situation, request: Request, remaining: list[Step]) -> str:
    """Returns what leads to a site that serves after the first of the remaining steps has failed, or nothing."""
    step = remaining[0]
    if Step.SERVE_AGAIN in remaining:
        refuses = "if the bucket keeps failing: colonnade take-over --without-bucket"
        return _joined(AGAIN, refuses if step is Step.RECORD and not request.without_bucket else "")
    if Step.RECORD not in remaining:
        return AGAIN if Step.ADMIT_VISITORS in remaining else ""
    if request.lost:
        needs_bucket = step in (Step.REPLAY_ARCHIVE, Step.FETCH_RELEASES, Step.RECORD) and not request.without_bucket
        return _joined(AGAIN, _WITHOUT_BUCKET) if needs_bucket else ""
    has_paused = step in (Step.WIND_DOWN, Step.STOP_SERVING, Step.CONVERT, Step.RECORD)
    return _joined(AGAIN, _call_off_hint(situation)) if has_paused else _to_call_off(situation)


_WITHOUT_BUCKET = f"to go on without the writes and releases that only the bucket has: {LOST} --without-bucket"


def _to_call_off(situation: Situation) -> str:
    """Returns how to call off a takeover that an earlier run has begun, or nothing."""
    partner = situation.partner
    return _call_off_hint(situation) if partner.is_marked or partner.stage is Stage.HANDS_OVER else ""


def _call_off_hint(situation: Situation) -> str:
    return f"to let {situation.partner.name} serve again, run take-over {situation.partner.option}"


def _joined(*hints: str) -> str:
    """Joins the hints that are not empty."""
    return "; ".join(filter(None, hints))
