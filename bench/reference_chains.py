"""HAProxy and nginx set up by hand, on the load balancers and web servers of a lab, at ports of their own.

They have the site's TLS at each hop and its workers. In the second chain nginx passes to a HAProxy without rules or a
log: the least that health checks and drains of workers cost, which nginx does not have. The third is Debian's Caddy
alone on the web servers, with an access log.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from colonnade.cli.common.session import Session
from colonnade.cli.lab import spec_of
from colonnade.components.tls.leaf import issue
from colonnade.lab import nspawn
from colonnade.model.app import App
from colonnade.model.site import Role

DIRECT_PORT, CHECKED_PORT, CADDY_PORT = 8451, 8452, 8453
# One server may have both HAProxy and nginx.
NGINX_PORTS = {DIRECT_PORT: 8454, CHECKED_PORT: 8455}
PORTS = " ".join(map(str, (*NGINX_PORTS, *NGINX_PORTS.values(), CADDY_PORT)))
HAPROXY = """global
    maxconn 4000
    max-spread-checks 10ms
defaults
    mode http
    timeout connect 2s
    timeout client 30s
    timeout server 30s
    http-reuse always
    default-server ssl verify none alpn http/1.1
"""
EDGE = """listen https-{port}
    bind :{port} ssl crt /etc/colonnade/tls/haproxy/server.pem alpn h2,http/1.1
    option forwardfor
{servers}"""
LOCAL_PROXY = """listen app
    bind unix@/run/bench/app.sock mode 666
{servers}"""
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
    proxy_http_version 1.1;
    proxy_set_header Connection "";
    proxy_set_header Host $host;
{servers}}}
"""
NGINX_SERVER = """    upstream app-{port} {{
        {upstream}
        keepalive 64;
        keepalive_requests 1000000;
    }}
    server {{
        listen {port} ssl;
        location /static/ {{ root /srv/colonnade/{app}/current; }}
        location / {{ proxy_pass {scheme}://app-{port}; }}
    }}
"""
CADDY = """{{
    admin off
    auto_https off
}}
https://:{port} {{
    tls /run/bench/caddy.pem /run/bench/caddy.pem
    log {{
        output file /run/bench/caddy.log
    }}
    reverse_proxy {workers} {{
        fail_duration 1h
        lb_try_duration 2s
        transport http {{
            tls_insecure_skip_verify
            versions 1.1
        }}
    }}
}}
"""
# Unpacked, not installed: the package would start a server at port 80.
GET_CADDY = """set -e
mkdir -p /run/bench /opt/bench
cd /opt/bench
apt-get -qq update
apt-get -qq download caddy
dpkg -x caddy_*.deb .
umask 077
"""
START = f"""set -e
mkdir -p /run/bench
cat >/run/bench/{{name}}.cfg <<'END'
{{config}}END
for chain in input output; do
    for port in {PORTS}; do
        nft insert rule inet colonnade $chain tcp dport $port accept
    done
done
systemd-run --quiet --collect --unit=bench-{{name}} {{command}} /run/bench/{{name}}.cfg
"""
STOP = "systemctl stop 'bench-*'; nft -f /etc/nftables.conf; rm -rf /run/bench /opt/bench"


@contextmanager
def reference_chains(session: Session, app: App) -> Iterator[None]:
    """Their units are `bench-haproxy`, `bench-nginx`, `bench-endpoints` and `bench-caddy`."""
    lab, site = spec_of(session), session.site
    layout = session.layout()
    # Half of them are instances that only run during a deploy: the first failure takes them out.
    workers = [f"{layout.address(each)}:{each.port}" for each in layout.listeners_of("app", app.name)]
    caddy = CADDY.format(port=CADDY_PORT, workers=" ".join(workers))
    leaf = issue(session.vault, layout.certificate("haproxy", site.with_role(Role.LB)[0]))
    get_caddy = GET_CADDY + nspawn.write_files({"/run/bench/caddy.pem": leaf.certificate + leaf.key})[0]
    daemons = (
        (Role.WEB, "caddy", "/opt/bench/usr/bin/caddy run --adapter caddyfile --config", caddy),
        (Role.WEB, "endpoints", "haproxy -db -f", _local_proxy(workers)),
        (Role.WEB, "nginx", "nginx -g 'daemon off;' -c", _nginx(app, workers)),
        (Role.LB, "haproxy", "haproxy -db -f", _edge([server.address for server in site.with_role(Role.WEB)])),
    )
    try:
        for server in site.with_role(Role.WEB):
            nspawn.run_script(lab, lab.named(server.name), get_caddy)
        for role, name, command, config in daemons:
            for server in site.with_role(role):
                nspawn.run_script(lab, lab.named(server.name), START.format(name=name, command=command, config=config))
        yield
    finally:
        for server in (*site.with_role(Role.WEB), *site.with_role(Role.LB)):
            nspawn.run_script(lab, lab.named(server.name), STOP)


def _edge(web_servers: list[str]) -> str:
    return HAPROXY + "".join(
        EDGE.format(port=port, servers=_server_lines([f"{address}:{behind}" for address in web_servers]))
        for port, behind in NGINX_PORTS.items()
    )


def _local_proxy(workers: list[str]) -> str:
    return HAPROXY + LOCAL_PROXY.format(servers=_server_lines([f"{each} check inter 1h fall 1" for each in workers]))


def _server_lines(servers: list[str]) -> str:
    return "".join(f"    server s{number} {server}\n" for number, server in enumerate(servers))


def _nginx(app: App, workers: list[str]) -> str:
    upstream = " ".join(f"server {address} max_fails=1 fail_timeout=1h;" for address in workers)
    direct = NGINX_SERVER.format(port=NGINX_PORTS[DIRECT_PORT], app=app.name, scheme="https", upstream=upstream)
    socket = "server unix:/run/bench/app.sock;"
    checked = NGINX_SERVER.format(port=NGINX_PORTS[CHECKED_PORT], app=app.name, scheme="http", upstream=socket)
    return NGINX.format(servers=direct + checked)
