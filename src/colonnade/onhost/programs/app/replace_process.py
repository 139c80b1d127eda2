"""replace-process APP UNIT…: restarts instances of processes gracefully, with the generation that they have."""

from __future__ import annotations

import sys

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps.background import replace_instances
from colonnade.onhost.steps.candidates import read_candidate
from colonnade.onhost.steps.release_state import one_at_a_time


def main(app: str, *units: str) -> None:
    try:
        with one_at_a_time():
            # The watcher asks again after the deploy.
            if not read_candidate(app):
                replace_instances(app, units)
    except Failed as failed:
        sys.exit(f"replace-process: {failed.problem}")
