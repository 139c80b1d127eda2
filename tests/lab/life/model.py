"""What should be true of a site after each step of its life. Nothing here touches a machine.

The load gives each write the number of its *period*: step 7 has period 14 until its command ends, and period 15 from
then on. The load pauses between steps. So a set of periods says exactly which writes a database must have.
"""

from __future__ import annotations

from copy import deepcopy
from dataclasses import dataclass, field

NAMES = ("web", "shop", "blog")
IMAGE = "shop"
CHOSEN_SERVERS = ("b", "c")
DEBIANS_PYTHON, OWN_PYTHON = "3.13", "3.12"
# How many of an app's last versions a step can return to. The servers keep more.
RECENT = 3
APP_SETTINGS = {
    "memory": ('"512M"', '"768M"'),
    "tmp_size": ('"64M"', '"96M"'),
    "timeout": ("30", "45"),
    "max_body": ('"20m"', '"1m"'),
    "drain": ("2", "4"),
    "health": ('"/ledger/health"', '"/ledger/alive"'),
    "processes.queue.count": ("1", "2"),
    "processes.queue.overlap": ("true", "false"),
    "jobs.tick.limit": ("60", "90"),
    "database.pool": ('"transaction"', '"session"'),
    "database.connections": ("30", "70"),
    "cache.policy": ('"volatile-lru"', '"allkeys-lru"'),
    "uploads.size": ('"1GB"', '"2GB"'),
}
"""Keys that steps change, and their values in TOML. A life begins with the first value."""
SITE_SETTINGS = {
    "balance.algorithm": ('"roundrobin"', '"leastconn"'),
    "postgres.durability": ('"quorum"', '"sync"'),
    "postgres.reads": ('"eventual"', '"consistent"'),
    "postgres.settings.work_mem": ('"4MB"', '"8MB"'),
    "postgres.settings.max_locks_per_transaction": ("64", "128"),
    "cache.max_memory": ('"256mb"', '"384mb"'),
    "ssh.port": ("22", "[22, 2222]"),
    "firewall.vpn": ("[]", '["51820/udp"]'),
    "web.compress": ("true", "false"),
    "access.crawlers.deny_agents": ('["ExampleBot"]', '["OtherBot"]'),
}


def first_values(settings: dict[str, tuple[str, ...]]) -> dict[str, str]:
    return {key: values[0] for key, values in settings.items()}


@dataclass
class Writes:
    """The acknowledged writes of `kept` periods must be there, those of `unsure` periods may be, and no others."""

    kept: set[int] = field(default_factory=set)
    unsure: set[int] = field(default_factory=set)

    def __deepcopy__(self, _: dict) -> Writes:
        return Writes(set(self.kept), set(self.unsure))

    def cut_during(self, period: int) -> Writes:
        """Return what a copy has that was made at some moment of this period."""
        return Writes(self.kept - {period}, self.unsure | {period})


@dataclass
class Data:
    rows: Writes = field(default_factory=Writes)
    files: Writes = field(default_factory=Writes)
    migrations: frozenset[int] = frozenset()

    def __deepcopy__(self, _: dict) -> Data:
        return Data(deepcopy(self.rows), deepcopy(self.files), self.migrations)

    def cut_during(self, period: int) -> Data:
        return Data(self.rows.cut_during(period), self.files.cut_during(period), self.migrations)


@dataclass
class App:
    """An app that is in the spec, or whose data the site still has. A version is the number of its first deploy."""

    name: str
    spec_name: str
    in_spec: bool = True
    workers: int = 1
    settings: dict[str, str] = field(default_factory=lambda: first_values(APP_SETTINGS))
    variables: dict[str, str] = field(default_factory=lambda: {"COLOUR": "0", "BOOT_SECONDS": "0"})
    releases: dict[int, frozenset[int]] = field(default_factory=dict)
    """The migrations of each version that has been live. The live version is the last."""
    python: str = DEBIANS_PYTHON
    """As the spec has it."""
    pythons: dict[int, str] = field(default_factory=dict)
    """With which Python each version was built."""
    has_packages: bool = False
    previous: int | None = None
    """Where `rollback` without an argument goes. None if the model does not know."""
    key: int = 0
    """The step that made its SECRET_KEY."""
    in_maintenance: bool = False
    is_paused: bool = False
    is_placed: bool = False
    """Its process and its job have `servers`, and it has a process with `once`."""

    @property
    def live(self) -> int:
        return list(self.releases)[-1]

    @property
    def earlier(self) -> list[int]:
        return list(self.releases)[-RECENT:-1]

    def go_live(self, version: int, migrations: frozenset[int]) -> None:
        self.previous = self.live if self.releases and version != self.live else None
        self.releases.pop(version, None)
        self.releases[version] = migrations


@dataclass
class Moment:
    """What a restore returns to."""

    data: dict[str, Data]
    live: dict[str, int]


@dataclass
class Site:
    without: frozenset[str] = frozenset()
    """Steps and keys of apps that this life leaves out."""
    apps: dict[str, App] = field(default_factory=dict)
    data: dict[str, Data] = field(default_factory=dict)
    settings: dict[str, str] = field(default_factory=lambda: first_values(SITE_SETTINGS))
    token: str = "0"
    has_colleague: bool = False
    has_bucket: bool = False
    has_public_ca: bool = False
    """Whether the lab's public CA signs the certificates that visitors see."""
    servers: tuple[str, ...] = ("a", "b", "c")
    down: str = ""
    drained: str = ""
    dedicated: str = ""
    disk_server: str = ""
    """Of the app `index`, which is not among `apps`. Empty before that app is added."""
    disks: dict[str, tuple[int, ...]] = field(default_factory=dict)
    """By server: the steps that have written to its disk."""
    detached: tuple[str, int] | None = None
    """The app and the version of the detached command that runs."""
    old_copies: str = ""
    """The app whose replaced processes still finish their work."""
    behind: set[str] = field(default_factory=set)
    """The apps that were deployed while a server was down."""
    moments: dict[int, Moment] = field(default_factory=dict)
    """By the step at whose end it was."""
    before_restore: Moment | None = None
    dumps: dict[int, tuple[str, Data]] = field(default_factory=dict)

    @property
    def running(self) -> list[App]:
        return [app for app in self.apps.values() if app.in_spec]

    @property
    def is_single(self) -> bool:
        return len(self.servers) == 1

    @property
    def job_seconds(self) -> int:
        """Return the time between two runs of a job. Each step waits for a run, which starts a unit on each server."""
        return 10 if self.is_single else 20

    @property
    def up(self) -> list[str]:
        return [server for server in self.servers if server != self.down]

    def copy(self) -> Site:
        """Return a deep copy that shares the past, which no step changes."""
        return deepcopy(self, {id(past): past for past in (*self.moments.values(), *self.dumps.values())})

    def now(self) -> Moment:
        return Moment(deepcopy(self.data), {name: app.live for name, app in self.apps.items()})

    def write(self, period: int) -> None:
        for app in self.running:
            self.data[app.name].rows.kept.add(period)
            self.data[app.name].files.kept.add(period)

    def migrate(self, name: str, migrations: frozenset[int]) -> None:
        self.data.setdefault(name, Data()).migrations |= migrations

    def deploy(self, name: str, version: int) -> None:
        migrations = self.migrations_of(name, version)
        self.migrate(name, migrations)
        self.apps[name].go_live(version, migrations)
        self.apps[name].pythons[version] = self.apps[name].python

    def migrations_of(self, name: str, version: int) -> frozenset[int]:
        """Return the migrations of a version. A new version has those of the live version, and its own."""
        app = self.apps.get(name)
        if not (app and app.releases):
            return frozenset({version})
        return app.releases.get(version) or app.releases[app.live] | {version}
