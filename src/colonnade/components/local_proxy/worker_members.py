"""An app's workers as HAProxy has them on a web server, and in the relay of their own server."""

from __future__ import annotations

from collections import Counter
from functools import cache

from colonnade.components.local_proxy import relay
from colonnade.components.local_proxy.paths import ROOT
from colonnade.components.shared.generations import line_name
from colonnade.components.shared.haproxy_admin import Member
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Server, Site, host_port
from colonnade.onhost.lib.unit_names import instance_name


def drainable_servers(site: Site, app: App) -> tuple[Server, ...]:
    """Returns the servers whose workers can be drained. No other worker could take the requests of one with a disk."""
    return () if app.disk else site.general_app_servers


@cache
def worker_members(layout: Layout, app: App) -> tuple[tuple[Member, Server, str], ...]:
    """Return (server line, app server, address with port) for both instances of every worker.

    Lines are named after the server and the instance there: `app1-2`, `app1-2b`; without TLS `app1-2.http`. While
    workers that speak TLS give way to others that do not, or the other way round, each has both lines.
    """
    counted: Counter[str] = Counter()
    members, variants = [], layout.tls_variants(app)
    for listener in layout.listeners_of("app", app.name):
        generation, worker = divmod(counted[listener.server], app.workers)
        counted[listener.server] += 1
        server = layout.site.by_name[listener.server]
        name, address = (
            f"{server.name}-{instance_name(worker + 1, generation)}",
            host_port(server.address, listener.port),
        )
        for tls in variants:
            members.append((Member(line_name(name, tls), listener.port, server.weight, tls), server, address))
    return tuple(members)


@cache
def worker_rows(layout: Layout, app: App, own: str) -> tuple[tuple[str, str, int, bool, bool], ...]:
    """Return `worker_members` as ("NAME ADDRESS:PORT …", app server, weight, has TLS, is a backup).

    `own` is the server whose relay is in the same HAProxy, or "".
    For the template: a large site has 150,000 such lines, and Jinja2 looks up attributes slowly.
    """
    rows, is_relayed = [], relay.is_relayed(layout, app)
    for member, server, address in worker_members(layout, app):
        target = address
        if is_relayed and not member.tls:
            target = relay.through_relay(server, member.port, is_own=server.name == own)
        rows.append((f"{member.name} {target}", server.name, member.weight, member.tls, server.backup))
    return tuple(rows)


def relay_sections(layout: Layout, server: Server) -> str:
    """Returns the relay's part of a server's configuration, which is empty where no worker needs the relay."""
    apps = [(app, lines) for app in layout.site.apps if (lines := _plain_lines(layout, app).get(server.name))]
    if not apps:
        return ""
    certificate = layout.certificate("endpoints", server)
    return render("local_proxy", f"{ROOT}/relay.cfg", apps=apps, certificate=certificate, relay=relay)


@cache
def _plain_lines(layout: Layout, app: App) -> dict[str, list[str]]:
    """Returns "NAME ADDRESS:PORT" of each instance without TLS, by app server."""
    lines: dict[str, list[str]] = {}
    for member, server, address in worker_members(layout, app):
        if not member.tls:
            lines.setdefault(server.name, []).append(f"{member.name} {address}")
    return lines
