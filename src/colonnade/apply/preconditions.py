"""What must hold before anything is changed. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from colonnade.apply.debian_versions import site_debian, version_problem
from colonnade.apply.decommission.plan import Removal
from colonnade.apply.markers import has_had_database
from colonnade.apply.members import known_members
from colonnade.apply.stored_data.inventory import Inventory
from colonnade.components.patroni.api import UNIT
from colonnade.errors import Exit, UserError
from colonnade.model.actual import Actual
from colonnade.model.design import Design
from colonnade.model.resources import Unit
from colonnade.model.site import Role, Site
from colonnade.onhost.lib.unit_names import is_worker


def require_supported_debian(design: Design, actual: Mapping[str, Actual]) -> None:
    """Raises UserError if a server's Debian lacks what its roles need."""
    servers = [server for server in design.layout.site.servers if server.name in actual]
    postgres = design.layout.postgres
    problems = {s.name: p for s in servers if (p := version_problem(s, actual[s.name].facts.debian, postgres))}
    if problems:
        (where, problem), *others = problems.items()
        detail = "\n".join(f"{name}: {text}" for name, text in others)
        hint = f"install Debian {site_debian(postgres)} there; a whole site moves to the next Debian through a standby"
        raise UserError(where, f"{problem}; nothing was changed", hint, detail=detail)


def require_database_known(design: Design, actual: Mapping[str, Actual]) -> None:
    """Raises UserError if blank servers would start an empty database while one that may have the data is away."""
    members = [server.name for server in design.layout.with_role(Role.DB)]
    away = [name for name in members if name not in actual]
    has_member = any(UNIT in actual[name].manifest["units"] for name in members if name in actual)
    if away and not has_member and not has_had_database(actual) and len(away) < len(members):
        problem = "cannot be reached and may have the site's database, which no other server has; nothing was changed"
        raise UserError(" and ".join(away), problem, "bring it back first", exit_code=Exit.UNREACHABLE)


def require_voters_stay(site: Site, actual: Mapping[str, Actual]) -> None:
    """Raises UserError if etcd or the cache would be left with one member, or with none that has their data."""
    before = known_members(actual).values()
    if len(site.servers) == 1 < len(before):
        problem = f"a site of {len(before)} servers cannot shrink to one; nothing was changed"
        raise UserError("servers", problem, "keep three; if the others are lost for good: colonnade recover")
    for role in (Role.ETCD, Role.CACHE) if len(before) == 1 else ():
        (only,) = before
        if only.name not in (server.name for server in site.with_role(role)):
            problem = f"has the only copy of {role}'s data, and would lose that role; nothing was changed"
            raise UserError(only.name, problem, "grow to three first, and move roles afterwards: colonnade scale all=3")


def require_no_removals(site: Site, actual: Mapping[str, Actual], removals: Sequence[Removal]) -> None:
    """Raise UserError if the spec removes a server, a role or an app."""
    removed = [
        f"the server {removal.server.name}" if removal.whole_server else f"a role of {removal.server.name}"
        for removal in removals
    ]
    apps = Inventory(actual).applied_apps - {app.name for app in site.apps}
    removed += [f"the app {name}" for name in sorted(apps)]
    if removed:
        problem = f"the spec removes {', '.join(removed)}, and only apply does that; nothing was removed"
        hint = "undo that edit of the spec, or carry it out with colonnade apply; then run this command again"
        raise UserError(site.name, problem, hint, exit_code=Exit.CHANGES_PENDING)


def require_same_addresses(site: Site, actual: Mapping[str, Actual]) -> None:
    """Raises UserError if one of several servers has another address than at its last apply.

    The others would route to the old address until their turn, and in etcd it would keep a vote that nobody casts.
    """
    for server in (server for server in site.servers if server.name in actual):
        # By its own list: after `recover` a blank server can take the name of a lost one.
        members = {member.name: member.address for member in actual[server.name].servers}
        if len(members) > 1 and (old := members.get(server.name, server.address)) != server.address:
            problem = f"is a member of the site at {old}, and cannot move to {server.address}; nothing was changed"
            raise UserError(server.name, problem, "restore its address, or replace it by a server with a new name")


def require_free_ports(design: Design, actual: Mapping[str, Actual]) -> None:
    """Raises UserError if another program listens on a port that the site needs."""
    problems = [p for name in design.servers if name in actual for p in used_ports(design, name, actual[name])]
    if problems:
        where, problem, hint = problems[0]
        detail = "\n".join(f"{w}: {p}" for w, p, _ in problems[1:])
        raise UserError(where, f"{problem}; nothing was changed", hint, detail=detail)


def used_ports(design: Design, name: str, actual: Actual) -> list[tuple[str, str, str]]:
    """Returns (server, problem, hint) for each port that the site needs and another program holds."""
    units = {unit.name for _, unit in design.servers[name].all(Unit)}
    problems = []
    for listener in design.layout.listeners_on[name]:
        holder, process = actual.ports.get(listener.port, ("", 0))
        is_ssh_socket = listener.name == "ssh" and holder == "systemd"
        # Workers belong to a generation, and are no units of the design.
        if holder and holder not in units and not is_ssh_socket and not is_worker(listener.name, holder):
            problem = f"port {listener.port}, which {listener.component} needs, is held by {holder} (process {process})"
            problems.append((name, problem, f"disable it: systemctl disable --now {holder}"))
    return problems
