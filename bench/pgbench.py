"""`pgbench -S` on an app server: on each of the app's paths, and against a plain connection with the same TLS."""

from __future__ import annotations

import random
import re
import shlex
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from statistics import median
from urllib.parse import parse_qsl, urlsplit

from bench.lab_site import primary_of, why_not
from bench.processor_time import used_by_units
from bench.row import Row, at_least, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.components.shared.postgres.clients import PORTS, Client
from colonnade.components.shared.postgres.direct import direct_url, is_direct
from colonnade.errors import UserError
from colonnade.lab import nspawn
from colonnade.model.site import Role

TARGET = "`pgbench -S` against a plain connection"
DIRECT_PATH = "the direct path"
AIM_ON_SOCKET, AIM = 1.0, 0.95
CLIENTS, SECONDS, ROUNDS = 8, 1, 12
POOL = "pgbouncer"
UNITS = ("patroni", "pgbouncer", "colonnade-endpoints")
Way = tuple[dict[str, str], str]
"""Variables of libpq, and the account that may read their key."""


def compared(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped(TARGET, why)
        return
    session = open_session(spec, "lab")
    own = through(session, Client.SESSIONS)
    ways = {"plain": (_plain(session), POOL), "the pool": (through(session), POOL), "a session": (own, POOL)}
    if is_direct(app := session.site.apps[0]):
        ways[DIRECT_PATH] = (_direct_path(session), f"app-{app.name}")
    try:
        pgbench(session, own, "--initialize --quiet")
        try:
            rounds = _rounds(session, ways, ROUNDS)
            logins = _rounds(session, {name: ways[name] for name in ways if name != "the pool"}, 3, "--connect")
        finally:
            pgbench(session, own, "--initialize --init-steps=d")
    except UserError as error:
        yield skipped(TARGET, f"{error.problem}: {error.detail.strip()}")
        return
    yield Row(TARGET, f"{median(turns['plain'][0] for turns in rounds):.0f} queries a second")
    for name in list(ways)[1:]:
        ratios = [turns[name][0] / turns["plain"][0] for turns in rounds]
        shares = ", ".join(f"{unit} {median(turns[name][1][unit] for turns in rounds):.0f}" for unit in UNITS)
        remark = f"{min(ratios):.2f} to {max(ratios):.2f}; µs: {shares}"
        aim = AIM_ON_SOCKET if session.site.has_one_server else AIM
        row = at_least(f"  {name}", median(ratios), aim, "times", remark=remark)
        yield row if name == DIRECT_PATH else Row(row.target, row.measured)
    rates = (f"{name} {median(turns[name][0] for turns in logins):.0f}" for name in logins[0])
    yield Row("  with a login for each query, a second", ", ".join(rates))


def _rounds(
    session: Session, ways: dict[str, Way], count: int, options: str = ""
) -> list[dict[str, tuple[float, dict[str, float]]]]:
    """Gives each way a turn in each round, in random order."""
    orders = (random.sample(list(ways), len(ways)) for _ in range(count))
    return [{name: _turn(session, ways[name], options) for name in order} for order in orders]


def through(session: Session, client: Client = Client.POOLS, suffix: str = "") -> dict[str, str]:
    """Variables of libpq, for the way of the first app."""
    name = session.site.apps[0].name
    login = session.vault.login(name, f"postgres/app/{name}")
    place = {"PGHOST": "127.0.0.1", "PGPORT": str(PORTS[client]), "PGDATABASE": name + suffix}
    return {**place, "PGUSER": login.user, "PGPASSWORD": login.password}


def _direct_path(session: Session) -> dict[str, str]:
    app = session.site.apps[0]
    options = parse_qsl(urlsplit(direct_url(session.layout(), app)).query)
    # libpq has no variables for keepalives, and passes over those names.
    return {f"PG{name.upper().replace('_', '')}": value for name, value in options} | {"PGDATABASE": app.name}


def _plain(session: Session) -> dict[str, str]:
    """With PgBouncer's certificate, as the pool connects."""
    site = session.site
    tls, name = session.layout().certificate("pgbouncer", site.with_role(Role.APP)[0]), site.apps[0].name
    place = {"PGHOST": site.role_name(Role.DB), "PGHOSTADDR": site.by_name[primary_of(session)].address}
    files = {"PGSSLROOTCERT": tls.ca_path, "PGSSLCERT": tls.certificate_path, "PGSSLKEY": tls.key_path}
    return {**place, **files, "PGSSLMODE": "verify-full", "PGDATABASE": name, "PGUSER": name}


def pgbench(session: Session, variables: dict[str, str], options: str, script: str = "", account: str = POOL) -> float:
    """Transactions a second, if it ran any. On the first app server."""
    lab, server = spec_of(session), session.site.with_role(Role.APP)[0]
    exports = " ".join(f"{name}={shlex.quote(value)}" for name, value in variables.items())
    command = f"export {exports}; echo {shlex.quote(script)} | runuser -u {account} -- pgbench {options}"
    rate = re.search(r"^tps = ([\d.]+)", nspawn.run_script(lab, lab.named(server.name), command), re.M)
    return float(rate[1]) if rate else 0.0


def _turn(session: Session, way: Way, options: str) -> tuple[float, dict[str, float]]:
    """The rate, and microseconds of each unit for a query."""
    machines = spec_of(session).all
    before = used_by_units(machines)
    options += f" --select-only --no-vacuum --client={CLIENTS} --time={SECONDS}"
    rate = pgbench(session, way[0], options, account=way[1])
    used: Counter[str] = used_by_units(machines) - before
    return rate, {unit: used[unit] / (rate * SECONDS) for unit in UNITS}
