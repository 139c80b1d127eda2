"""What `status`, `plan` and the deploy of a changed line take longer for an operator who is 80 ms away.

The site is the example `trio`. COMMITS names earlier commits to compare; they must be able to operate the site that
this version has set up.
"""

from __future__ import annotations

import compileall
import os
import shutil
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import nullcontext
from pathlib import Path
from statistics import median

from tests.lab.connections import complete
from tests.lab.sites import COMMAND, LabSite, copied
from tests.promises.releases import check_out, command_of

from bench.command import run
from bench.delayed_link import PROGRAMS, delayed, measure_round_trip
from bench.releases import OURS
from bench.row import Row, at_most, skipped

ROUND_TRIP = 0.08
# Seconds that a deploy may take longer.
DEPLOY_AIM = 3
VERBS = ("status", "plan", "deploy")
ROUNDS = int(os.environ.get("ROUNDS", "3"))

Seconds = Mapping[tuple[str, str, bool], list[float]]
"""By version, verb, and whether the link was delayed."""


def compared(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0 or not all(map(shutil.which, PROGRAMS)):
        yield skipped("commands from 80 ms away", f"needs root, and {' and '.join(PROGRAMS.values())}")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as name:
        folder = Path(name)
        commands = {commit: _command(commit, folder) for commit in os.environ.get("COMMITS", "").split()}
        site = copied("trio", folder / "site")
        try:
            site.lab("up")
            site.await_verdict()
            complete(site.connections.close())
            yield from measure(site, {OURS: COMMAND, **commands})
        finally:
            site.lab("down")


def measure(site: LabSite, commands: Mapping[str, str]) -> Iterator[Row]:
    """Versions and distances take turns, so that a change in the computer's speed meets all of them."""
    seconds: Seconds = defaultdict(list)
    round_trips: dict[bool, list[float]] = {False: [], True: []}
    for number in range(ROUNDS):
        for is_far in (False, True) if number % 2 else (True, False):
            with delayed(site.network, ROUND_TRIP) if is_far else nullcontext():
                # Not sshd's port: sshd shuts out an address that connects without logging in.
                round_trips[is_far] += (measure_round_trip(server.address, 443) for server in site.session.site.servers)
                for version, command in commands.items():
                    for verb in VERBS:
                        seconds[version, verb, is_far].append(taken := _time(site, command, verb))
                        print(f"{verb}, {version}, {'far' if is_far else 'near'}: {taken:.2f} s", file=sys.stderr)
    added = median(round_trips[True]) - median(round_trips[False])
    remark = f"{min(round_trips[True]) * 1000:.1f} to {max(round_trips[True]) * 1000:.1f} ms in all"
    is_as_meant = abs(added / ROUND_TRIP - 1) < 0.05
    yield Row("added to a round trip", f"{added * 1000:.1f} ms, {remark}", f"{ROUND_TRIP * 1000:g} ms", is_as_meant)
    for version in commands:
        yield from (_row(seconds, version, verb, added) for verb in VERBS)


def _row(seconds: Seconds, version: str, verb: str, round_trip: float) -> Row:
    near, far = (median(seconds[version, verb, is_far]) for is_far in (False, True))
    target = f"`{verb}` from far away, {version}"
    remark = f"{(far - near) / round_trip:.0f} round trips, {far:.2f} s to {near:.2f} s"
    if (version, verb) == (OURS, "deploy"):
        return at_most(target, far - near, DEPLOY_AIM, "s more", 2, remark)
    return Row(target, f"{far - near:.2f} s more, {remark}")


def _time(site: LabSite, command: str, verb: str) -> float:
    if verb == "deploy":
        with (site.session.site.apps[0].path / "guestbook/main.py").open("a") as source:
            source.write("# A changed line.\n")
    done = run(command, verb, "-f", str(site.spec), "-e", "lab")
    if done.code or "live already" in done.output:
        raise SystemExit(f"{verb}: {done.output}{done.errors}")
    return done.seconds


def _command(commit: str, folder: Path) -> str:
    code = check_out(commit, folder / commit)
    # As in an installation.
    compileall.compile_dir(code / "src", quiet=2)
    return command_of(code)
