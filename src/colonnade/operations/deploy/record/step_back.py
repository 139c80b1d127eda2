"""Finds out whether a deploy or a rollback would undo a repair, and says so before anything changes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from colonnade.model.app import App
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.record.history import last_live, rollback_from
from colonnade.operations.operator import Operator
from colonnade.spec.commits import lacks_commit


@dataclass(frozen=True, slots=True)
class StepBack:
    problem: str
    hint: str
    question: str


async def announce(operator: Operator, *steps: StepBack | None, ask: bool) -> None:
    """Logs a warning for each step. With `ask`, raises UserError unless the operator agrees to all of them."""
    real = [step for step in steps if step]
    for step in real:
        operator.log(f"warning: {step.problem}")
        operator.log(f"  {step.hint}")
    if real and ask:
        await operator.ask(real[0].question)


def return_of_rolled_back(state: AppState, release: str) -> StepBack | None:
    """Describes a rollback to a release that was itself rolled back. An unfinished rollback has said so already."""
    if state.unfinished(release) or not (line := rollback_from(state.history, release)):
        return None
    were_live = {entry["release"] for entry in state.history if entry["result"] == "live"} - {state.live}
    others = [name for name in last_live(state.history, state.kept) if name in were_live]
    older = next((name for name in others if not rollback_from(state.history, name)), None)
    return StepBack(
        f"release {release} was itself rolled back, by {line['who']} at {line['at']}",
        f"to go further back: colonnade rollback {older}" if older else "the servers keep no older release",
        f"Make {release} live again?",
    )


def older_checkout(app: App, state: AppState, release: str) -> StepBack | None:
    """Describes a deploy from a checkout that lacks the commit of the live release."""
    live = _live_record(state)
    revision = str(live.get("revision") or "").removesuffix("-dirty")
    if release == state.live or not revision or not lacks_commit(app.path, revision):
        return None
    return StepBack(
        f"{app.spec_name}: this checkout lacks commit {revision}, which is live as release {state.live}",
        f"{live['who']} made it live at {live['at']}; to keep its changes, merge them first: git pull",
        "Deploy without that commit?",
    )


def _live_record(state: AppState) -> Mapping[str, Any]:
    """Returns the last line with which the live release became live. Several commits can give the same release."""
    lines = (line for line in reversed(state.history) if line["result"] == "live" and line["release"] == state.live)
    return next((line for line in lines if line.get("revision")), state.kept.get(state.live, {}))
