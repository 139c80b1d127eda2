"""Runs the failover series on a lab, and adds a row to its table for each run."""

from __future__ import annotations

import argparse
import asyncio
import sys
from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import islice
from pathlib import Path

from bench.failover_table import Failover, append, as_row, free_numbers, read_table, summary
from bench.processor_time import computer_ticks
from bench.random_failures import random_failure
from bench.table import SPEC
from colonnade.cli.common.session import log, open_session
from colonnade.cli.drill import drill_target
from colonnade.components.shared.postgres.options import has_fast_failover
from colonnade.drill.campaign import Run, run_with_retries
from colonnade.drill.preconditions import require_healthy_site
from colonnade.drill.report import recorded
from colonnade.errors import UserError
from colonnade.model.site import Role
from colonnade.spec.environments import LAB

TABLE = Path(__file__).with_name("failovers.csv")


def run_failovers(spec: Path, numbers: Iterable[int]) -> Iterator[Failover]:
    """One row for each number. Raises UserError when the site lacks fast_failover, or a run cannot begin."""
    session = open_session(spec, LAB)
    if not has_fast_failover(session.site):
        raise UserError(str(spec), "fast_failover is off", "use a site with three database servers, and leave it on")
    # Only database servers fail. Probes of all servers would take a third of each run.
    target = replace(drill_target(session), watched_role=Role.DB, poll_seconds=0.5)
    histories = session.loaded.state / "drills" / "failovers"
    histories.mkdir(parents=True, exist_ok=True)
    for number in numbers:
        run, before = Run(random_failure(number), number), computer_ticks()
        log(f"{number}: {run.drill.title}")
        outcome = asyncio.run(run_with_retries(target, run, _log_step, require_healthy_site, first=False))
        if not outcome.history.injections:
            raise UserError(f"run {number}", outcome.error, "repair the site, then run the command again")
        (histories / recorded.file_name(outcome)).write_bytes(recorded.as_lines(outcome))
        row = as_row(outcome, computer_ticks().busy_since(before))
        _log_step(f"write outage {row.write_gap} s, {row.lost} lost writes {row.wrong}")
        yield row


def _log_step(text: str) -> None:
    log(f"  {text}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="bench/failovers")
    parser.add_argument("-f", "--file", type=Path, default=SPEC)
    parser.add_argument("--repeat", type=int, nargs="+", metavar="NUMBER", help="run these again; adds no rows")
    parser.add_argument("runs", nargs="?", type=int, default=0)
    args = parser.parse_args()
    rows: list[Failover] = []
    try:
        if args.repeat:
            rows += run_failovers(args.file.resolve(), args.repeat)
        elif args.runs:
            for row in run_failovers(args.file.resolve(), islice(free_numbers(TABLE), args.runs)):
                append(TABLE, row)
    except UserError as error:
        print(f"{error}\n  try: {error.hint}", file=sys.stderr)
        return int(error.exit_code)
    except KeyboardInterrupt:
        print("interrupted; the table has every run that was complete", file=sys.stderr)
    print("\n".join(summary(rows if args.repeat else read_table(TABLE))))
    return 0


if __name__ == "__main__":
    sys.exit(main())
