"""A session whose operator is at a terminal."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from colonnade.cli.common.confirmation import choose, confirm
from colonnade.cli.common.given_options import completion, with_given_options
from colonnade.cli.output.apply_progress import ApplyProgress
from colonnade.cli.output.live_area import print_progress
from colonnade.cli.output.plan import as_text, summary
from colonnade.cli.output.transfer_progress import TransferTable
from colonnade.model.plan import Plan
from colonnade.model.progress import Progress, WaitLine
from colonnade.operations.operator import Operator
from colonnade.operations.own_addresses import require_own_addresses
from colonnade.operations.session import Session, load_session
from colonnade.spec import Loaded

__all__ = ["Session", "check_addresses", "log", "lower_priority", "open_session", "print_json", "terminal"]

# Of 19; the servers' processes have 0.
NICENESS = 10
will_connect = False
"""Whether the command of this run needs the site's servers. `main` sets it, so that no verb can forget the check."""
opened: list[Loaded] = []
"""The specs with which this run may connect."""


def open_session(file: Path, environment: str | None, *, needs_code: bool = True) -> Session:
    """Loads a session for the terminal. If the command will connect, refuses addresses that may not be the site's."""
    session = load_session(file, environment, terminal(), needs_code=needs_code)
    check_addresses(session.loaded)
    return session


def check_addresses(loaded: Loaded) -> None:
    """Raise UserError if this run would connect to addresses that may be somebody else's."""
    if will_connect:
        require_own_addresses(loaded)
        opened.append(loaded)


def terminal() -> Operator:
    """Returns an Operator that prints to this terminal and asks there."""
    return Operator(
        log=log,
        confirm=confirm,
        choose=choose,
        show_plan=lambda preview: log(as_text(preview.site, preview.plan, preview.seconds, preview.servers)),
        show_summary=lambda plan: log(summary(plan)),
        apply_progress=_apply_progress,
        transfer_progress=TransferTable,
    )


@contextmanager
def _apply_progress(plan: Plan) -> Iterator[Progress]:
    with ApplyProgress(plan) as progress:
        yield replace(progress, note=lambda text: progress.note(_for_this_site(text)))


def _for_this_site(text: str) -> str:
    return text if isinstance(text, WaitLine) else with_given_options(text)


def lower_priority(session: Session) -> None:
    """Lowers this process's priority in the lab, where the site shares this computer and its requests come first."""
    if session.loaded.is_lab:
        os.nice(max(0, NICENESS - os.nice(0)))


def log(text: str) -> None:
    """Prints progress or a remark to standard error. Only data goes to standard output."""
    print_progress(_for_this_site(text))


def print_json(document: Any, *, ensure_ascii: bool = False) -> None:
    print(json.dumps(completion().in_document(document), indent=2, ensure_ascii=ensure_ascii))
