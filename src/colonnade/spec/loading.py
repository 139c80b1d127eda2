"""Spec file → site."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

from colonnade.components.keepalived.api import MoverOptions
from colonnade.components.nginx.api import NginxOptions
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.errors import UserError
from colonnade.model.design import Note
from colonnade.model.partner import environment_option
from colonnade.model.site import Access, Role, Server, Site
from colonnade.model.spec_history import Values, values_of
from colonnade.spec import apps, edge, partners, servers
from colonnade.spec import virtual_addresses as addresses
from colonnade.spec.atomic_files import STATE
from colonnade.spec.checks import (
    caches,
    certificate_accounts,
    component_hosts,
    developers,
    networks,
    packages,
    placement,
    postgres,
    uploads,
    wildcards,
)
from colonnade.spec.checks import edge as edge_checks
from colonnade.spec.checks import servers as server_checks
from colonnade.spec.checks.keys import validate
from colonnade.spec.checks.problems import Problem, fail_on
from colonnade.spec.environments import LAB, PRODUCTION, is_lab, read_spec
from colonnade.spec.lab_site import to_lab
from colonnade.spec.operators import build_operators, operator_problems
from colonnade.spec.paths import resolve
from colonnade.spec.placement import place_roles
from colonnade.spec.servers import ServerEntries
from colonnade.spec.state_owner import require_own_state
from colonnade.spec.tables.model import sections
from colonnade.spec.tables.site import SpecTable, SshTable
from colonnade.spec.toml.document import Document
from colonnade.spec.toml.positions import Positions

EVERYBODY = ("0.0.0.0/0", "::/0")
OPEN = Note("warning", "SSH is open to everybody: list your own networks under allow in [ssh]")

Options = TypeVar("Options")


@dataclass(frozen=True)
class Loaded:
    """A spec resolved, and what belongs to it on the operator's side."""

    site: Site
    notes: tuple[Note, ...]
    """Where roles were placed that the spec leaves out, and what the user should reconsider."""
    path: Path
    environment: str | None
    state: Path
    """Folder of what colonnade keeps beside the spec for this environment."""
    secrets_path: Path
    """The age-encrypted file of this environment's secrets."""
    listed: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """Names by role, as the file lists them: `all` is a role here, and a role that is placed is missing."""
    suites: Mapping[str, str] = field(default_factory=dict)
    """Debian of single machines of the lab, by server."""
    positions: Positions = field(default=Positions("", {}, {}), repr=False, compare=False)
    digest: str = ""
    """Of what the spec says."""
    written: Mapping[str, Any] = field(default_factory=dict, repr=False, compare=False)
    """What it says."""
    secret_commands: Mapping[str, str] = field(default_factory=dict)
    """By the name of the secret."""
    partner: Loaded | None = field(default=None, repr=False, compare=False)
    """The other site of a pair."""

    @property
    def first(self) -> Loaded:
        """Returns the site of a pair that serves until the first takeover. Both sites use its secrets and its lab."""
        return self.partner if self.partner and self.site.partner and self.site.partner.is_first else self

    @cached_property
    def is_lab(self) -> bool:
        return is_lab(self.path, self.environment)

    @property
    def option(self) -> str:
        """Returns the option that aims a command at this site."""
        return environment_option(self.environment)

    @cached_property
    def values(self) -> Values:
        """Returns the spec's values as written, by dotted key."""
        return values_of(self.written)


NO_DRAFTS: Mapping[str, str] = {}


def load(
    path: Path, environment: str | None = None, drafts: Mapping[str, str] = NO_DRAFTS, *, needs_code: bool = True
) -> Loaded:
    """Reads a spec and its environment's overlay, and places every role. `drafts`: texts in place of files, by name.

    Without `needs_code`, the apps' folders may be missing.
    Raises UserError with the position of the first problem, the others in its detail.
    """
    path = path.absolute()

    def load_alone(name: str | None, first: Loaded | None = None) -> Loaded:
        return _load_alone(path, name, drafts, needs_code and name == environment, first)

    if not (pair := partners.pair_of(path, environment, drafts)):
        return load_alone(environment)
    first = load_alone(pair[0])
    try:
        standby = load_alone(pair[1], first)
    except UserError as error:
        remark = f"This concerns the standby (-e {pair[1]}). Its overlay can give a key another value."
        raise UserError(error.where, error.problem, error.hint, detail=f"{error.detail}\n{remark}".lstrip()) from None
    if environment == LAB and standby.site.by_name.keys() & first.site.by_name.keys():
        # The lab has one machine for each name, so it runs without this standby.
        return first
    requested, other = _paired(first, standby)[:: 1 if environment == pair[0] else -1]
    return replace(requested, partner=other)


def _paired(first: Loaded, standby: Loaded) -> tuple[Loaded, Loaded]:
    """Returns both sites, each of which knows the other. Raises UserError if the standby could not follow."""
    fail_on(partners.problems(standby.site, first.site, in_lab=first.is_lab), standby.positions)
    digest = partners.common_digest(first.written, first.site, standby.site)

    def knowing(loaded: Loaded, other: Loaded) -> Loaded:
        partner = partners.partner_of(other.site, other.environment, is_first=other is first, spec=digest)
        return replace(loaded, site=replace(loaded.site, partner=partner), secrets_path=first.secrets_path)

    return knowing(first, standby), knowing(standby, first)


def _load_alone(
    path: Path, environment: str | None, drafts: Mapping[str, str], needs_code: bool, first: Loaded | None
) -> Loaded:
    """Reads, checks and resolves one environment of the spec. For a standby, `first` is its partner."""
    document = read_spec(path, environment, drafts)
    if not document.data:
        hint = f"remove it, and `colonnade init {path.name}` writes one to begin with"
        raise UserError(path.name, "the file is empty", hint)
    spec = validate(document)
    fail_on(partners.misplaced(spec.partner, path, environment, is_standby=bool(first)), document.positions)
    try:
        site, notes, listed = _site(spec, document, path.parent, needs_code)
    except OSError as error:
        raise UserError(path.name, f"cannot look at {error.filename}: {error.strerror}", "correct that path") from None
    state = path.parent / STATE / (environment or PRODUCTION)
    require_own_state(state, is_lab=is_lab(path, environment))
    if is_lab(path, environment):
        site = to_lab(site, first.state, first.site) if first else to_lab(site, state)
    else:
        # The lab has addresses and networks of its own.
        notes = (*notes, *networks.notes(site), *certificate_accounts.notes(site))
    notes = (*notes, OPEN) if site.operators == EVERYBODY else notes
    secrets_path = _secrets_path(path, environment, state)
    suites = spec.lab.suites
    return Loaded(
        replace(site, environment=environment),
        notes,
        path,
        environment,
        state,
        secrets_path,
        listed,
        suites,
        document.positions,
        document.digest,
        document.data,
        {name: table.command for name, table in spec.secrets.items()},
    )


def _secrets_path(path: Path, environment: str | None, state: Path) -> Path:
    """Returns the path of the secrets file: beside the spec, or in the lab's state, where it ends with the lab."""
    if environment == LAB:
        return state / f"{path.stem}.secrets.age"
    return path.with_name(f"{path.stem}.{environment}.secrets.age" if environment else f"{path.stem}.secrets.age")


Listed = dict[str, tuple[str, ...]]


def _site(spec: SpecTable, document: Document, folder: Path, needs_code: bool) -> tuple[Site, tuple[Note, ...], Listed]:
    """Builds and checks the site. Returns it with its notes, and the server names that each role lists."""
    stated, server_entries = _servers(spec, document, folder, needs_code)
    placed, notes = place_roles(stated, server_entries.listed)
    options = _options(spec, document, folder)
    fast = next(table.fast_failover for table in options if isinstance(table, PatroniOptions))
    fail_on(server_checks.fast_failover(placed, fast), document.positions)
    fail_on(server_checks.lab_suites(spec.lab.suites, placed), document.positions)
    fail_on(edge.problems(spec), document.positions)
    site = Site(
        name=spec.name,
        domain=spec.domain,
        vips=addresses.owned(spec.vip or (), stated),
        servers=placed,
        apps=apps.build(spec.apps, folder, _table(spec, NginxOptions).timeout, spec.name),
        operators=spec.ssh.allow or EVERYBODY,
        access=_access(spec.ssh, folder, placed),
        options=options,
        edge=edge.build(spec),
        operator_keys=build_operators(spec.operators),
    )
    fail_on(operator_problems(site.operator_keys), document.positions)
    checks = (
        component_hosts.problems,
        caches.problems,
        developers.problems,
        postgres.problems,
        placement.problems,
        postgres.connection_problems,
        wildcards.problems,
        networks.nat_problems,
        networks.mover_problems,
    )
    problems = (problem for check in checks for problem in check(site))
    others = (*networks.front_problems(site, spec.ssh.allow), *networks.balancer_problems(site, server_entries))
    fail_on((*problems, *others, *edge_checks.problems(site, edge.redirects(spec))), document.positions)
    notes = (*notes, *caches.notes(site), *postgres.notes(site), *uploads.notes(site.apps), *edge_checks.notes(site))
    notes = (*notes, *packages.notes(site.apps))
    return site, notes, {role: tuple(dict.fromkeys(names)) for role, names in server_entries.roles.items()}


def _options(spec: SpecTable, document: Document, folder: Path) -> tuple[Any, ...]:
    """Returns the options of each component that has any. Where a key names a file, they hold its content."""
    return tuple(_with_files(getattr(spec, section), section, document, folder) for section in sections())


def _with_files(options: Any, section: str, document: Document, folder: Path) -> Any:
    """Raises UserError for a file that cannot be read."""
    if not hasattr(options, "with_files"):
        return options

    def read_text(keys: tuple[str, ...], name: str, decode: Callable[[bytes], str]) -> str:
        try:
            return decode(resolve(name, folder).read_bytes())
        except (OSError, ValueError) as error:
            problem = f'cannot read "{name}": {getattr(error, "strerror", None) or "not a text file"}'
            fail_on([Problem((section, *keys), problem, "the path is relative to the spec")], document.positions)
            raise

    return options.with_files(read_text)


def _table(spec: SpecTable, kind: type[Options]) -> Options:
    """Returns the spec's table of this type of options."""
    return next(table for section in sections() if isinstance(table := getattr(spec, section), kind))


def _servers(
    spec: SpecTable, document: Document, folder: Path, needs_code: bool
) -> tuple[tuple[Server, ...], ServerEntries]:
    """Checks servers, apps and virtual addresses, and returns the servers as the spec has them, with their entries."""
    server_entries = servers.server_entries(spec.servers, document.data["servers"])
    of_apps = apps.problems(spec.apps, folder, spec.domain, needs_code=needs_code)
    fail_on([*server_checks.problems(server_entries), *of_apps], document.positions)
    stated = servers.build(server_entries)
    fail_on(addresses.problems(spec.vip or (), stated, _table(spec, MoverOptions).provider), document.positions)
    return stated, server_entries


def _access(ssh: SshTable, folder: Path, servers: Iterable[Server]) -> Access:
    """Builds the operator's SSH access from `[ssh]`."""
    key, known_hosts = (resolve(path, folder) if path else None for path in (ssh.key, ssh.known_hosts))
    via = tuple(server for server in servers if ssh.via and server.has(Role(ssh.via)))
    ports = tuple(dict.fromkeys(ssh.port or ()))
    login_port = ports[0] if ports else None
    return Access(ssh.user, key, known_hosts, via, timeout=ssh.timeout, port=login_port, sshd_ports=ports)
