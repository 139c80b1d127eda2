"""What a team would set up by hand instead of a site, on as many servers.

Each server runs the site's release with as many workers. The first server also runs Caddy, and the last server runs
PostgreSQL and Valkey. All keep Debian's defaults, but have the site's connections and threads. They speak
plain text to each other. Workers beside PostgreSQL use its Unix socket. Caddy does what the site does for visitors:
TLS, gzip and an access log. There is no replica, firewall, monitoring or backup.
"""

from __future__ import annotations

import shutil
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from bench.reference_chains import GET_CADDY
from colonnade import lab
from colonnade.cli.common.session import Session
from colonnade.cli.lab import spec_of
from colonnade.components.shared.concurrency import concurrency
from colonnade.components.shared.postgres.connections import database_connections
from colonnade.components.tls.leaf import issue
from colonnade.lab import nspawn
from colonnade.lab.spec import Machine
from colonnade.model.site import Role
from colonnade.spec.lab_network import MOST_SERVERS, lab_network

FIRST_PORT = 8001
CADDY = """{{
    admin off
    auto_https off
}}
https://:443 {{
    tls /run/bench/caddy.pem /run/bench/caddy.pem
    log {{
        output file /run/bench/caddy.log
    }}
    encode {{
        gzip 1
    }}
    reverse_proxy {workers} {{
        lb_policy least_conn
    }}
}}
"""
ENVIRONMENT = """PYTHONPATH=/srv/release/app:/srv/release/site
DJANGO_SETTINGS_MODULE=tracker.settings
SECRET_KEY=rival
DATABASE_URL=postgresql://web:web@{postgres}/web
REDIS_URL=redis://:web@{valkey}:6379/0
PGHOST=/run/postgresql
PGSSLMODE=disable
"""
PREAMBLE = """set -e
mkdir -p /run/bench
run() { systemd-run --quiet --collect --property=EnvironmentFile=/run/bench/app.env "$@"; }
await_port() { until (: </dev/tcp/$address/$1) 2>/dev/null; do sleep 0.1; done; }
"""
START_DATABASE = """pg_createcluster --locale C.UTF-8 --pgoption 'listen_addresses=*' \\
    --pgoption max_connections=$connections 17 main
sed -i -e '1i local web web scram-sha-256' -e '1i host web web samenet scram-sha-256' /etc/postgresql/17/*/pg_hba.conf
pg_ctlcluster 17 main start
runuser -u postgres -- psql -q -c "CREATE ROLE web LOGIN PASSWORD 'web'" -c 'CREATE DATABASE web OWNER web'
run --unit=valkey valkey-server --bind $address --requirepass web --dir /run/bench
run --wait --pipe python3 -m tracker.prepare </dev/null
"""
START_WORKERS = """systemctl stop 'workers@*'
for port in $ports; do
    run --unit=workers@$port --working-directory=/srv/release/app -E HOST=$address -E PORT=$port {command}
done
for port in $ports; do await_port $port; done
"""
GRANIAN = "python3 -m granian --host $address --port $port --workers 1 --no-access-log --http 1"
WSGI = f"{GRANIAN} --interface wsgi --blocking-threads $threads tracker.wsgi:application"
ASGI = f"{GRANIAN} --interface asgi asgi_app:app"
START_CADDY = """run --unit=caddy /opt/bench/usr/bin/caddy run --adapter caddyfile --config /run/bench/Caddyfile
await_port 443
"""


def with_rival(session: Session) -> lab.LabSpec:
    """Returns the site's lab with a machine of the rival for each server."""
    spec = spec_of(session)
    network, numbers = lab_network(spec.site), range(1, len(spec.machines) + 1)
    added = ((f"rival{number}", network.server(MOST_SERVERS - number)) for number in numbers)
    return replace(spec, machines=(*spec.machines, *added))


def start_rival(session: Session) -> tuple[Machine, ...]:
    """Returns the rival's machines when they serve the release of the site. The next `lab up` deletes them."""
    spec, site = with_rival(session), session.site
    lab.up(spec, lambda line: None)
    machines = spec.all[len(site.servers) :]
    release = spec.all[0].root / f"srv/colonnade/{site.apps[0].name}/current"

    def start(machine: Machine, script: str) -> None:
        shutil.copytree(release, machine.root / "srv/release")
        nspawn.run_script(spec, machine, script)

    with ThreadPoolExecutor(len(machines)) as pool:
        list(pool.map(start, machines, [_script(session, machine, machines) for machine in machines]))
    return machines


def replace_workers(session: Session, machines: tuple[Machine, ...], command: str) -> None:
    """Lets the rival's workers run another program of the release."""
    for machine in machines:
        script = "\n".join((*_preamble(session, machine), START_WORKERS.format(command=command)))
        nspawn.run_script(with_rival(session), machine, script)


def _ports(session: Session) -> list[str]:
    return [str(FIRST_PORT + number) for number in range(session.site.apps[0].workers)]


def _preamble(session: Session, machine: Machine) -> list[str]:
    layout = session.layout()
    return [
        PREAMBLE,
        f"address={machine.address} ports='{' '.join(_ports(session))}'",
        f"connections={database_connections(layout)} threads={concurrency(layout, layout.site.apps[0])}",
    ]


def _script(session: Session, machine: Machine, machines: tuple[Machine, ...]) -> str:
    """Returns the script that sets up one of the rival's machines."""
    lines, layout, ports = _preamble(session, machine), session.layout(), _ports(session)
    database = machines[-1]
    # Without a host in the URL, the driver uses the socket in PGHOST.
    environment = ENVIRONMENT.format(postgres="" if machine == database else database.address, valkey=database.address)
    lines += nspawn.write_files({"/run/bench/app.env": environment})
    if machine == database:
        lines.append(START_DATABASE)
    lines.append(START_WORKERS.format(command=WSGI))
    if machine == machines[0]:
        leaf = issue(session.vault, layout.certificate("haproxy", session.site.with_role(Role.LB)[0]))
        workers = " ".join(f"{app_server.address}:{port}" for app_server in machines for port in ports)
        files = {
            "/run/bench/caddy.pem": leaf.certificate + leaf.key,
            "/run/bench/Caddyfile": CADDY.format(workers=workers),
        }
        lines += [GET_CADDY, *nspawn.write_files(files), START_CADDY]
    return "\n".join(lines)
