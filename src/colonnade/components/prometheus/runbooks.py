"""What an alert says about its runbook."""

from __future__ import annotations

import json
from functools import cache
from pathlib import Path

# scripts/reference writes it from docs/runbooks, which an installed colonnade does not have.
STEPS = Path(__file__).with_name("runbook_steps.json")


def runbook_annotations(alert: str, runbooks: str) -> dict[str, str]:
    """The runbook's address. Nobody can open a relative one from a mail, so then the alert has the steps too."""
    link = {"runbook_url": f"{runbooks}/{alert}.md"}
    if runbooks.startswith(("https://", "http://")) or alert not in _steps():
        return link
    return {**link, "steps": "\n".join(_steps()[alert])}


@cache
def _steps() -> dict[str, list[str]]:
    steps: dict[str, list[str]] = json.loads(STEPS.read_text(encoding="utf-8"))
    return steps
