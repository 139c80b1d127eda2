"""The edge: HAProxy on the balancers ends TLS, refuses what is too much, and spreads requests over the web servers."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from colonnade.components.custom_domains import api as domains
from colonnade.components.haproxy import balancer_health, partner
from colonnade.components.haproxy import latency_buckets as latency
from colonnade.components.haproxy.acl_file import make_files
from colonnade.components.haproxy.alerts import alerts
from colonnade.components.haproxy.balancer_state import ALIVE_PORT, ENDED
from colonnade.components.haproxy.balancer_targets import balancer_targets
from colonnade.components.haproxy.edge_rules import COUNTERS, edge_rules
from colonnade.components.haproxy.host_conditions import acl, is_host, known_hosts, servers_within
from colonnade.components.haproxy.logins import login_files
from colonnade.components.haproxy.maintenance import FILE, PAGES, RETRY_AFTER, page, page_path
from colonnade.components.haproxy.options import HaproxyOptions
from colonnade.components.haproxy.own_requests import gate_digests
from colonnade.components.haproxy.page_cache import page_cache_rules
from colonnade.components.haproxy.probes import probes
from colonnade.components.haproxy.proxy_headers import LOOKALIKES
from colonnade.components.haproxy.proxy_headers import PATTERN as PROXY_HEADERS
from colonnade.components.local_proxy.api import GATE_HEADER
from colonnade.components.nginx.api import NginxOptions
from colonnade.components.public_certificates.api import FOLDER as CERTIFICATES
from colonnade.components.public_certificates.api import (
    CertificateOptions,
    bought_names,
    bought_path,
    chain_and_key,
    crt_list,
    has_public,
    ordered_names,
    thumbprint,
)
from colonnade.components.shared.daemon_faults import Daemon, frozen, slowed, stopped, workers_killed
from colonnade.components.shared.haproxy_admin import BALANCER, FOLDER, NOTHING, Backend, Member
from colonnade.components.shared.haproxy_metrics import VISITOR_METRICS, metrics_path
from colonnade.components.shared.journals import haproxy_journal
from colonnade.components.shared.rendering import render
from colonnade.components.shared.server_certificate import server_certificate
from colonnade.components.shared.sizing import REDIRECTS, VISITORS, balancer_files, open_files
from colonnade.model.authority import Authority, trusted_path
from colonnade.model.component import Component, Tier, any_tier
from colonnade.model.custom_domains import apps_with_custom_domains, nginx_host, state_path
from colonnade.model.drain import Drain
from colonnade.model.fault import Fault
from colonnade.model.layout import ANYWHERE, OPERATORS, Certificate, Layout, Limit, Listener, Offer
from colonnade.model.resources import Directory, File, Package, Resource, Task, Unit
from colonnade.model.site import Role, Server, Site

CONFIG = "/etc/haproxy/haproxy.cfg"
CROWD_LUA = "/etc/haproxy/crowd.lua"
CRT_LIST = "/etc/haproxy/certificates.list"
# HAProxy does not start without one of the files. The site's own certificate is used until another one is ordered.
STAND_IN = (
    f"mkdir -p {CERTIFICATES} && while read -r file name; do"
    ' [ -e "$file" ] || install -g haproxy -m 640 {own} "$file" || exit; done <{{path}}'
)
DROP_IN = "/etc/systemd/system/haproxy.service.d/50-colonnade.conf"
DRAINED = f"{FOLDER}/edge"
RING = "requests"
# Prints the lines of the latest requests; a reload of HAProxy begins anew.
RECENT = f"echo show events {RING} | timeout 2 socat stdio {BALANCER}"
METRICS_PORT = 9101
LATENCY_PORT = 9103
METRICS = metrics_path(VISITOR_METRICS)
MONITORS = (Authority.MONITORING,)
CHROOT = "/var/lib/haproxy"
# As the workers see it, inside the chroot.
SOCKETS = "/run"
CHECKS_SOCKET = f"{SOCKETS}/checks.sock"
# The certificate that the site's own servers see.
INSIDE = "haproxy-inside"
ALIVE = f"curl -sf -m 1 http://127.0.0.1:{ALIVE_PORT}/alive"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields the load balancer's ports, with who may connect to each, and its certificates."""
    options = site.option(HaproxyOptions)
    # What is in front has all visitors' connections. The operator looks at each balancer, past it.
    # Balancers check each other at port 80, and take certificates from each other at port 443.
    behind_front = (*options.front, OPERATORS, Role.LB)
    allow, limit = (behind_front, None) if options.front else ((ANYWHERE,), connection_limit(options))
    yield Listener("haproxy", "http", server.name, 80, allow=allow, limit=limit)
    yield Listener("haproxy", "https", server.name, 443, allow=allow, limit=limit)
    yield Listener(
        "haproxy", "metrics", server.name, METRICS_PORT, allow=(Role.MONITOR,), metrics=METRICS, clients=MONITORS
    )
    yield Listener(
        "haproxy", "latency", server.name, LATENCY_PORT, allow=(Role.MONITOR,), metrics="/metrics", clients=MONITORS
    )
    yield Certificate(
        component="haproxy",
        server=server.name,
        directory="/etc/colonnade/tls/haproxy",
        owner="root",
        group="haproxy",
        names=(*site.names, *site.private_hosts, *site.addresses),
        common_name=site.domain,
        bundle=True,
    )
    # Visitors see the other one, and it need not be of the site's own CA.
    yield server_certificate(INSIDE, site, server, "haproxy", bundle=True)


def connection_limit(options: HaproxyOptions) -> Limit:
    """Returns the firewall's limit: twice what a visitor may have.

    Between the two limits HAProxy answers 429, and above both the kernel drops.

    `rate` counts requests in 10 s, and each may need a connection of its own.
    """
    return Limit(2 * options.connections, -(-2 * options.rate // 10), options.trusted)


@lru_cache(maxsize=16)
def config(layout: Layout, own_nginx: str) -> str:
    """Returns the text of haproxy.cfg. `own_nginx` is the load balancer's name if it is a web server too."""
    site = layout.site
    certificates, custom_apps = site.option(CertificateOptions), apps_with_custom_domains(site)
    orders_certificates = ordered_names(site) or (custom_apps and certificates.directory)
    return render(
        "haproxy",
        CONFIG,
        site=site,
        acl=acl,
        known_hosts=known_hosts(site),
        is_host=is_host,
        rules=edge_rules(layout),
        counters=COUNTERS,
        own_servers=servers_within(site, site.option(HaproxyOptions).front),
        options=site.option(HaproxyOptions),
        silent=max(1, site.option(HaproxyOptions).connections // 5),
        webs=[(site.by_name[listener.server], listener) for listener in layout.listeners_of("nginx", "web")],
        own_nginx=own_nginx,
        targets=balancer_targets(layout),
        web_name=site.role_name(Role.WEB),
        pages=pages(layout),
        page_name=site.role_name(Role.MONITOR),
        tls=layout.certificate("haproxy", layout.with_role(Role.LB)[0]),
        inside=layout.certificate(INSIDE, layout.with_role(Role.LB)[0]),
        monitors=trusted_path(*MONITORS),
        alive_port=ALIVE_PORT,
        metrics_port=METRICS_PORT,
        latency_port=LATENCY_PORT,
        steps=[(step, latency.le(step)) for step in latency.STEPS],
        histogram=latency.HISTOGRAM,
        socket=BALANCER,
        chroot=CHROOT,
        checks_socket=CHECKS_SOCKET,
        page_cache=page_cache_rules(layout, CHECKS_SOCKET),
        drained=DRAINED,
        maintenance=FILE,
        gate_header=GATE_HEADER,
        gate_digests=gate_digests(layout.vault),
        health=balancer_health if balancer_health.has_health_path(site) else None,
        retry_after=RETRY_AFTER,
        page_path=page_path,
        ring=RING,
        connections=int(VISITORS * balancer_files(layout)),
        redirects=int(REDIRECTS * balancer_files(layout)),
        proxy_headers=PROXY_HEADERS,
        lookalikes=LOOKALIKES,
        web=site.option(NginxOptions),
        crt_list=CRT_LIST if has_public(site) else None,
        thumbprint=thumbprint(layout.vault, certificates) if orders_certificates else None,
        custom_apps=custom_apps,
        domains=domains,
        domains_digest=domains.configuration_digest(layout) if custom_apps else None,
        nginx_host=nginx_host,
        state_path=state_path,
        partner=partner.partner_rules(layout, layout.certificate("haproxy", layout.with_role(Role.LB)[0]).ca_path),
    )


def pages(layout: Layout) -> dict[str, list[tuple[Server, Listener]]]:
    """Returns the listeners that visitors reach by a host name of their own, by component."""
    by_component: dict[str, list[tuple[Server, Listener]]] = {}
    for listener in layout.listeners:
        if listener.host:
            by_component.setdefault(listener.component, []).append((layout.site.by_name[listener.server], listener))
    return by_component


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields HAProxy's packages, configuration, pages and unit."""
    certificates = (layout.certificate("haproxy", server), layout.certificate(INSIDE, server))
    for name in ("haproxy", "curl", "socat"):
        yield Package(name)
    yield Directory(FOLDER)
    yield Directory(PAGES)
    pages = [File(page_path(app), page(app)) for app in layout.site.apps]
    yield from pages
    bought = list(bought_files(layout))
    yield from bought
    secrets = [*login_files(layout), *partner.password_files(layout)]
    yield from secrets
    if has_public(layout.site):
        internal_bundle = certificates[0].bundle_path
        yield File(CRT_LIST, crt_list(layout.site, internal_bundle), prepare=STAND_IN.format(own=internal_bundle))
    files = [FILE, balancer_health.FILE] if balancer_health.has_health_path(layout.site) else [FILE]
    if apps_with_custom_domains(layout.site):
        files += [domains.CRT_LIST, domains.ROUTES, domains.STATES]
    if layout.site.partner:
        files.append(partner.FILE)
    text = config(layout, server.name if server.has(Role.WEB) else "")
    yield File(CROWD_LUA, render("haproxy", CROWD_LUA))
    yield File(CONFIG, text, prepare=make_files(*files), check="haproxy -c -f {path}")
    most_files = open_files(layout, server).value
    yield File(
        DROP_IN, render("haproxy", DROP_IN, ended=ENDED, chroot=CHROOT, sockets=CHROOT + SOCKETS, files=most_files)
    )
    yield Unit(
        "haproxy.service",
        restart_on=(DROP_IN,),
        reload_on=(
            CONFIG,
            CROWD_LUA,
            *((CRT_LIST,) if has_public(layout.site) else ()),
            *(file.path for file in (*bought, *secrets)),
            trusted_path(*MONITORS),
            *(file.path for file in pages),
            *(path for certificate in certificates for path in certificate.paths),
        ),
        ready=ALIVE,
        effect=f"{'its virtual address moves' if layout.site.vips else 'visitors use another balancer'} for a moment",
    )
    yield Task("file of drained web servers", NOTHING.format(file=DRAINED))


def bought_files(layout: Layout) -> Iterable[File]:
    """Yields a file for each certificate that the operator supplies, with its key."""
    options = layout.site.option(CertificateOptions)
    for pattern in bought_names(layout.site):
        chain, key = chain_and_key(options.files[pattern], layout.vault)
        text = f"{chain.rstrip()}\n{key}"
        yield File(bought_path(pattern), text, group="haproxy", mode=0o640, secret=True)


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields HAProxy's faults: killed workers, and a frozen, stopped or slow daemon."""
    daemon = Daemon("haproxy", "haproxy.service", server.name)
    yield from (workers_killed(daemon), frozen(daemon), stopped(daemon), slowed(daemon))


def drains(layout: Layout, server: Server) -> Iterable[Drain]:
    """Yields the drains of a web server at every load balancer, and of a load balancer without virtual addresses."""
    if server.has(Role.LB) and not layout.site.vips:
        yield balancer_health.balancer_drain(server)
    for web in layout.listeners_of("nginx", "web"):
        if web.server == server.name:
            for balancer in layout.with_role(Role.LB):
                member = Member(server.name, web.port, server.weight, tls=balancer.name != server.name)
                backend = Backend("web", (member,), BALANCER, DRAINED, CONFIG)
                yield Drain("nginx", server.name, balancer.name, *backend.commands)


def survives(site: Site, alive: frozenset[str]) -> Tier:
    """Returns the state of the load balancer tier with the servers in `alive`. One server is enough."""
    return any_tier("balancer", site.with_role(Role.LB), alive)


COMPONENT = Component(
    name="haproxy",
    section="balance",
    options=HaproxyOptions,
    roles=frozenset({Role.LB}),
    after=("nginx", "custom_domains"),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    journals=(haproxy_journal("haproxy.service"),),
    drains=drains,
    survives=survives,
    manual_upgrades=("haproxy",),
    state_files=(DRAINED, FILE),
)
