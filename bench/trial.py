"""`colonnade try`: its first start against `lab up` of one server, and a round against a worker's own start."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from statistics import median
from time import monotonic

from bench.command import COLONNADE, ENVIRONMENT, colonnade
from bench.growth import APP
from bench.row import Row, at_most, skipped

FIRST, ROUND = "first start of `try` against `lab up`", "a round, beyond the worker's own start"
ROUNDS = 5
# In the trial's sandbox, and not traced. Prints the seconds until the first healthy answer.
OWN_START = """
import subprocess, time, urllib.request
began = time.monotonic()
words = "python -m granian --interface asgi --port 18000 pages:app".split()
worker = subprocess.Popen(words, stdout=subprocess.DEVNULL)
while time.monotonic() - began < 60:
    try:
        urllib.request.urlopen("http://127.0.0.1:18000/healthz")
        print(time.monotonic() - began)
        break
    except OSError:
        time.sleep(0.02)
worker.terminate()
"""


def compared(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(FIRST, "the lab needs root")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
        shutil.copytree(APP, folder, ignore=shutil.ignore_patterns(".*", "*.age"), dirs_exist_ok=True)
        spec = Path(folder, "colonnade.toml")
        spec.write_text(spec.read_text().replace('name = "bench"', 'name = "bench-trial"'))
        # It fills the caches of the build, and makes the image.
        colonnade("try", "-f", str(spec))
        first, rounds, own = _trial(spec)
        yield at_most(ROUND, rounds - own, 5, "s", 1, f"{rounds:.1f} s to {own:.1f} s, medians of {ROUNDS}")
        try:
            up = colonnade("lab", "up", "-f", str(spec))
        finally:
            colonnade("lab", "down", "-f", str(spec))
    if up.code:
        yield Row(FIRST, "failed: lab up", ok=False)
        return
    yield at_most(FIRST, first / up.seconds, 0.5, "times", remark=f"{first:.0f} s to {up.seconds:.0f} s")


def _trial(spec: Path) -> tuple[float, float, float]:
    """Returns the seconds of the first start, of a round after a changed line, and of a worker's own start."""
    words, began = [COLONNADE, "try", "--stay", "-f", spec], monotonic()
    with subprocess.Popen(words, text=True, env=ENVIRONMENT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as trial:
        try:
            lines, rounds, own = iter(trial.stdout or ()), [], []
            first = _until_answer(lines) - began
            for number in range(ROUNDS):
                began = monotonic()
                with spec.with_name("pages.py").open("a") as source:
                    source.write(f"# {number}\n")
                rounds.append(_until_answer(lines) - began)
                command = shlex.join(["python", "-c", OWN_START])
                own.append(float(colonnade("try", "-f", str(spec), "--run", command).output))
        finally:
            trial.terminate()
            trial.communicate()
    return first, median(rounds), median(own)


def _until_answer(lines: Iterator[str]) -> float:
    """Returns the moment at which the workers answered, once their round has ended."""
    moments = []
    for line in lines:
        if " answers after " in line:
            moments.append(monotonic())
        if ": visited " in line:
            break
    assert moments, "the workers did not answer"
    return moments[0]
