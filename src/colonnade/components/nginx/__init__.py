"""nginx on the web servers: static files of the release, everything else to the application."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.nginx import access_log
from colonnade.components.nginx.options import MAX_BODY, NginxOptions
from colonnade.components.nginx.probes import probes
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.journals import restarts_journal
from colonnade.components.shared.loss_budgets import server_lost
from colonnade.components.shared.programs import script
from colonnade.components.shared.release_folders import release_folders
from colonnade.components.shared.rendering import render
from colonnade.components.shared.server_certificate import server_certificate
from colonnade.components.shared.sizing import nginx_connections, open_files
from colonnade.components.shared.timeouts import LONGEST_SILENCE
from colonnade.model import bundled_files
from colonnade.model.component import Component, Tier, any_tier
from colonnade.model.custom_domains import apps_with_custom_domains, nginx_host
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout, Listener, Offer
from colonnade.model.resources import Directory, File, Package, Resource, Unit
from colonnade.model.site import Role, Server, Site, apps_with_uploads, host_port
from colonnade.onhost.steps.held import web_mark

PORT = 8443
CONFIG = "/etc/nginx/nginx.conf"
DROP_IN = "/etc/systemd/system/nginx.service.d/50-colonnade.conf"
RELOAD_DROP_IN = "/etc/systemd/system/nginx.service.d/60-reload.conf"
RELOAD = f"{access_log.PROGRAMS}/reload"
# Answers while nginx itself is healthy; says nothing of the applications behind it.
HEALTH = "/-/nginx"
STATIC = "/srv/colonnade"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields nginx's port and certificate. App servers may connect too if the site has private apps."""
    # For private apps. Of an app server only the local proxy connects: the firewall there refuses the apps themselves.
    allow = (Role.LB, Role.APP) if site.private_apps else (Role.LB,)
    yield Listener("nginx", "web", server.name, PORT, allow=allow, health=HEALTH)
    yield server_certificate("nginx", site, server, "root", role=Role.WEB, loopback=True)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields nginx's package, configuration and unit."""
    site, certificate = layout.site, layout.certificate("nginx", server)
    options, files = site.option(NginxOptions), open_files(layout, server).value
    text = render(
        "nginx",
        CONFIG,
        site=site,
        server=server,
        options=options,
        custom_hosts={nginx_host(site, app): (app,) for app in apps_with_custom_domains(site)},
        header_buffer=options.header_buffer_kb,
        has_large_bodies=options.max_body != MAX_BODY,
        tls=certificate,
        health=HEALTH,
        bundled=bundled_files,
        web_mark=web_mark,
        root=STATIC,
        access_log=access_log.ACCESS_LOG.path,
        has_own_balancer=server.has(Role.LB),
        has_uploads=bool(apps_with_uploads(site)),
        longest=LONGEST_SILENCE + 60,
        files=files,
        connections=nginx_connections(layout, server).value,
    )
    yield Package("nginx")
    yield Package("curl")
    yield Directory(STATIC)
    for app in site.apps:
        yield from release_folders(f"{STATIC}/{app.name}")
    yield from access_log.resources(options.access_log)
    yield File(CONFIG, text, check="nginx -t -q -c {path}")
    yield File(DROP_IN, render("nginx", DROP_IN, logs=access_log.FOLDER, files=files))
    yield File(RELOAD, script("nginx", "reload.sh"), mode=0o755)
    yield File(RELOAD_DROP_IN, render("nginx", RELOAD_DROP_IN, program=RELOAD))
    yield Unit(
        "nginx.service",
        restart_on=(DROP_IN,),
        reload_on=(CONFIG, *certificate.paths),
        ready=f"curl -sfk -m 2 {url(server)}",
        effect="the other web servers take its requests",
    )


def url(server: Server) -> str:
    """Returns the URL of nginx's health page on the server."""
    return f"https://{host_port(server.address, PORT)}{HEALTH}"


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields nginx's faults: killed, frozen and stopped."""
    yield from daemon_faults(Daemon("nginx", "nginx.service", server.name))


def survives(site: Site, alive: frozenset[str]) -> Tier:
    """Returns the state of the web tier with the servers in `alive`. One server is enough."""
    return any_tier("web", site.with_role(Role.WEB), alive)


COMPONENT = Component(
    name="nginx",
    section="web",
    options=NginxOptions,
    roles=frozenset({Role.WEB}),
    after=("endpoints",),
    drained_for_reload=True,
    listen=listen,
    resources=resources,
    probes=probes,
    faults=faults,
    journals=(restarts_journal("nginx.service"),),
    log_files=(access_log.ACCESS_LOG,),
    survives=survives,
    manual_upgrades=("nginx",),
    loss_budget=server_lost,
)
