"""Times the chosen cases with the small and the large input, and judges the aims."""

from __future__ import annotations

import os
import shlex
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from fnmatch import fnmatch
from pathlib import Path
from statistics import median

from bench.command import Run
from bench.commands import prepare
from bench.commands.cases import PARTS, Case
from bench.commands.sites import Failed, Site
from bench.row import Row, at_most, skipped

SCALES = (1, 10)
LONGEST_SILENCE = 2


def chosen_cases(patterns: Sequence[str]) -> list[Case]:
    """Returns the cases whose part has one of these names, or whose row matches. Without a pattern, all cases."""
    return [
        case
        for part, cases in PARTS.items()
        for case in cases
        if not patterns or any(word == part or fnmatch(case.name.replace("`", ""), word) for word in patterns)
    ]


def timed(cases: Sequence[Case], scales: Sequence[int], work: Path | None) -> Iterator[Row]:
    """In the folder `work`, the inputs and the labs stay for the next run."""
    with ExitStack() as stack:
        folder = work or Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="colonnade-bench-")))
        used = set[Site]()
        for case in cases:
            if os.geteuid() != 0 and case.kind != "local":
                yield skipped(case.name, "the lab needs root")
                continue
            sites = [Site(folder.resolve(), case.kind, scale) for scale in scales]
            for site in set(sites) - used:
                used.add(site)
                site.write()
                site.remove_if_broken()
                if not work:
                    stack.callback(site.stop)
            yield from _rows(case, sites)


def _rows(case: Case, sites: Sequence[Site]) -> Iterator[Row]:
    """Yields a row for each input, a row for each aim, and how the large input compares with the small one."""
    runs = []
    for site in sites:
        name = f"{case.name} ({'large' if site.scale > 1 else 'small'})"
        try:
            done, yardstick = _measure(case, site, is_largest=site == sites[-1])
        except Failed as failure:
            yield Row(name, f"failed: {failure}", ok=False)
            continue
        runs.append(done)
        times = f"{done.first_output:.1f} s, first; {done.seconds:.1f} s, {done.cpu:.1f} s of processor"
        yield at_most(name, done.silence, LONGEST_SILENCE, "s", 1, f"silent; {times}, {done.memory:.0f} MB")
        if case.aim and yardstick:
            remark = f"{done.seconds:.1f} s to {yardstick:.1f} s"
            yield at_most(
                f"  against {case.aim.yardstick}", done.seconds / yardstick, case.aim.times, "times", 2, remark
            )
            if case.aim.megabytes:
                yield at_most("  memory", done.memory, case.aim.megabytes, "MB", 0)
    if len(runs) == len(SCALES):
        small, large = runs
        time, memory = large.seconds / small.seconds, large.memory / small.memory
        yield Row(
            "  large against small",
            f"{time:.1f} times as long, {memory:.1f} times the memory",
            "10 times",
            max(time, memory) <= 10,
        )


def _measure(case: Case, site: Site, *, is_largest: bool) -> tuple[Run, float]:
    """Returns the run with the median time, and the yardstick's median, or 0. The two take turns."""
    if case.command == "lab up":
        site.stop()
    else:
        site.start()
    runs, yardsticks = [], []
    for _ in range(case.rounds):
        for step in case.before:
            step(site)
        runs.append(done := site.time(_line(case, site), case.stdin, until_output=case.until_output))
        with (site.folder / "output.log").open("a") as log:
            print(f"$ {case.line}\n{done.errors}{done.output[:3000]}", file=log)
        if done.code not in case.codes:
            raise Failed(f"exit status {done.code}: {(done.errors or done.output)[-400:]}")
        for step in case.after:
            step(site)
        if case.aim and is_largest:
            yardsticks.append(case.aim.seconds(site))
    return sorted(runs, key=lambda run: run.seconds)[len(runs) // 2], median(yardsticks or [0])


def _line(case: Case, site: Site) -> str:
    """Returns the case's line for this site. It connects only to the lab."""
    line = case.line.replace("{moment}", shlex.quote(prepare.moment(site))) if "{moment}" in case.line else case.line
    names_site = case.kind == "local" or case.command.startswith(("lab ", "db copy")) or " -e " in line
    return line if names_site else f"-e lab {line}"
