"""One web application of a site: how it is started, what runs beside it, what a drill asks it for."""

from __future__ import annotations

from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Literal

from colonnade.model.container_image import ContainerImage
from colonnade.model.developers import Developer
from colonnade.model.readers import Reader

FIRST_CACHE_PORT, CACHE_PORTS = 10_000, 5_000
"""Below the ports of outgoing connections (15000 to 65000), above those of the workers."""
VAR_TMP = "/var/tmp"  # noqa: S108 - each unit has its own
ALIVE_PATH = "/-/colonnade-alive"
"""A Python worker answers there without its app: see colonnade_scoreboard.py."""
HEALTHY, NO_PUBLIC_PAGE = range(200, 400), (401, 403, 404, 405)
StopSignal = Literal["SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH"]


@dataclass(frozen=True, slots=True)
class Pages:
    """What a drill asks an application for. Paths; without one, that load is left out."""

    read: str | None = None
    """Page that only reads; the health page when None."""
    write: str | None = None
    body: str = ""
    """JSON that is posted to `write`; `{key}` stands for a UUID, new for each request."""
    session: str | None = None
    """Page that counts in the visitor's session and answers JSON."""
    counter: str = "visits"
    """Where that count is in the response."""
    rate: int = 30
    """Reads per second; a fifth as many writes."""
    done: str | None = None
    """Answers with 200 once the work of the write with `{key}` is done."""
    socket: str | None = None
    """Page of WebSockets that send each message back once it is kept."""
    events: str | None = None
    """Page of server-sent events that has every such message."""


@dataclass(frozen=True, slots=True)
class Process:
    """A command of an application that runs all the time beside its workers and serves no HTTP: a queue's consumer."""

    name: str
    command: str
    count: int = 1
    """Instances on each of its servers."""
    drain: int | None = None
    """Seconds that an instance has to finish its work; the app's `drain` when None."""
    overlap: bool = True
    """Whether a new instance may start while its predecessor finishes."""
    settle: int = 10
    """Seconds for which a new instance must stay up. With 0 it may end whenever it likes."""
    servers: tuple[str, ...] = ()
    """Names of the app servers that run it; the workers' servers when empty."""
    once: bool = False
    """Of those servers, only the holder of a lease runs it."""
    stop_signal: StopSignal = "SIGTERM"
    restart_after_failover: bool | None = None
    """The app's value counts when None."""
    health: str | None = None
    """A command that exits with 0 while an instance works."""


@dataclass(frozen=True, slots=True)
class Job:
    """A command of an application that runs at points in time, once for the site."""

    name: str
    command: str
    at: str
    """systemd's calendar expression, its time zone included."""
    limit: int = 86400
    """Seconds after which a run is ended."""
    also_at: tuple[str, ...] = ()
    """Calendar expressions that replace the times of `at` that a change of the clocks skips."""
    servers: tuple[str, ...] = ()
    """Names of the app servers that may run it; the workers' servers when empty."""


@dataclass(frozen=True, slots=True)
class Cache:
    """How an application's Valkey differs from what `[cache]` says."""

    max_memory: str | None = None
    """An equal share of the site's when None."""
    policy: str | None = None
    queue: bool = False
    """It has jobs, so no key may be evicted."""
    notifications: str | None = None


@dataclass(frozen=True, slots=True)
class Database:
    """An application's database, and how it connects to it."""

    pool: str = "session"
    """`session` or `transaction`: what DATABASE_URL is for workers and processes."""
    connections: int | None = None
    """A share of the servers' when None."""
    extensions: tuple[str, ...] = ()
    locale: str | None = None
    """ICU's name, or "" for the order of code points. None: a database keeps its order, and a new one gets `en-US`."""
    schemas: tuple[str, ...] = ()
    readers: tuple[Reader, ...] = ()

    @property
    def first_locale(self) -> str:
        """Returns the locale with which `apply` creates the database."""
        return "en-US" if self.locale is None else self.locale


@dataclass(frozen=True, slots=True)
class Ignored:
    """Names of the cookies and headers that keep no request from the page cache. A name may end in `*`."""

    cookies: tuple[str, ...] = ()
    headers: tuple[str, ...] = ()


ONLY_HOST_STYLE = ("aliyuncs.com", "myqcloud.com")
"""Alibaba and Tencent refuse a request that has the bucket in its path."""


@dataclass(frozen=True, slots=True)
class Bucket:
    """An S3 storage outside the site, with the names of the secrets that open it."""

    url: str
    access_key: str
    secret_key: str
    region: str = "us-east-1"
    ca: str | None = None
    """Certificate of the storage's own CA."""
    uri_style: str | None = None

    @property
    def is_host_style(self) -> bool:
        """Returns whether JuiceFS must be told to name the bucket in the host. At AWS it does that by itself."""
        if self.uri_style:
            return self.uri_style == "host"
        return any(domain in self.url for domain in ONLY_HOST_STYLE)


@dataclass(frozen=True, slots=True)
class Executable:
    """A program of the user's own, on this computer."""

    path: Path
    sha256: str


@dataclass(frozen=True, slots=True)
class Uploads:
    """Files that visitors upload: one folder, the same on every app server and in every release."""

    path: str
    """Where the program finds it in its own folder."""
    url: str | None = None
    """Under which nginx serves the files; None: the program decides who gets which."""
    size: int = 10
    """GB that they may take."""
    bucket: Bucket | None = None
    """Where the files' content is; None: in the site's database, as their names are."""
    days: int | None = None
    """For which deleted files stay, and count as used."""
    scripts: bool = False
    """Whether uploaded HTML and SVG are pages with the site's rights."""
    juicefs: Executable | None = None
    """In place of the one that colonnade comes with."""
    public: str | None = None
    """The only folder below `path` that nginx serves at `url`; all of `path` when None."""


@dataclass(frozen=True, slots=True)
class Disk:
    """A folder on one server that outlives releases. It has no replica and no backup."""

    path: str
    """Where the program finds it in its own folder."""
    size: int = 10
    """GB."""


@dataclass(frozen=True, slots=True)
class App:
    """One web application. Exactly one of `asgi`, `wsgi`, `command` is set; with an `image` at most `command`."""

    name: str
    """The name of all that servers have of the app: database, cache, units, metrics. It is `stored_as` of the spec."""
    path: Path
    asgi: str | None = None
    wsgi: str | None = None
    command: str | None = None
    python: str | None = None
    """The version of the interpreter in each release, like `3.12`; Debian's Python when None."""
    packages: tuple[str, ...] = ()
    """Debian packages that its code needs."""
    writable: tuple[str, ...] = ()
    """What it may change in its own folder until its next start. An image has its own list."""
    image: ContainerImage | None = None
    port: int | None = None
    """Where its program listens whatever PORT says. The kernel gives each worker its own port instead."""
    hosts: tuple[str, ...] = ()
    """Host names that it answers to; the site's domain when empty."""
    custom_domains: str | None = None
    """Path of the page on which it lists more names. Visitors do not reach it."""
    private: bool = False
    """Only apps of the site reach it. Its one host is a name that no DNS has."""
    private_urls: tuple[tuple[str, str], ...] = ()
    """Variables with the addresses of the site's private apps."""
    prefix: str = "/"
    """Its path prefix, which is not stripped from requests."""
    server: str = "granian"
    """granian, gunicorn or uvicorn; unused with `command`."""
    static: str | None = None
    static_url: str = "/static/"
    static_immutable: bool = False
    """Each static file has a hash in its name."""
    build: str | None = None
    """Command on the operator's computer that makes files of the release: what needs Node or the internet."""
    collect: str | None = None
    """Command that makes the static folder, on an app server."""
    health: str = "/"
    has_health_page: bool = True
    """False if the spec names no `health`. That is then the front page, which no proxy may request all the time."""
    metrics: str | None = None
    """Path at which each worker has metrics for the monitors. Visitors do not reach it."""
    warm: tuple[str, ...] = ("/",)
    """Pages that a new worker is asked for before visitors come to it."""
    migrate: str | None = None
    maintenance: str | None = field(default=None, repr=False)
    """The page that visitors get during maintenance; a page of ours when None."""
    page_cache: bool = False
    """The load balancers keep the pages that it marks as public."""
    page_cache_ignore: Ignored = field(default_factory=Ignored)
    sticky: bool = False
    """A cookie keeps each visitor with one worker."""
    timeout: int = 60
    """Seconds it may take to begin an answer, and between two parts of one."""
    limit_requests: bool = True
    """Its work in flight is bounded, and ends soon after `timeout`: see docs/design/overload.md."""
    concurrency: int | None = None
    """Requests that a worker handles at once; components/shared/concurrency.py derives it when None."""
    long_requests: tuple[str, ...] = ()
    """Beginnings of the paths that `limit_requests` does not count."""
    max_body: str | None = None
    """Largest request body; as in [web] when None."""
    workers: int = 2
    """Instances on each app server."""
    memory: str | None = None
    """Limit of each worker, process, job and command, like `512M`; most of the server when None."""
    tmp_size: str | None = None
    """Limit of each temporary folder of those; a share of the server's memory when None."""
    drain: int = 30
    """Seconds a stopping worker has to finish what it has begun."""
    start: int = 30
    """Seconds until a new release's first healthy answer."""
    canary: int = 5
    """Seconds that it has to stay healthy on the first server before another gets it."""
    watch: int = 30
    """Seconds for which it then serves visitors there, beside the old release."""
    migrate_limit: int = 600
    """Seconds after which a migration is ended."""
    keep: int = 5
    """Releases kept on the servers, the live one among them."""
    deploy_keys: tuple[str, ...] = ()
    """Public SSH keys, without comments, that may deploy it and roll it back."""
    developers: tuple[Developer, ...] = ()
    env: tuple[tuple[str, str], ...] = ()
    secrets: tuple[str, ...] = ()
    secret_key_length: int | None = None
    """The vault's when None."""
    processes: tuple[Process, ...] = ()
    stopped: tuple[Process, ...] = ()
    """The processes with `count = 0`. Servers have nothing of them."""
    restart_after_failover: bool = True
    """The default of its processes."""
    jobs: tuple[Job, ...] = ()
    database: Database = field(default_factory=Database)
    cache: Cache = field(default_factory=Cache)
    uploads: Uploads | None = None
    disk: Disk | None = None
    servers: tuple[str, ...] = ()
    """The name of the server with its disk. Other apps have workers on each app server that is not dedicated."""
    drill: Pages = field(default_factory=Pages)
    position: int = 0
    """Ports are derived from it. In a layout it stays with the app's name: see design/ports.py."""
    renamed_to: str | None = None
    """The name of its table in the spec, where that is not `name`. It must never reach a server."""

    @property
    def asks_for_var_tmp(self) -> bool:
        """Returns whether a variable such as TMPDIR asks for files that are too large for memory."""
        return self.tmp_size is None and any(value.startswith(VAR_TMP) for _, value in self.env)

    @property
    def probed_path(self) -> str:
        """Returns the path at which a worker is asked whether it lives."""
        return self.health if self.has_health_page or self.runtime != "python" else ALIVE_PATH

    def is_healthy(self, status: int) -> bool:
        """Returns whether a working app answers `health` with this status. An app need not have a public front page."""
        return status in HEALTHY or (status in NO_PUBLIC_PAGE and not self.has_health_page)

    @property
    def has_deploy_account(self) -> bool:
        """Returns whether a key that is no operator's may log in for this app."""
        return bool(self.deploy_keys or self.developers)

    @property
    def spec_name(self) -> str:
        """Returns the NAME of its `[apps.NAME]`."""
        return self.renamed_to or self.name

    @property
    def names(self) -> tuple[str, ...]:
        """Returns the names that mean this app on a command line. Alerts and older scripts have the stored name."""
        return (self.renamed_to, self.name) if self.renamed_to else (self.name,)

    @property
    def cache_port(self) -> int:
        """Returns the port of the app's Valkey on cache servers, and of its local endpoint on app servers.

        Derived from the name, not the position: another app that is added or removed must never move it, since
        a replica that finds a different app's Valkey on the port would copy its data.
        """
        digest = sha256(self.name.encode()).digest()
        return FIRST_CACHE_PORT + int.from_bytes(digest[:4], "big") % CACHE_PORTS

    @property
    def databases(self) -> tuple[str, ...]:
        """Returns the names of the app's database and of its uploads' database. Each has a role of the same name."""
        return (self.name, *((self.uploads_database,) if self.uploads else ()))

    @property
    def uploads_database(self) -> str:
        return f"{self.name}_uploads"

    @property
    def runtime(self) -> str:
        """Returns what its releases need to run: `image`, `command` or `python`."""
        return "image" if self.image else "python" if self.command is None else "command"

    @property
    def tls(self) -> bool:
        """Returns whether the app's workers speak TLS with the site's certificate.

        A program of the user's own does not.
        """
        return uses_tls(self.runtime)


def uses_tls(runtime: str) -> bool:
    """Returns whether workers of this runtime speak TLS."""
    return runtime == "python"
