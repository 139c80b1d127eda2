"""PgBouncer beside each application: few connections to PostgreSQL, and queries that wait while there is no primary."""

from __future__ import annotations

import base64
import hashlib
import hmac
from collections.abc import Iterable
from functools import lru_cache

from colonnade.components.pgbouncer import reconnect
from colonnade.components.pgbouncer.alerts import alerts
from colonnade.components.shared.cached_resources import cached_resources
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults, signal
from colonnade.components.shared.journals import restarts_journal
from colonnade.components.shared.postgres.clients import (
    LEASES_POOL,
    POOLS_FOLDER,
    PRIMARY_PORT,
    REPLICA_PORT,
    RUNS_POOL,
    Client,
    app_logins,
    client_certificate,
)
from colonnade.components.shared.postgres.connections import budgets
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.programs import python_program
from colonnade.components.shared.rendering import render
from colonnade.components.shared.sizing import pool_clients
from colonnade.model.component import Component
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout, Offer
from colonnade.model.probe import Probe, unit_probe
from colonnade.model.resources import Directory, File, Package, Resource, Task, Unit, User
from colonnade.model.site import Role, Server, Site
from colonnade.model.vault import Login
from colonnade.onhost.lib.role_names import records_of
from colonnade.onhost.programs.pgbouncer import end_revoked
from colonnade.onhost.programs.pgbouncer.reconnect import LIFETIME

CONFIG = "/etc/pgbouncer/pgbouncer.ini"
HBA = "/etc/pgbouncer/hba.conf"
DROP_IN = "/etc/systemd/system/pgbouncer.service.d/50-colonnade.conf"
SOCKET_DROP_IN = "/etc/systemd/system/pgbouncer.service.d/70-socket.conf"
USER = end_revoked.ADMINISTRATOR
PORT = end_revoked.PORT
USERS = end_revoked.USERS
SOCKETS = end_revoked.SOCKETS
END_REVOKED = "/etc/colonnade/pgbouncer/end-revoked"
# RFC 7677 asks for at least 4096; PostgreSQL's scram_iterations default is the same.
ITERATIONS = 4096


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields PgBouncer's client certificate, which is its login at PostgreSQL."""
    yield client_certificate(Client.POOLS, site, server, USER)


def metrics(layout: Layout) -> tuple[Login, ...]:
    """Returns the logins of PgBouncer's exporter."""
    return layout.vault.logins("metrics", "pgbouncer/metrics")


def config(layout: Layout, path: str) -> str:
    """Renders a configuration file of PgBouncer. It is the same on every app server, as are the users."""
    site = layout.site
    return render(
        "pgbouncer",
        path,
        site=site,
        db_name=site.role_name(Role.DB),
        pools_folder=POOLS_FOLDER,
        primary_port=PRIMARY_PORT,
        replica_port=REPLICA_PORT,
        leases_pool=LEASES_POOL,
        runs_pool=RUNS_POOL,
        records_of=records_of,
        budgets=budgets(layout),
        clients=pool_clients(layout).value,
        ends_idle_transactions="idle_in_transaction_session_timeout" not in site.option(PatroniOptions).settings,
        tls=layout.certificate("pgbouncer", layout.with_role(Role.APP)[0]),
        hba=HBA,
        lifetime=LIFETIME,
        sockets=SOCKETS,
        logins={app: [login.user for login in logins] for app, logins in app_logins(layout).items()},
        metrics=[login.user for login in metrics(layout)],
    )


def users(layout: Layout) -> str:
    """Returns PgBouncer's list of users: the logins of the apps and of the exporter."""
    vault = layout.vault

    def kept(login: Login) -> str:
        """Returns what the list stores for a login: a SCRAM verifier, or the password.

        A PostgreSQL from before certificates asks PgBouncer for the password, until its turn in this apply.
        """
        salt = vault.derive(f"salt/pgbouncer/{login.user}", 16)
        return login.password if vault.shared_ca else scram_verifier(login.password, salt)

    everybody = [login for group in (*app_logins(layout).values(), metrics(layout)) for login in group]
    mounts = any(app.uploads for app in layout.site.apps)
    return render("pgbouncer", USERS, logins=everybody, kept=kept, mounts=mounts)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Returns PgBouncer's packages, files and units, with this server's certificate."""
    return common_resources(layout, layout.certificate("pgbouncer", server).paths)


@cached_resources
def common_resources(layout: Layout, certificate_paths: tuple[str, ...]) -> Iterable[Resource]:
    """Yields PgBouncer's packages, files and units, which are the same on every app server."""
    yield Package("pgbouncer")
    yield Package("python3-psycopg2")
    yield User(USER)
    yield Directory("/etc/colonnade/pgbouncer")
    yield File(CONFIG, config(layout, CONFIG), group=USER, mode=0o640)
    yield File(HBA, config(layout, HBA))
    yield File(USERS, users(layout), group=USER, mode=0o640, secret=True)
    yield from python_program(END_REVOKED, "pgbouncer.end_revoked")
    yield File(DROP_IN, render("pgbouncer", DROP_IN, user=USER))
    yield File(SOCKET_DROP_IN, render("pgbouncer", SOCKET_DROP_IN))
    yield Unit(
        "pgbouncer.service",
        restart_on=(DROP_IN,),
        reload_on=(CONFIG, USERS, HBA, *certificate_paths),
        effect="queries are interrupted once",
    )
    yield from reconnect.resources(layout.site)
    yield Task("connections of revoked logins", f"runuser -u {USER} -- {END_REVOKED}", on=(USERS,))


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields the probe of PgBouncer's unit."""
    yield unit_probe("pgbouncer", "pgbouncer.service")


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields PgBouncer's faults: killed, frozen, stopped and paused."""
    daemon = Daemon("pgbouncer", "pgbouncer.service", server.name)
    yield from daemon_faults(daemon)
    yield pause_fault(daemon)


def pause_fault(daemon: Daemon) -> Fault:
    """Returns the fault that pauses PgBouncer. It uses a signal, which needs no login."""
    pause, resume = (signal(name, "main", daemon.unit) for name in ("USR1", "USR2"))
    text = "PAUSE, and no RESUME: queries wait"
    return Fault("pgbouncer", "pause", daemon.server, text, pause, daemon.unless_gone(resume), daemon.runs, safe=True)


@lru_cache(maxsize=256)
def scram_verifier(password: str, salt: bytes) -> str:
    """Returns a SCRAM-SHA-256 verifier as PostgreSQL and PgBouncer store it."""
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, ITERATIONS)
    client = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    server = hmac.digest(salted, b"Server Key", "sha256")
    parts = [base64.b64encode(part).decode() for part in (salt, client, server)]
    return f"SCRAM-SHA-256${ITERATIONS}:{parts[0]}${parts[1]}:{parts[2]}"


COMPONENT = Component(
    name="pgbouncer",
    roles=frozenset({Role.APP}),
    after=("endpoints",),
    needed_by=("app",),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    journals=(restarts_journal("pgbouncer.service"),),
    manual_upgrades=("pgbouncer",),
    reserved_names=("pgbouncer", "metrics"),
)
