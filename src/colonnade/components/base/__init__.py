"""What every server has, whatever its role: names, clock, kernel settings, journal, SSH, security updates."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import groupby
from pathlib import Path

from colonnade.components.base.diagnostics import diagnostics
from colonnade.components.base.faults import faults
from colonnade.components.base.operators import KEY_FILES, operator_resources
from colonnade.components.base.options import BaseOptions
from colonnade.components.base.probes import probes
from colonnade.components.base.readers import reader_resources, sshd_section
from colonnade.components.shared.cached_resources import cached_resources
from colonnade.components.shared.journals import REQUESTS_UNIT, logs_requests, namespaces
from colonnade.components.shared.kernel_limits import BACKGROUND_SHARE, apps_share
from colonnade.components.shared.postgres.clients import PRIMARY_PORT, REPLICA_PORT
from colonnade.components.shared.postgres.direct import host_names
from colonnade.components.shared.programs import shell_programs
from colonnade.components.shared.rendering import render
from colonnade.model.component import Component
from colonnade.model.layout import OPERATORS, Layout, Listener, Offer
from colonnade.model.resources import ARCHIVES, Directory, File, Package, Resource, Task, Unit
from colonnade.model.revision import PATH as REVISION
from colonnade.model.revision import revision_text
from colonnade.model.site import Role, Server, Site
from colonnade.model.sizes import size_in_bytes
from colonnade.onhost.lib.postgres import RECORD as POSTGRES_RECORD
from colonnade.onhost.lib.slices import APPS, BACKGROUND
from colonnade.onhost.steps.candidates import LEASES

SYSCTL = "/etc/sysctl.d/50-colonnade.conf"
JOURNALD = "/etc/systemd/journald.conf.d/50-colonnade.conf"
HOSTS = "/etc/hosts"
CLOUD_HOSTS = "/etc/cloud/templates/hosts.debian.tmpl"
"""cloud-init writes /etc/hosts from it at each boot, in Debian's own images too."""
# sshd keeps the first value that it reads: before 50-cloud-init.conf, which may allow passwords.
SSHD = "/etc/ssh/sshd_config.d/10-colonnade.conf"
SSHD_DROP_IN = "/etc/systemd/system/ssh.service.d/50-colonnade.conf"
TIMESYNCD = "systemd-timesyncd.service"
SOURCES = "/etc/chrony/sources.d/colonnade.sources"
UPGRADES = "/etc/apt/apt.conf.d/52colonnade"
NIGHTS = "/etc/apt/apt.conf.d/53colonnade-nights"
NEEDRESTART = "/etc/needrestart/conf.d/50-colonnade.conf"
PROGRAMS = "/etc/colonnade/base"
UNDRAIN = "/etc/systemd/system/colonnade-undrain.service"
WEEK = 7
OUTGOING_PORTS = range(15000, 65001)
APPS_FILE, BACKGROUND_FILE = f"/etc/systemd/system/{APPS}", f"/etc/systemd/system/{BACKGROUND}"
# systemd reads this folder for each slice whose name begins with `system-apps-`.
EACH_APP = "/etc/systemd/system/system-apps-.slice.d/50-colonnade.conf"
LOGINS = "/etc/systemd/system/user.slice.d/50-colonnade.conf"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields the SSH ports. Operators may connect, and so may load balancers if operators jump through them."""
    allow = (OPERATORS, Role.LB) if site.access.via else (OPERATORS,)
    for port in site.access.open_ports:
        yield Listener("base", "ssh", server.name, port, allow=allow)


def hosts(layout: Layout, server: Server) -> str:
    """Returns the text of `/etc/hosts`: every server, and on app servers the names of the local endpoints."""
    site, hostname = layout.site, layout.size(server).hostname
    local = (site.role_name(Role.DB),) if server.has(Role.APP) else ()
    # A rented server often has a name that its provider chose.
    if hostname in ("", "localhost") or hostname in site.by_name:
        return common_hosts(layout, local)
    return render(
        "base", HOSTS, site=site, local=local, direct_names=host_names(site), server=server, hostname=hostname
    )


@lru_cache(maxsize=64)
def common_hosts(layout: Layout, local: tuple[str, ...]) -> str:
    """Returns the text of `/etc/hosts` that all servers with these endpoints share."""
    return render("base", HOSTS, site=layout.site, local=local, direct_names=host_names(layout.site), hostname="")


def text(layout: Layout, path: str) -> str:
    """Renders a base template that is the same on every server."""
    site = layout.site
    return render("base", path, site=site, options=site.option(BaseOptions), manual_upgrades=layout.manual_upgrades)


@lru_cache(maxsize=64)
def sshd(layout: Layout, *, is_jump: bool) -> str:
    """Returns sshd's configuration.

    A load balancer forwards the operator to the site's other servers, and nowhere else.
    """
    servers = [server for server in layout.site.servers if is_jump and not layout.site.access.is_direct(server)]
    return render("base", SSHD, site=layout.site, servers=servers, key_files=KEY_FILES)


@lru_cache(maxsize=64)
def journald(layout: Layout, roles: frozenset[Role]) -> str:
    """Returns journald's configuration.

    Only logs of requests are synced at once, because a sync writes about 100 kB for a single line.
    """
    return render("base", JOURNALD, options=layout.site.option(BaseOptions), logs_requests=logs_requests(roles))


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the hosts file, the update schedule, SSH, the journals, the slices, and what all servers share."""
    yield File(HOSTS, hosts(layout, server))
    if layout.size(server).cloud_init:
        yield File(CLOUD_HOSTS, hosts(layout, server))
    yield File(NIGHTS, render("base", NIGHTS, days=update_days(layout, server), is_balancer=server.has(Role.LB)))
    yield from reader_resources(layout.site, server)
    for_operators = sshd(layout, is_jump=server in layout.site.access.via)
    yield File(SSHD, for_operators + sshd_section(layout.site, server), check="sshd -t -f {path}")
    yield File(JOURNALD, journald(layout, server.roles))
    yield from slice_files(layout, server)
    yield from common_resources(layout)
    for namespace in namespaces(layout.site, server):
        path = f"/etc/systemd/journald@{namespace}.conf"
        yield File(path, journald(layout, frozenset({Role.APP})))
        yield Task(f"journal {namespace}", f"systemctl try-restart systemd-journald@{namespace}", on=(path,))
    if logs_requests(server.roles):
        yield Unit(REQUESTS_UNIT)


def journal_bytes(layout: Layout) -> int:
    """Returns the limit of the server's journal, which is also the limit of each journal beside it."""
    return size_in_bytes(layout.site.option(BaseOptions).journal)


@cached_resources
def common_resources(layout: Layout) -> Iterable[Resource]:
    """Yields the packages, folders, files and units that are the same on every server."""
    for name in ("chrony", "iproute2", "unattended-upgrades", "python3"):
        yield Package(name)
    # For uploads, disks and reserved blocks. In Debian 14, systemd no longer brings it.
    yield Package("mount")
    # Browsers and imported databases use older names of time zones, such as Asia/Calcutta.
    yield Package("tzdata-legacy")
    # `systemd-run --wait` and node-exporter ask systemd over it.
    yield Package("dbus")
    # Its package would leave that to the next boot. Not a unit of the site: removing a server stops those.
    yield Task("start D-Bus", "systemctl start dbus.service")
    yield from (Directory(path) for path in ("/etc/colonnade", ARCHIVES.rpartition("/")[0], ARCHIVES))
    yield from operator_resources(layout.site)
    yield File(REVISION, revision_text(layout.vault))
    # On every server, so that the record outlives the database servers.
    yield File(POSTGRES_RECORD, f"{layout.postgres.version}\n")
    yield File(SYSCTL, render("base", SYSCTL, outgoing=OUTGOING_PORTS, reserved=reserved_ports(layout)))
    for path in (UPGRADES, NEEDRESTART, SSHD_DROP_IN):
        yield File(path, text(layout, path))
    yield Unit("systemd-sysctl.service", restart_on=(SYSCTL,), interrupts=False)
    yield Unit("systemd-journald.service", restart_on=(JOURNALD,))
    yield Unit("ssh.service", reload_on=(SSHD,))
    yield from undrain_after_boot()
    yield from clock(layout)


def undrain_after_boot() -> Iterable[Resource]:
    """Yields the program and the unit that undrain a server after a boot."""
    name = "undrain-after-boot"
    yield from shell_programs("base", PROGRAMS, name, LEASES=LEASES)
    yield File(UNDRAIN, render("base", UNDRAIN, program=f"{PROGRAMS}/{name}"))
    yield Unit(Path(UNDRAIN).name)


def clock(layout: Layout) -> Iterable[Resource]:
    """Yields chrony's unit, and its time servers if the spec names any."""
    has_servers = bool(layout.site.option(BaseOptions).ntp)
    if has_servers:
        yield File(SOURCES, text(layout, SOURCES))
    # A container shares its host's clock: chrony rests there by a condition of its own unit.
    yield Unit("chrony.service", restart_on=(SOURCES,) if has_servers else (), conditional=True)
    # chrony's package removes that of timesyncd, whose daemon would go on running.
    yield Task("stop timesyncd", f"! systemctl --quiet is-active {TIMESYNCD} || systemctl stop {TIMESYNCD}")


def update_days(layout: Layout, server: Server) -> tuple[int, ...]:
    """Return the nights on which the server installs security updates. Sunday is 0.

    A bad update never reaches two failure domains at once. The fewer there are, the more often each has its turn.
    """
    turns = _nights_by_domain(layout)
    return tuple(range(turns[server.domain], WEEK, min(WEEK, len(turns))))


@lru_cache(maxsize=16)
def _nights_by_domain(layout: Layout) -> Mapping[str, int]:
    """Assigns each failure domain a night for updates.

    With more than seven domains, those that share a night have as few roles in common as possible.
    """
    domains: dict[str, list[Server]] = {}
    for server in layout.site.servers:
        domains.setdefault(server.domain, []).append(server)
    turns: dict[str, int] = {}
    nights: list[Counter[frozenset[Role]]] = [Counter() for _ in range(min(WEEK, len(domains)))]
    for domain, servers in domains.items():
        turns[domain] = min(range(len(nights)), key=lambda night: _crowding(nights[night], servers))
        nights[turns[domain]].update(server.roles for server in servers)
    return turns


def _crowding(night: Counter[frozenset[Role]], servers: Iterable[Server]) -> tuple[int, int]:
    """Returns how many servers of the night share a role with `servers`, and how many servers the night has."""
    roles = frozenset(role for server in servers for role in server.roles)
    return sum(count for other_roles, count in night.items() if other_roles & roles), night.total()


def reserved_ports(layout: Layout) -> str:
    """Returns the site's ports among those of outgoing connections, as in `15432-15433,26379`."""
    listened = {PRIMARY_PORT, REPLICA_PORT, *(listener.port for listener in layout.listeners)}
    ports = sorted(port for port in listened if port in OUTGOING_PORTS)
    runs = ([port for _, port in run] for _, run in groupby(enumerate(ports), lambda pair: pair[1] - pair[0]))
    return ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)


def slice_files(layout: Layout, server: Server) -> Iterable[File]:
    """Yields the files of the slices. systemd applies a change when it reloads, so nothing restarts."""
    yield File(BACKGROUND_FILE, render("base", BACKGROUND_FILE, percent=BACKGROUND_SHARE / 10))
    yield File(LOGINS, render("base", LOGINS))
    if server.has(Role.APP):
        yield File(APPS_FILE, render("base", APPS_FILE, percent=apps_share(layout, server).value / 10))
        yield File(EACH_APP, render("base", EACH_APP))


COMPONENT = Component(
    name="base",
    section="base",
    options=BaseOptions,
    listen=listen,
    resources=resources,
    probes=probes,
    diagnostics=diagnostics,
    faults=faults,
    admits_members=True,
    runs_after_removal=True,
)
