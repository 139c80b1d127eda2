"""What a team would run instead of a site: Caddy, the same release and workers, PostgreSQL and Valkey on one machine.

All keep Debian's defaults, and speak plain text on loopback. Caddy does what the site does for visitors: TLS, gzip and
an access log. The machine has no firewall, no monitoring and no backups.
"""

from __future__ import annotations

import shutil
from dataclasses import replace

from bench.reference_chains import GET_CADDY
from colonnade import lab
from colonnade.cli.common.session import Session
from colonnade.cli.lab import spec_of
from colonnade.components.tls.leaf import issue
from colonnade.lab import nspawn
from colonnade.model.site import Role
from colonnade.spec.lab_network import MOST_SERVERS, lab_network

NAME = "plain"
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
SECRET_KEY=plain
DATABASE_URL=postgresql://web:web@127.0.0.1:5432/web
REDIS_URL=redis://127.0.0.1:6379/0
PGSSLMODE=disable
"""
START = """run() { systemd-run --quiet --collect --property=EnvironmentFile=/run/bench/app.env "$@"; }
umask 022
pg_createcluster --locale C.UTF-8 --start 17 main
runuser -u postgres -- psql -q -c "CREATE ROLE web LOGIN PASSWORD 'web'" -c 'CREATE DATABASE web OWNER web'
run --unit=valkey valkey-server --bind 127.0.0.1 --dir /run/bench
run --wait --pipe python3 -m tracker.prepare </dev/null
run --unit=caddy /opt/bench/usr/bin/caddy run --adapter caddyfile --config /run/bench/Caddyfile
for port in $ports; do
    run --unit=workers@$port python3 -m granian --interface wsgi --port $port --workers 1 --no-access-log --http 1 \\
        tracker.wsgi:application
done
for port in $ports; do
    until (: </dev/tcp/127.0.0.1/$port) 2>/dev/null; do sleep 0.1; done
done
"""


def with_plain_server(session: Session) -> lab.LabSpec:
    """Returns the site's lab with one more machine."""
    spec = spec_of(session)
    return replace(spec, machines=(*spec.machines, (NAME, lab_network(spec.site).server(MOST_SERVERS - 1))))


def start_plain_server(session: Session) -> None:
    """Boots the machine, and starts the release that the site runs. The next `lab up` deletes the machine."""
    spec, site, app = with_plain_server(session), session.site, session.site.apps[0]
    lab.up(spec, lambda line: None)
    machine, app_server = spec.named(NAME), spec.named(site.with_role(Role.APP)[0].name)
    shutil.copytree(app_server.root / f"srv/colonnade/{app.name}/current", machine.root / "srv/release")
    ports = range(FIRST_PORT, FIRST_PORT + app.workers)
    leaf = issue(session.vault, session.layout().certificate("haproxy", site.with_role(Role.LB)[0]))
    files = {
        "/run/bench/caddy.pem": leaf.certificate + leaf.key,
        "/run/bench/Caddyfile": CADDY.format(workers=" ".join(f"127.0.0.1:{port}" for port in ports)),
        "/run/bench/app.env": ENVIRONMENT,
    }
    script = [GET_CADDY, *nspawn.write_files(files), f"ports='{' '.join(map(str, ports))}'", START]
    nspawn.run_script(spec, machine, "\n".join(script))
