"""Drills by the command on a lab site."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from tests.lab.sites import LabSite

# Printed with the result of each run, so that a failure can be repeated.
SEED = "7"


def drilled(site: LabSite, folder: Path, *words: str) -> dict[str, Any]:
    """The report of a run, whatever its verdict: two busy cores may well miss a budget of seconds."""
    done = site.run(
        "drill", "run", *words, "-e", "lab", "--seed", SEED, "-o", "json", "--report", str(folder), check=False
    )
    assert done.returncode in (0, 1), done.stderr
    found: dict[str, Any] = json.loads(done.stdout)
    print(json.dumps([drill["reasons"] for drill in found["drills"]]))
    return found


def recovered_run(site: LabSite, folder: Path, *words: str) -> dict[str, Any]:
    """The single run of one drill, which has ended with a site that serves."""
    (drill,) = drilled(site, folder, *words)["drills"]
    run: dict[str, Any]
    (run,) = drill["runs"]
    assert run["error"] == "" and run["looks"][-1]["verdict"] == "serving"
    return run


def event_times(run: dict[str, Any], text: str) -> list[float]:
    return [event["at"] for event in run["events"] if event["text"].startswith(text)]
