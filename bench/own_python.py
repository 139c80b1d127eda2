"""The deploy of a changed line with an app's own Python, against the same deploy with Debian's.

One server has the same app twice, and the two apps take turns. Both have Python 3.13, so only its origin differs.
"""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Iterable
from pathlib import Path
from statistics import median

from bench.command import colonnade, seconds_of
from bench.growth import APP
from bench.row import Row, at_most, skipped

TARGET = "deploy of a changed line, own Python against Debian's"
ROUNDS = 7
SPEC = """name = "bench-python"
domain = "debians.example.com"
servers.all.a = "203.0.113.2"
[apps]
debians = { path = "app", asgi = "pages:app", health = "/healthz", canary = 0 }
own = { path = "app", asgi = "pages:app", health = "/healthz", canary = 0, host = "own.example.com", python = "3.13" }
"""


def compared(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(TARGET, "the lab needs root")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
        shutil.copytree(APP, Path(folder, "app"), ignore=shutil.ignore_patterns(".*", "*.age", "*.toml"))
        spec = Path(folder, "colonnade.toml")
        spec.write_text(SPEC)
        try:
            seconds_of("lab", "up", "-f", str(spec))
            rounds = [_round(spec, number) for number in range(ROUNDS)]
        finally:
            colonnade("lab", "down", "-f", str(spec))
    own, debians = (median(seconds[app] for seconds in rounds) for app in ("own", "debians"))
    yield at_most(TARGET, own / debians, 1.1, "times", 2, f"{own:.1f} s to {debians:.1f} s, medians of {ROUNDS}")


def _round(spec: Path, number: int) -> dict[str, float]:
    with (spec.parent / "app/pages.py").open("a") as source:
        source.write(f"# {number}\n")
    apps = ("own", "debians") if number % 2 else ("debians", "own")
    return {app: seconds_of("deploy", "--app", app, "-e", "lab", "-f", str(spec)) for app in apps}
