"""What data and a bulk writer add to the write outage when the primary's server is lost. On a lab that runs."""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path

from bench.command import colonnade
from bench.lab_site import why_not
from bench.row import Row, at_most, skipped

DATA = "2GB"


def failover_with_data(spec: Path) -> Iterable[Row]:
    target = f"write outage with {DATA} to that without"
    if why := why_not(spec):
        yield skipped(target, why)
        return
    runs = [_measures(spec), _measures(spec, "--data", DATA)]
    empty, full = (run.get("longest_write_gap") for run in runs)
    if not (empty and full):
        yield skipped(target, "a drill has measured nothing: see its report")
        return
    yield at_most(target, full / empty, 2, "times", remark=f"{full:.1f} s to {empty:.1f} s")
    yield Row("  acknowledged writes that were lost", ", ".join(str(run.get("lost")) for run in runs))


def _measures(spec: Path, *words: str) -> dict[str, float | None]:
    done = colonnade("drill", "run", "primary-lost", "-f", str(spec), "-e", "lab", "-o", "json", *words)
    drills = json.loads(done.output or "{}").get("drills", ())
    return {measure["name"]: measure["value"] for drill in drills for measure in drill["runs"][0]["measures"]}
