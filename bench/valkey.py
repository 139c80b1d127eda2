"""What the write barrier costs: a read of Valkey against the path of 0.7.0, and a queued task against a commit."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterable
from pathlib import Path
from statistics import median, quantiles

from bench.command import colonnade
from bench.lab_site import why_not
from bench.pgbench import through
from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import open_session
from colonnade.cli.lab import spec_of
from colonnade.components.shared.postgres.clients import Client
from colonnade.lab import nspawn
from colonnade.model.site import Role

AIMS = {
    "a read of Valkey against 0.7.0's path": ("read", "plain read", 1.1),
    "a queued task against a commit": ("task", "commit", 1.0),
}
CLIENT = Path(__file__).with_name("valkey_client.py")


def compared(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield from (skipped(target, why) for target in AIMS)
        return
    rounds = _measure(spec)
    for target, (way, rival, aim) in AIMS.items():
        low, middle, high = quantiles(times[way] / times[rival] for times in rounds)
        yield at_most(target, middle, aim, "times", remark=f"quartiles {low:.2f} and {high:.2f}")
    yield Row("  µs", ", ".join(f"{way} {median(times[way] for times in rounds):.0f}" for way in sorted(rounds[0])))


def _measure(spec: Path) -> list[dict[str, float]]:
    """Returns each round's median microseconds of each way, on the last app server."""
    session = open_session(spec, "lab")
    lab, server = spec_of(session), session.site.with_role(Role.APP)[-1]
    primary = json.loads(colonnade("status", "-f", str(spec), "-e", "lab", "-o", "json").output)["primary"]["valkey"]
    variables = [f"{name}={value}" for name, value in through(session, Client.SESSIONS).items()]
    command = shlex.join(["python3", "-c", CLIENT.read_text(), session.site.apps[0].name, primary])
    script = f"export {shlex.join(variables)}; {command}"
    rounds: list[dict[str, float]] = json.loads(nspawn.run_script(lab, lab.named(server.name), script))
    return rounds
