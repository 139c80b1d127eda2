"""Virtual addresses by VRRP version 3: each has an owner, the other balancers stand by, sub-second."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.haproxy.api import ENDED, balancer_targets
from colonnade.components.keepalived import haproxy_watch, latency_watch, mover
from colonnade.components.keepalived.alerts import alerts
from colonnade.components.keepalived.latency_watch import is_latency_watched
from colonnade.components.keepalived.moved_connections import MARK, TABLE, router_ids
from colonnade.components.keepalived.mover import is_moved_by_provider
from colonnade.components.keepalived.options import MoverOptions
from colonnade.components.keepalived.probes import probes
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.haproxy_admin import (
    BACKENDS,
    BALANCER,
    FOLDER,
    MASTER,
    NOT_CHECKS,
    nothing_in_flight_anywhere,
)
from colonnade.components.shared.programs import json_settings, python_program, shell_programs
from colonnade.components.shared.rendering import render
from colonnade.components.shared.timeouts import HAPROXY_ANSWER, HAPROXY_ANSWER_WITH_MOVER
from colonnade.model.component import Component
from colonnade.model.drain import Drain
from colonnade.model.fault import Fault
from colonnade.model.journal import Journal
from colonnade.model.layout import Facts, Layout, Listener, Offer
from colonnade.model.probe import Reading
from colonnade.model.resources import Directory, File, Package, Resource, Task, Unit, User
from colonnade.model.site import Role, Server, Site, VirtualAddress, is_ipv6
from colonnade.onhost.programs.keepalived import close_connections, on_release

PROGRAMS = "/etc/keepalived"
CONFIG = f"{PROGRAMS}/keepalived.conf"
ON_RELEASE = f"{PROGRAMS}/on-release"
ANNOUNCE = f"{PROGRAMS}/announce"
DROP_IN = "/etc/systemd/system/keepalived.service.d/50-colonnade.conf"
HANDED_OVER = f"{FOLDER}/balancer"
# So many are asked whether they are there. Of fewer than two, one loss would make this balancer give up as well.
FEWEST, ENOUGH = 2, 8
# Connections outlive the move of their address. A reloaded HAProxy asks clients for new ones with its next response:
# a client that sends one request after the other has had it after 2 s.
LEAVE = "for n in $(seq 100); do if {moved}; then systemctl reload haproxy && sleep 2; break; fi; sleep 0.1; done"
JOURNAL = Journal(
    "keepalived",
    "keepalived",
    ("keepalived.service", latency_watch.SERVICE),
    (
        (r"\((\w+)\) Entering (\w+) STATE", r"\1 enters \2"),
        (r"^HAProxy is slow", "gives up its addresses: HAProxy is slow"),
        (r"^taking virtual addresses again: (.*)", r"takes addresses again: \1"),
    ),
)

ONE_WAY_PARTITIONS = ("cut-in", "cut-peers", "cut-databases")


def listen(site: Site, server: Server) -> Iterable[Offer]:
    # VRRP is an IP protocol of its own (112), it has no port.
    if site.vips:
        yield Listener("keepalived", "vrrp", server.name, 0, allow=(Role.LB,), protocol="vrrp")
    if is_moved_by_provider(site):
        yield mover.listener(server)
    if is_latency_watched(site):
        yield latency_watch.listener(server)


def priority(site: Site, vip: VirtualAddress, server: Server) -> int:
    """Returns the balancer's VRRP priority for an address.

    The owner is first, then come the balancers in the order in which they follow the owner, and backup balancers last.
    """
    balancers = site.with_role(Role.LB)
    first = [b.name for b in balancers].index(vip.owner)
    ranked = sorted((*balancers[first:], *balancers[:first]), key=lambda balancer: balancer.backup)
    return 200 - 10 * ranked.index(server)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    site = layout.site
    if not site.vips:
        return
    ids = router_ids(site)
    instances = [(vip, priority(site, vip, server), ids[vip.address]) for vip in site.vips]
    peers = [b for b in layout.with_role(Role.LB) if b.name != server.name]
    # A provider drops replies from an address that it has routed elsewhere.
    released = "close-connections" if is_moved_by_provider(site) else "keep-connections"
    text = render(
        "keepalived",
        CONFIG,
        server=server,
        interface=layout.size(server).interface,
        card=public_card(layout.size(server)),
        instances=instances,
        is_ipv6=is_ipv6,
        active_passive=len({vip.owner for vip in site.vips}) == 1,
        peers=peers,
        lost=haproxy_watch.LOST,
        ended=ENDED,
        slow=latency_watch.SLOW if is_latency_watched(site) else None,
        released=f"{PROGRAMS}/{released}",
        by_provider=is_moved_by_provider(site),
    )
    for name in ("keepalived", "iproute2", "iputils-ping"):
        yield Package(name)
    yield User("keepalived_script")
    yield Directory(FOLDER)
    names = []
    yield from on_release_files(site, f"{PROGRAMS}/{released}")
    if is_moved_by_provider(site):
        yield File(f"{PROGRAMS}/{released}.json", json_settings(close_connections.Settings(haproxy=BALANCER)))
        yield from python_program(f"{PROGRAMS}/{released}", "keepalived.close_connections")
    else:
        names.append(released)
    yield from shell_programs("keepalived", PROGRAMS, *names, MARK=MARK, TABLE=TABLE)
    seconds = HAPROXY_ANSWER_WITH_MOVER if is_moved_by_provider(site) else HAPROXY_ANSWER
    neighbours = [other.address for other in others(layout, server)]
    yield from haproxy_watch.resources(HANDED_OVER, seconds, neighbours, has_peers=bool(peers))
    if is_latency_watched(site):
        yield from latency_watch.resources(site, server)
    yield File(CONFIG, text, check="keepalived -t -f {path}")
    yield File(DROP_IN, render("keepalived", DROP_IN))
    yield Unit(
        "keepalived.service",
        restart_on=(DROP_IN,),
        reload_on=(CONFIG,),
        effect="virtual addresses move to another load balancer",
    )
    if is_moved_by_provider(site):
        before = {vip: [b for b in peers if priority(site, vip, b) > priority(site, vip, server)] for vip in site.vips}
        yield from mover.resources(layout, server, before)
    elif not peers:
        yield from announcement(site, public_card(layout.size(server)) or layout.size(server).interface)


def on_release_files(site: Site, released: str) -> Iterable[Resource]:
    """Yields the reader of keepalived's FIFO. New code causes no reload: a holder must not start programs.

    The addresses and `released` are in keepalived's configuration too, so a change of them restarts the reader.
    """
    addresses = {f"address_{number}": vip.address for number, vip in enumerate(site.vips, 1)}
    settings = on_release.Settings(addresses=addresses, released=released, slow_file=latency_watch.SLOW)
    yield File(f"{ON_RELEASE}.json", json_settings(settings))
    yield from python_program(ON_RELEASE, "keepalived.on_release")


def announcement(site: Site, interface: str) -> Iterable[Resource]:
    """Yields the program and the task that announce the site's IPv4 addresses.

    The router may still know the previous balancer, and keepalived announces only what it has taken over. For IPv6 the
    router asks again by itself, within a minute.
    """
    addresses = " ".join(vip.address for vip in site.vips if not is_ipv6(vip.address))
    if addresses:
        yield from python_program(ANNOUNCE, "keepalived.announce")
        yield Task("announce addresses", f"{ANNOUNCE} {interface} {addresses}", on=(CONFIG,))


def public_card(facts: Facts) -> str | None:
    """Returns the interface of visitors, if it differs from the interface to the other balancers.

    The latter is tracked by keepalived itself.
    """
    return facts.public_interface if facts.public_interface != facts.interface else None


def others(layout: Layout, server: Server) -> list[Server]:
    """Returns the servers by which this balancer tells whether it still receives packets.

    They are among the servers that its HAProxy connects to.
    """
    servers = [other for other, _ in balancer_targets(layout) if other != server]
    takes_over = len(layout.with_role(Role.LB)) > 1
    return servers[:ENOUGH] if takes_over and len(servers) >= FEWEST else []


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    if layout.site.vips:
        yield from daemon_faults(Daemon("keepalived", "keepalived.service", server.name))
    if is_moved_by_provider(layout.site):
        yield from daemon_faults(Daemon("keepalived", mover.SERVICE, server.name, "-mover"))


def drains(layout: Layout, server: Server) -> Iterable[Drain]:
    """Yields a balancer's drain, which hands its addresses over and finishes in-flight requests.

    The addresses stay away for as long as a marker file exists.
    """
    if server.has(Role.LB) and layout.site.vips:
        held = " ".join(f"-e ' {vip.address}/'" for vip in layout.site.vips)
        moved = f"! ip -o addr show scope global | grep -qF {held}"
        yield Drain(
            "haproxy",
            server.name,
            server.name,
            drain=f"mkdir -p {FOLDER} && touch {HANDED_OVER} && {LEAVE.format(moved=moved)}",
            undrain=f"rm -f {HANDED_OVER}",
            is_idle=f"{moved} && {nothing_in_flight_anywhere(MASTER, BACKENDS, NOT_CHECKS)}",
            is_drained=f"test -e {HANDED_OVER}",
        )


def loss_budget(reading: Reading, fault: Fault) -> str | None:
    """Returns the name of the budget for this fault of a balancer, or None.

    A balancer that receives nothing claims every address until it notices.
    """
    if fault.name in ONE_WAY_PARTITIONS:
        return "balancer-deaf"
    return "balancer-lost" if reading.facts.addresses else None


COMPONENT = Component(
    name="keepalived",
    section="mover",
    options=MoverOptions,
    roles=frozenset({Role.LB}),
    after=("haproxy",),
    needed_by=("haproxy",),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    journals=(JOURNAL,),
    drains=drains,
    manual_upgrades=("keepalived",),
    loss_budget=loss_budget,
)
