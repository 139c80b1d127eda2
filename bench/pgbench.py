"""`pgbench -S` on an app server: through the site's pool, through a session, and directly with the same TLS."""

from __future__ import annotations

import re
import shlex
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from statistics import median

from bench.lab_site import primary_of, why_not
from bench.processor_time import used_by_units
from bench.row import Row, at_least, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.components.shared.postgres.clients import PORTS, Client
from colonnade.errors import UserError
from colonnade.lab import nspawn
from colonnade.model.site import Role

TARGET = "`pgbench -S` through the pool against direct"
AIM = 0.9
CLIENTS, SECONDS, ROUNDS = 8, 3, 5
UNITS = ("patroni", "pgbouncer", "colonnade-endpoints")


def compared(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped(TARGET, why)
        return
    session = open_session(spec, "lab")
    ways = {"direct": _direct(session), "pool": through(session), "session": through(session, Client.SESSIONS)}
    try:
        pgbench(session, ways["session"], "--initialize --quiet")
        try:
            rounds = [{name: _turn(session, way) for name, way in ways.items()} for _ in range(ROUNDS)]
        finally:
            pgbench(session, ways["session"], "--initialize --init-steps=d")
    except UserError as error:
        yield skipped(TARGET, f"{error.problem}: {error.detail.strip()}")
        return
    pool, own = ([turns[name][0] / turns["direct"][0] for turns in rounds] for name in ("pool", "session"))
    yield at_least(TARGET, median(pool), AIM, "times", remark=f"{min(pool):.2f} to {max(pool):.2f}")
    yield Row("  through a session", f"{median(own):.2f} times, {min(own):.2f} to {max(own):.2f}")
    for name in ways:
        shares = ", ".join(f"{unit} {median(turns[name][1][unit] for turns in rounds):.0f}" for unit in UNITS)
        yield Row(
            f"  {name}, µs for each query", f"{shares}; {median(turns[name][0] for turns in rounds):.0f} a second"
        )


def through(session: Session, client: Client = Client.POOLS, suffix: str = "") -> dict[str, str]:
    """Variables of libpq, for the way of the first app."""
    name = session.site.apps[0].name
    login = session.vault.login(name, f"postgres/app/{name}")
    place = {"PGHOST": "127.0.0.1", "PGPORT": str(PORTS[client]), "PGDATABASE": name + suffix}
    return {**place, "PGUSER": login.user, "PGPASSWORD": login.password}


def _direct(session: Session) -> dict[str, str]:
    """With PgBouncer's certificate, as the pool connects."""
    site = session.site
    tls, name = session.layout().certificate("pgbouncer", site.with_role(Role.APP)[0]), site.apps[0].name
    place = {"PGHOST": site.role_name(Role.DB), "PGHOSTADDR": site.by_name[primary_of(session)].address}
    files = {"PGSSLROOTCERT": tls.ca_path, "PGSSLCERT": tls.certificate_path, "PGSSLKEY": tls.key_path}
    return {**place, **files, "PGSSLMODE": "verify-full", "PGDATABASE": name, "PGUSER": name}


def pgbench(session: Session, variables: dict[str, str], options: str, script: str = "") -> float:
    """Transactions a second, if it ran any. On the first app server, as the user who may read PgBouncer's key."""
    lab, server = spec_of(session), session.site.with_role(Role.APP)[0]
    exports = " ".join(f"{name}={shlex.quote(value)}" for name, value in variables.items())
    command = f"export {exports}; echo {shlex.quote(script)} | runuser -u pgbouncer -- pgbench {options}"
    rate = re.search(r"^tps = ([\d.]+)", nspawn.run_script(lab, lab.named(server.name), command), re.M)
    return float(rate[1]) if rate else 0.0


def _turn(session: Session, variables: dict[str, str]) -> tuple[float, dict[str, float]]:
    """The rate, and microseconds of each unit for a query."""
    machines = spec_of(session).all
    before = used_by_units(machines)
    rate = pgbench(session, variables, f"--select-only --no-vacuum --client={CLIENTS} --time={SECONDS}")
    used: Counter[str] = used_by_units(machines) - before
    return rate, {unit: used[unit] / (rate * SECONDS) for unit in UNITS}
