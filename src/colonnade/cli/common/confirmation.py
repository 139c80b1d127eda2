"""Asks before something that cannot be taken back."""

from __future__ import annotations

import signal
import sys

import typer

from colonnade.errors import UserError
from colonnade.operations.operator import refuse


def confirm(question: str) -> None:
    """UserError if the operator declines or cannot be asked."""
    if not sys.stdin.isatty():
        refuse(question)
    # asyncio would only end the task, which waits for the answer.
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        agreed = typer.confirm(question, err=True)
    finally:
        signal.signal(signal.SIGINT, before)
    if not agreed:
        raise UserError("", "not confirmed, so this was not done")
