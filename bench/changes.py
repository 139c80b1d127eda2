"""What a restart, a changed variable and a changed line take, beyond the start of the worker itself.

On the lab of a spec with one server. The canary's wait is subtracted, and the spec needs `watch = 0`.
The app is changed in a copy of its folder.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from statistics import median

import tomlkit

from bench.command import colonnade
from bench.deploy import change, copied
from bench.lab_site import why_not
from bench.row import Row, at_most, skipped
from bench.worker_start import medians
from colonnade.cli.common.session import open_session

TARGET = "changes, beyond a worker's start"
ROUNDS = 3


def measured(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped(TARGET, why)
        return
    with copied(spec) as copy:
        session = open_session(copy, "lab")
        app = session.site.apps[0]
        if len(session.site.servers) > 1 or app.processes:
            yield skipped(TARGET, "needs a spec of one server, whose first app has no processes")
            return
        (start,) = asyncio.run(medians(session.site, (app,)))
        original = copy.read_text()

        def set_variable() -> None:
            document = tomlkit.parse(original)
            document["apps"][app.spec_name].setdefault("env", {})["BENCH"] = str(time.time())
            copy.write_text(tomlkit.dumps(document))

        for name, limit, prepare, words in (
            ("`restart`", 3, lambda: None, ("restart", "--app", app.name)),
            ("a changed variable", 3, set_variable, ("apply", "--yes")),
            ("a changed line of Python", 5, lambda: change(session), ("deploy", "--app", app.name)),
        ):
            seconds = median(_seconds(copy, prepare, words) for _ in range(ROUNDS)) - app.canary
            remark = f"{seconds:.1f} s to {start:.2f} s, medians"
            yield at_most(f"{name}, beyond a worker's start", seconds - start, limit, "s", 1, remark)
        _seconds(copy, lambda: copy.write_text(original), ("apply", "--yes"))


def _seconds(spec: Path, prepare: Callable[[], object], words: tuple[str, ...]) -> float:
    prepare()
    done = colonnade(*words, "-f", str(spec), "-e", "lab")
    if done.code:
        raise SystemExit(done.errors)
    return done.seconds
