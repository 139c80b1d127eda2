"""For how long writes stop when the primary's server crashes: on the direct path, through the proxy, and in 0.7.0."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from contextlib import ExitStack, redirect_stdout
from itertools import pairwise
from pathlib import Path
from statistics import median
from time import sleep

from tests.lab.database import roles, sql
from tests.lab.machines import lost
from tests.lab.sessions.clients import running
from tests.lab.sites import POOLED, LabSite
from tests.lab.waiting import until

from bench.releases import OURS, deployed_by, why_not
from bench.row import Row, at_most, skipped

REFERENCE = "a8a9d17"
AGAINST_REFERENCE, WORST_TO_MEDIAN = 0.8, 1.5
UNDISTURBED = 6
PROXY = {"proxy": "DATABASE_SESSION_URL"}
BOTH = PROXY | {"direct": "DIRECT"}
WRITES = """
import time
print("ready")
while True:
    try:
        connection = new()
        while isinstance(ask(connection, "INSERT INTO writes DEFAULT VALUES RETURNING 1"), list):
            print(time.time())
            time.sleep(0.05)
    except psycopg2.Error:
        time.sleep(0.05)
"""


def compared(spec: Path) -> Iterable[Row]:
    if why := why_not(REFERENCE):
        yield skipped("write outage", why)
        return
    crashes = int(os.environ.get("CRASHES", "25"))
    with deployed_by(OURS, 3) as site:
        site.spec.write_text(site.spec.read_text().replace(POOLED, 'env.DIRECT = "${DATABASE_DIRECT_URL}"\n'))
        site.run("apply", "-e", "lab", "--yes")
        ours = _outages(site, BOTH, crashes)
    yield from (Row(f"write outage, {path}", _described(seconds)) for path, seconds in ours.items())
    direct = ours["direct"]
    differences = [own - other for own, other in zip(direct, ours["proxy"], strict=True)]
    yield Row("  direct less proxy, in the same crash", _described(differences))
    yield at_most("  the worst against the median", max(direct) / median(direct), WORST_TO_MEDIAN, "times")
    with deployed_by(REFERENCE, 3) as site:
        # Only its median counts.
        (theirs,) = _outages(site, PROXY, max(1, crashes // 3)).values()
    yield Row("write outage in 0.7.0", _described(theirs))
    yield at_most("  the median against that", median(direct) / median(theirs), AGAINST_REFERENCE, "times")


def _described(seconds: list[float]) -> str:
    return f"median {median(seconds):.2f} s of {len(seconds)}, {min(seconds):.2f} to {max(seconds):.2f}"


def _outages(site: LabSite, variables: Mapping[str, str], crashes: int) -> dict[str, list[float]]:
    """Returns the outages of a writer on each path. `variables` has the app's variable of each path."""
    sql(site, site.primary("patroni"), r"\connect web", "SET ROLE web", "CREATE TABLE writes ()")
    results = [_crash(site, variables) for _ in range(crashes)]
    return {path: [result[path] for result in results] for path in variables}


def _crash(site: LabSite, variables: Mapping[str, str]) -> dict[str, float]:
    """Crashes the primary's server once. Returns the longest time between two writes on each path."""
    primary, server, _ = roles(site)
    # A writer prints its last lines when it ends.
    with redirect_stdout(None), ExitStack() as stack:
        writers = {path: stack.enter_context(running(site, server, path, WRITES, v)) for path, v in variables.items()}

        def gaps() -> dict[str, list[float]]:
            moments = {path: map(float, writer.lines[1:]) for path, writer in writers.items()}
            return {path: [later - earlier for earlier, later in pairwise(own)] for path, own in moments.items()}

        until(lambda: all(gaps().values()), "the writers do not write")
        with lost(site, primary):
            # Looking would take processor time from the failover. No failover is as short as 2 s.
            sleep(UNDISTURBED)
            until(lambda: all(max(own) > 2 for own in gaps().values()), "writes do not resume", 60)
            longest = {path: max(own) for path, own in gaps().items()}
            stack.close()
    return longest
