"""What a request costs on its way to the app: processor time of each daemon, beside HAProxy and nginx set up by hand.

On the lab of the spec, which must run. The chain by hand runs at a port of its own on the same load balancers and web
servers, with the same TLS at each hop and the same workers. Both are asked in turns.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from bench.lab_site import why_not
from bench.processor_time import used_by_units
from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.drill.load import Load, Stream, Summary
from colonnade.drill.load.wire import load_line, read_line
from colonnade.errors import UserError
from colonnade.lab import nspawn
from colonnade.model.app import App
from colonnade.model.site import Role

PORT = 8444
# Prometheus scrapes each target once in this time.
RATE, SECONDS = 300, 10.0
# The rest of the way may cost so many times what it costs by hand.
LIMIT = 1.25
# The app, PgBouncer and the database are the same in both chains. Other units only add noise.
PATH = ("haproxy", "nginx", "colonnade-endpoints", "systemd-journald", "bench-haproxy", "bench-nginx")
HAPROXY = """global
    maxconn 4000
defaults
    mode http
    timeout connect 2s
    timeout client 30s
    timeout server 30s
    http-reuse always
frontend https
    bind :{port} ssl crt /etc/colonnade/tls/haproxy/server.pem alpn h2,http/1.1
    option forwardfor
    default_backend web
backend web
    default-server ssl verify none alpn http/1.1
    {web_servers}
"""
NGINX = """user www-data;
worker_processes auto;
pid /run/bench/nginx.pid;
error_log /run/bench/error.log;
events {{ worker_connections 4096; }}
http {{
    include /etc/nginx/mime.types;
    sendfile on;
    open_file_cache max=10000;
    access_log /run/bench/access.log combined buffer=64k flush=1s;
    ssl_certificate /etc/colonnade/tls/nginx/server.crt;
    ssl_certificate_key /etc/colonnade/tls/nginx/server.key;
    ssl_protocols TLSv1.3;
    keepalive_requests 1000000;
    upstream app {{
        {workers}
        keepalive 64;
        keepalive_requests 1000000;
    }}
    server {{
        listen {port} ssl;
        location /static/ {{ root /srv/colonnade/{app}/current; }}
        location / {{
            proxy_pass https://app;
            proxy_http_version 1.1;
            proxy_set_header Connection "";
            proxy_set_header Host $host;
        }}
    }}
}}
"""
START = """set -e
mkdir -p /run/bench
cat >/run/bench/{name}.cfg <<'END'
{config}END
for chain in input output; do nft insert rule inet colonnade $chain tcp dport {port} accept; done
systemd-run --quiet --collect --unit=bench-{name} {command} /run/bench/{name}.cfg
"""
STOP = "systemctl stop bench-haproxy bench-nginx; nft -f /etc/nftables.conf; rm -rf /run/bench"


def asked(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped("what a request costs on its way", why)
        return
    session = open_session(spec, "lab")
    app = session.site.apps[0]
    idle = _used(session, None, 0)
    try:
        with _by_hand(session, app):
            for name, stream in _streams(app).items():
                ours = _used(session, stream, 443) - idle
                reference = _used(session, stream, PORT) - idle
                yield from _rows(name, ours, reference)
    except UserError as error:
        yield skipped("what a request costs on its way", f"{error.problem}; try: {error.hint}")


def _rows(name: str, ours: Counter[str], reference: Counter[str]) -> Iterator[Row]:
    requests = RATE * SECONDS
    shares = {unit: used / requests for unit, used in ours.most_common(7)}
    yield Row(f"{name}, µs for each request", ", ".join(f"{unit} {share:.0f}" for unit, share in shares.items()))
    way, by_hand = (sum(used[unit] for unit in PATH) for used in (ours, reference))
    remark = f"{way / requests:.0f} µs to {by_hand / requests:.0f} µs"
    yield at_most("  its way against HAProxy and nginx by hand", way / by_hand, LIMIT, "times", remark=remark)


def _streams(app: App) -> dict[str, Stream]:
    """A static file, the smallest page, one with a query and one that writes; those that the spec names."""
    files = sorted(path for path in (app.path / "static").rglob("*") if path.is_file())
    found = {"a static file": f"/static/{files[0].relative_to(app.path / 'static')}"} if files else {}
    found |= {"the smallest page": app.health} | ({"a page with a query": app.drill.read} if app.drill.read else {})
    streams = {name: Stream(kind="http.get", path=path, rate=RATE) for name, path in found.items()}
    if app.drill.write:
        streams["a POST"] = Stream(
            kind="http.post", method="POST", path=app.drill.write, body_template=app.drill.body, rate=RATE
        )
    return streams


def _used(session: Session, stream: Stream | None, port: int) -> Counter[str]:
    """Microseconds of each unit while the requests are made, or for as long without any."""
    machines = spec_of(session).all
    before = used_by_units(machines)
    if stream is None:
        time.sleep(SECONDS)
    else:
        _make(session, stream, port)
    used = used_by_units(machines)
    used.subtract(before)
    return used


def _make(session: Session, stream: Stream, port: int) -> None:
    load = Load(
        domain=session.site.domain,
        addresses=session.site.addresses,
        ca_cert=session.vault.ca_cert,
        origin=time.monotonic(),
        streams=(stream,),
        seconds=SECONDS,
        port=port,
    )
    command = [sys.executable, "-m", "colonnade.drill.load"]
    lines = subprocess.run(command, input=load_line(load), stdout=subprocess.PIPE, check=True).stdout.splitlines()
    read = [read_line(line) for line in lines]
    failed = sum(not isinstance(each, Summary) and each.result.value != "ok" for each in read)
    if failed:
        raise UserError("path", f"{failed} requests for {stream.path} at port {port} failed", "see colonnade status")


@contextmanager
def _by_hand(session: Session, app: App) -> Iterator[None]:
    lab, site = spec_of(session), session.site
    balancers, web_servers = site.with_role(Role.LB), site.with_role(Role.WEB)
    listeners = session.known_design().layout.listeners_of("app", app.name)
    # Half of them are instances that only run during a deploy.
    addresses = [f"{site.by_name[each.server].address}:{each.port}" for each in listeners]
    workers = "\n        ".join(f"server {address} max_fails=1 fail_timeout=1h;" for address in addresses)
    nginx = NGINX.format(port=PORT, app=app.name, workers=workers)
    lines = "\n    ".join(f"server {server.name} {server.address}:{PORT}" for server in web_servers)
    haproxy = HAPROXY.format(port=PORT, web_servers=lines)
    started = [(server, "nginx", "nginx -g 'daemon off;' -c", nginx) for server in web_servers]
    started += [(server, "haproxy", "haproxy -db -f", haproxy) for server in balancers]
    try:
        for server, name, command, config in started:
            script = START.format(name=name, command=command, config=config, port=PORT)
            nspawn.run_script(lab, lab.named(server.name), script)
        yield
    finally:
        for server in (*web_servers, *balancers):
            nspawn.run_script(lab, lab.named(server.name), STOP)
