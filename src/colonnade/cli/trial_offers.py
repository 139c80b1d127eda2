"""Decides on the lines that `try` offers to write: by the command's options, or by asking on the terminal."""

from __future__ import annotations

import asyncio
import os
import sys
import termios
from collections.abc import Collection
from contextlib import suppress

from colonnade.build.pythons import python_refusal
from colonnade.components.nftables.api import NftablesOptions
from colonnade.design.mail_ports import line_to_open, mail_port
from colonnade.errors import Exit, UserError
from colonnade.init.python.uploads import unshared_uploads
from colonnade.model.app import App
from colonnade.model.python_versions import DEBIANS
from colonnade.model.site import Site
from colonnade.spec import Loaded
from colonnade.trial.cures import CAUTIONS, Offer, is_accepted
from colonnade.trial.facts.errors import python_cure
from colonnade.trial.facts.fact import Cure, egress_advice


def require_known_keys(keys: Collection[str]) -> None:
    for key in keys:
        if key not in CAUTIONS:
            problem = f"expected one of {', '.join(CAUTIONS)}, got {key}"
            raise UserError("--accept", problem, "--fix writes all other keys", exit_code=Exit.USAGE)


async def decide(offer: Offer, *, fix: bool, accepted_keys: Collection[str], can_ask: bool) -> bool:
    """Returns whether the offer is to be written. Without an option and without a terminal, it is not."""
    if is_accepted(offer, fix=fix, accepted_keys=accepted_keys):
        return True
    if not can_ask:
        return False
    caution = f"\n  {offer.caution}." if offer.caution else ""
    return (await _read_answer(f"Write {offer.text}?{caution} [y/N]: ")).lower() in ("y", "yes")


async def _read_answer(question: str) -> str:
    """Reads a line from the terminal. The trial goes on meanwhile, and an edit cancels the question."""
    loop = asyncio.get_running_loop()
    terminal = sys.stdin.fileno()
    # What was typed before the question is no answer to it.
    termios.tcflush(terminal, termios.TCIFLUSH)
    print(question, end="", file=sys.stderr, flush=True)
    has_line = asyncio.Event()
    loop.add_reader(terminal, has_line.set)
    try:
        await has_line.wait()
    finally:
        loop.remove_reader(terminal)
        if not has_line.is_set():
            print(file=sys.stderr)
    return os.read(terminal, 1024).decode(errors="replace").strip()


def advice_of_check(spec: Loaded) -> list[Offer]:
    """Returns the lines in the warnings of `check`."""
    return [
        Offer(app.spec_name, cure, frozenset({cure.line}))
        for app in spec.site.apps
        for cure in _cures_of_check(spec.site, app)
    ]


def _cures_of_check(site: Site, app: App) -> list[Cure]:
    """Returns the cures that need no trial run: for unshared uploads, closed mail ports and the Python version."""
    cures = list[Cure]()
    if not app.uploads and (folder := unshared_uploads(app.path)):
        cures.append(Cure("uploads", folder))
    for name, value in app.env:
        if (port := mail_port(name, value)) and line_to_open(site, port):
            cures += egress_advice(site.option(NftablesOptions).egress, port).cures
    # The round reports a pyproject.toml that cannot be read.
    with suppress(UserError):
        refusal = None if app.image else python_refusal(app, app.python or DEBIANS)
        if refusal and (cure := python_cure(refusal)):
            cures.append(cure)
    return cures
