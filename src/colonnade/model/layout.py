"""Pass 1 of a design: what every component offers, and where."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from colonnade.model.app import App, uses_tls
from colonnade.model.authority import Authority, trusted_path
from colonnade.model.postgres import Postgres, first_postgres
from colonnade.model.rules import Rule
from colonnade.model.site import Role, Server, Site
from colonnade.model.vault import Vault

ANYWHERE = "anywhere"
OPERATORS = "operators"


@dataclass(frozen=True, slots=True)
class Limit:
    """What one address may open; of IPv6 one /64, which is what a single user has. The kernel drops the rest."""

    connections: int
    """Open at a time; 0: any number."""
    per_second: int
    """New ones, with ten seconds' worth at once; 0: any number."""
    trusted: tuple[str, ...] = ()
    """Networks that are not counted."""


@dataclass(frozen=True, slots=True)
class Listener:
    """A port that a component opens on a server, and who may use it.

    `allow` holds role names, networks, `anywhere` or `operators`; when empty, the listener is for the server itself.
    """

    component: str
    name: str
    server: str
    port: int
    allow: tuple[str, ...] = ()
    protocol: str = "tcp"
    """tcp or udp."""
    health: str | None = None
    """Path that answers 200 while this listener's own process is healthy."""
    metrics: str | None = None
    """Path where Prometheus finds numbers, over HTTPS."""
    daemons: tuple[tuple[str, str], ...] = ()
    """Where `metrics` gives the numbers of one daemon at a time: (app, value of its parameter `target`) of each."""
    workers: tuple[tuple[str, str], ...] = ()
    """Where `metrics` gives what an app's own code counts: (app, instance) of each, as `target` `APP.INSTANCE`."""
    host: str | None = None
    """Name by which visitors reach it through the balancers; over HTTPS, under the name of the monitors."""
    apps: bool = False
    """Applications connect to it themselves, not only daemons on their servers."""
    limit: Limit | None = None
    peers: tuple[str, ...] = ()
    """Names of the servers that connect to it, where `allow` has networks."""
    clients: tuple[Authority, ...] = ()
    """CAs that sign the certificates of its clients; it asks for none when empty."""

    @property
    def trusted_path(self) -> str:
        """Returns the path of the file with the CAs of the listener's clients."""
        return trusted_path(*self.clients)


@dataclass(frozen=True, slots=True)
class Certificate:
    """A leaf certificate for one daemon on one server, and where its three files are.

    Names are DNS names or IP literals. `bundle` asks for key and chain in one file, HAProxy's form.
    The site's CA signs it for serving alone; the other CAs are for clients, and etcd's for both.
    """

    component: str
    server: str
    directory: str
    owner: str
    group: str
    names: tuple[str, ...]
    common_name: str
    bundle: bool = False
    authority: Authority = Authority.SITE
    """The CA that signs it."""
    servers: Authority = Authority.SITE
    """The CA of the servers that its daemon connects to, in `ca.crt`."""

    @property
    def certificate_path(self) -> str:
        return f"{self.directory}/server.crt"

    @property
    def key_path(self) -> str:
        return f"{self.directory}/server.key"

    @property
    def ca_path(self) -> str:
        return f"{self.directory}/ca.crt"

    @property
    def bundle_path(self) -> str:
        return f"{self.directory}/server.pem"

    @property
    def paths(self) -> tuple[str, ...]:
        """Returns the paths of all the certificate's files, including that of its CAs."""
        paths = (self.bundle_path,) if self.bundle else (self.certificate_path, self.key_path)
        return (*paths, self.ca_path)


@dataclass(frozen=True, slots=True)
class OutboundPort:
    """A TCP port outside the site that a component on a server opens connections to, besides 80 and 443."""

    component: str
    server: str
    port: int


Offer = Listener | Certificate | OutboundPort


@dataclass(frozen=True, slots=True)
class Facts:
    """What was measured on a server."""

    memory: int
    """Bytes."""
    cpus: int
    debian: str = "13"
    python: str = "3.13"
    machine: str = "x86_64"
    interface: str = "eth0"
    """The network interface that holds the server's address."""
    hostname: str = ""
    """Its own name for itself."""
    cloud_init: bool = False
    """cloud-init prepares it at each boot."""
    public_interface: str | None = None
    """The one that holds its public address, if it has one."""
    runtimes: Mapping[str, str] = field(default_factory=dict)
    """Of each application's release that is current on it. Older releases have none."""
    worker_ports: Mapping[str, int] = field(default_factory=dict)
    """Of each application's first worker."""
    database_disk: int = 20 << 30
    """Bytes of the file system for PostgreSQL's data, in whole GiB."""
    open_files: int = 20_000
    """The most that systemd may give to a process. A container has less than a machine."""
    name_servers: Sequence[str] = field(default_factory=list)
    postgres_version: str = ""
    """The major version that the server records for its site. Empty without a record."""
    debian_postgres: str = ""
    """The major version that its Debian has. Only a server without a record, and newer than Debian 13, says it."""


@dataclass(frozen=True, eq=False)
class Layout:
    """The site with the listeners and certificates of all components.

    It hashes by identity, so pure functions of it can be cached.
    """

    site: Site
    vault: Vault
    facts: Mapping[str, Facts]
    listeners: tuple[Listener, ...] = ()
    certificates: tuple[Certificate, ...] = ()
    outbound_ports: tuple[OutboundPort, ...] = ()
    first_app: str = ""
    """The name of the spec's first app, which drills put under load. `site.apps` is in the order of the apps' ports."""
    manual_upgrades: tuple[str, ...] = ()
    """Packages of all components that are not upgraded at night."""
    monitored_units: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    """Units on each server that should run, of every component."""
    rules: tuple[Rule, ...] = ()
    """Of every component, in the order of their names."""
    _unmeasured: Facts = field(default=Facts(memory=2 << 30, cpus=2))

    @cached_property
    def postgres(self) -> Postgres:
        """Return the site's major version of PostgreSQL, with its paths and packages.

        That is the version which its servers record. A new site gets that of its database servers' Debian.
        """
        measured = [(server, self.facts[server.name]) for server in self.site.servers if server.name in self.facts]
        offered = (facts.debian_postgres for server, facts in measured if server.has(Role.DB))
        return first_postgres([*(facts.postgres_version for _, facts in measured), *offered])

    @cached_property
    def _listeners(self) -> dict[tuple[str, str], tuple[Listener, ...]]:
        """Indexes the listeners by component and name."""
        listeners: dict[tuple[str, str], list[Listener]] = {}
        for listener in self.listeners:
            listeners.setdefault((listener.component, listener.name), []).append(listener)
        return {key: tuple(value) for key, value in listeners.items()}

    def listeners_of(self, component: str, name: str) -> tuple[Listener, ...]:
        """Returns every server's listener of that component and name, in the order of the spec."""
        return self._listeners.get((component, name), ())

    @cached_property
    def _certificates(self) -> dict[tuple[str, str], Certificate]:
        """Indexes the certificates by component and server."""
        return {(c.component, c.server): c for c in self.certificates}

    def certificate(self, component: str, server: Server) -> Certificate:
        """Returns the component's certificate on the server."""
        return self._certificates[component, server.name]

    @cached_property
    def listeners_on(self) -> dict[str, tuple[Listener, ...]]:
        """Returns the listeners of each server, by the server's name."""
        listeners: dict[str, list[Listener]] = {server.name: [] for server in self.site.servers}
        for listener in self.listeners:
            listeners[listener.server].append(listener)
        return {name: tuple(value) for name, value in listeners.items()}

    @cached_property
    def certificates_on(self) -> dict[str, tuple[Certificate, ...]]:
        """Returns the certificates of each server, by the server's name."""
        certificates: dict[str, list[Certificate]] = {server.name: [] for server in self.site.servers}
        for certificate in self.certificates:
            certificates[certificate.server].append(certificate)
        return {name: tuple(value) for name, value in certificates.items()}

    def address(self, listener: Listener) -> str:
        """Returns the address of the listener's server."""
        return self.site.by_name[listener.server].address

    def size(self, server: Server) -> Facts:
        """Returns a server's measured size, within what the site may use of it.

        It is 2 GiB and 2 cores until measured.
        """
        facts = self.facts.get(server.name, self._unmeasured)
        if server.memory is None or server.memory >= facts.memory:
            return facts
        return replace(facts, memory=server.memory)

    @cached_property
    def _live_runtimes(self) -> frozenset[tuple[str, str]]:
        """Returns (app, runtime) for the releases that are current on app servers."""
        facts = (self.facts.get(server.name, self._unmeasured) for server in self.with_role(Role.APP))
        return frozenset(pair for server_facts in facts for pair in server_facts.runtimes.items())

    def tls_variants(self, app: App) -> tuple[bool, ...]:
        """Returns whether the app's workers speak TLS by the spec, then also the opposite if a live release differs."""
        return (app.tls, *(self._live_tls(app) - {app.tls}))

    def awaits_other_protocol(self, app: App) -> bool:
        """Returns whether the next release gains or loses TLS, and no app server runs such a release yet."""
        return self._live_tls(app) == {not app.tls}

    def _live_tls(self, app: App) -> set[bool]:
        return {uses_tls(runtime) for name, runtime in self._live_runtimes if name == app.name}

    def clients(self, allow: tuple[str, ...]) -> tuple[Server, ...]:
        """Returns the site's servers that the roles in a listener's `allow` stand for."""
        return tuple(server for server in self.site.servers if server.roles & set(allow))

    def with_role(self, role: Role) -> tuple[Server, ...]:
        return self.site.with_role(role)
