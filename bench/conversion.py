"""For how long a takeover stops writes if it converts 2 GB to the next Debian's PostgreSQL.

Two temporary labs, one after the other, have a site and a standby of one server each. In the first lab both have the
same Debian.
"""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from time import monotonic

from tests.lab.machines import on
from tests.lab.standby.pair import PRODUCTION, STANDBY, Pair, blocks, with_bucket, with_one_server

from bench.command import LARGE_DISKS, run
from bench.row import Row, at_most, skipped
from bench.takeover import FILL, pause

NAME = "takeover with a conversion"
NEXT_DEBIAN = '[lab]\nsuites = { s1 = "forky" }\n'
TIMES, MOST_ERROR = 1.2, 1 / 3
AS_POSTGRES = (
    "cd /var/lib/postgresql; PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH; runuser -u postgres --"
)
EMPTY_CLUSTER = 'initdb -D bare && pg_ctl -D bare -w -l bare/log -o "-p 5599 -k /tmp" start'
DUMP_AND_RESTORE = (
    "pg_dump -Fd --jobs={jobs} -f bare.dump web && "
    "pg_restore --jobs={jobs} --no-owner --no-acl -h /tmp -p 5599 -d postgres bare.dump"
)


def pauses(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(NAME, "needs root")
        return
    megabytes = int(os.environ.get("TAKEOVER_MB", "2000"))
    with _pair() as pair:
        plain = pause(pair, PRODUCTION, STANDBY)
    yield Row("takeover without a conversion", f"{plain:.1f} s")
    with _pair(NEXT_DEBIAN, megabytes) as pair:
        pair.run(PRODUCTION, "deploy")
        rehearsal = re.search(r"maintenance page for about (\d+) s", pair.run(STANDBY, "take-over", "--rehearse"))
        assert rehearsal
        predicted, measured = int(rehearsal[1]), pause(pair, PRODUCTION, STANDBY)
        bare = _time_bare_conversion(pair)
    yield Row("pg_dump --jobs and pg_restore --jobs", f"{bare:.1f} s")
    yield at_most(f"{NAME} of {megabytes / 1000:g} GB", measured, round(plain + TIMES * bare, 1), "s", 1)
    error = abs(predicted - measured) / measured
    yield at_most("  the rehearsal's error", error, round(MOST_ERROR, 2), "", remark=f"it said {predicted} s")


@contextmanager
def _pair(more_overlay: str = "", megabytes: int = 0) -> Iterator[Pair]:
    """Yields a site with so much data, and its standby."""
    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder, with_bucket(Path(folder) / "site") as pair:
        with_one_server(pair.lab.spec)
        overlay = blocks("Set up a standby", "toml")[0] + more_overlay
        pair.lab.spec.with_name("colonnade.standby.toml").write_text(overlay)
        try:
            started = run(*LARGE_DISKS, "lab", "up", folder=pair.lab.spec.parent)
            assert not started.code, started.errors
            if megabytes:
                pair.sql(PRODUCTION, f"SET ROLE web; {FILL.format(rows=megabytes * 1000)}")
                pair.sql(PRODUCTION, "ALTER TABLE filling ADD PRIMARY KEY (i)")
            pair.run(STANDBY, "apply", "--yes")
            yield pair
        finally:
            pair.lab.lab("down")


def _time_bare_conversion(pair: Pair) -> float:
    """Returns the seconds in which the new site's database is copied into a cluster with PostgreSQL's defaults."""
    on(pair.lab, "s1", f"{AS_POSTGRES} sh -c '{EMPTY_CLUSTER}'")
    began = monotonic()
    on(pair.lab, "s1", f"{AS_POSTGRES} sh -c '{DUMP_AND_RESTORE.format(jobs=os.cpu_count())}'")
    return monotonic() - began
