"""Two sites and their bucket without machines. The commands run as they are, down to what they send to a server.

Only deploys, applies, backups, Valkey and Patroni's start are replaced as a whole. Time passes when nothing can run.
"""

from __future__ import annotations

import asyncio
import json
import re
import selectors
from contextlib import asynccontextmanager, contextmanager, nullcontext
from dataclasses import dataclass, field
from types import SimpleNamespace

from colonnade.components.haproxy.api import route_visitors
from colonnade.errors import UserError
from colonnade.model.postgres import DEFAULT, Postgres
from colonnade.onhost.lib import standby_paths as paths
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.postgres import RECORD
from colonnade.onhost.programs.standby import standby_watch
from colonnade.onhost.steps import takeover_marks, takeover_record
from colonnade.operations import serving_site
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.operator import Operator
from colonnade.operations.restore.replace_database import STOP, DatabaseReplacement
from colonnade.operations.standby import apps, hand_over, pair, promotion, site_servers, stand_by, take_over, upgrade
from colonnade.operations.standby.decide import Request
from colonnade.operations.visit import Visit
from colonnade.remote import agent, waiting
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet

PLACE = {"bucket": {"folder": "shop"}, "key": "secret"}
ROUTES = {route_visitors(route): route for route in ("serve", "hold", "pass")}
# Each second of a serving site is one commit, and each commit fills one segment of WAL.
SEGMENT = 1 << 24
START = 1000
ARCHIVE_EVERY = 60
# Seconds that a database takes to stop after a fence.
STOPPING = 3
NEWER = Postgres("42")
DATA_VERSION, CONVERTED = f"{NEWER.data}/PG_VERSION", f"{paths.CONVERTED}/PG_VERSION"


class Killed(Exception):
    """The operator's command has ended without a word."""


@dataclass
class Server:
    name: str
    site: Site
    files: dict[str, str] = field(default_factory=dict)
    takeover: dict | None = None
    commits: int = START
    is_primary: bool = False
    runs_until: float = 0
    """Its Patroni."""
    is_stuck: bool = False
    """Its follower gets no more WAL."""
    follower_answers: bool = True
    has_diverged: bool = False
    converted: int = 0
    """The commits of its last conversion."""

    @property
    def runs(self):
        return self.site.is_on and self.runs_until > self.site.world.now

    @property
    def is_marked(self):
        return paths.STANDS_BY in self.files

    def start(self):
        if not self.is_marked:
            assert paths.FOLLOWS not in self.files, "Patroni starts on a follower's data"
            self.runs_until = float("inf")

    def fence(self):
        self.files[paths.STANDS_BY] = ""
        self.site.route = "pass"
        self.runs_until = min(self.runs_until, self.site.world.now + STOPPING)


class Site:
    def __init__(self, world, loaded):
        self.world, self.spec, self.name = world, loaded.site, loaded.site.name
        self.servers = {server.name: Server(server.name, self) for server in self.spec.servers}
        self.is_on = self.has_ssh = self.has_bucket = True
        self.route, self.is_paused, self.backups = "pass", False, 0
        self.live, self.migrated, self.postgres = set(), [], DEFAULT
        self.session = SimpleNamespace(
            site=self.spec,
            loaded=loaded,
            vault=None,
            log=world.log.append,
            operator=Operator(),
            layout=lambda: SimpleNamespace(site=self.spec, postgres=self.postgres),
        )

    @property
    def answers(self):
        return self.is_on and self.has_ssh

    @property
    def reaches_bucket(self):
        return self.is_on and self.has_bucket and self.world.bucket_is_up

    @property
    def primary(self):
        return next((server for server in self.servers.values() if server.is_primary and server.runs), None)

    @property
    def serves(self):
        has_apps = self.live == {app.name for app in self.spec.apps}
        return bool(self.primary) and has_apps and self.route == "serve" and not self.is_paused

    def fleet(self):
        remotes = {
            server.name: FakeRemote(server, self.servers[server.name], sudo=False) for server in self.spec.servers
        }
        return Fleet(remotes) if self.answers else Fleet({}, {name: UserError(name, "no answer") for name in remotes})

    def boot(self):
        """As systemd does it: the watch looks first."""
        self.is_on = True
        for server in self.servers.values():
            server.runs_until = 0
            self.world.look(server)
            server.start()


class FakeRemote(Remote):
    """Its `connection` is the server."""

    async def run(self, words, stdin=b""):
        server = self.connection
        try:
            status, text = await server.site.world.call(server.site, words, lambda: run_script(server, words))
        except UserError:
            status, text = -1, ""
        return Result(status, text.encode(), b"")


def run_script(server, script):
    """Returns the status and the output. A command that is not known here fails the test."""
    if script in ROUTES:
        server.site.route = ROUTES[script]
        return 0, ""
    if match := re.fullmatch(r"cat (\S+) 2>/dev/null( && echo yes)? \|\| true", script):
        return 0, (server.files[match[1]] or "yes") if match[1] in server.files else ""
    if script.endswith("|| echo yes"):
        return 0, "" if paths.DISPENSABLE in server.files else "yes"
    if "pg_controldata" in script:
        return 0, "Database system identifier: 7"
    if script.startswith("ls -d"):
        return 0, server.files.get(paths.EXPORTS, "")
    output = ""
    for command in re.sub(r"^systemd-run .*--unit=\S+ ", "", script).split(" && "):
        answer = run_command(server, command)
        if isinstance(answer, int):
            return answer, output
        output += answer or ""
    return 0, output


def run_command(server, command):
    site, files = server.site, server.files
    program, *words = command.split()
    match [program.rpartition("/")[2], *words]:
        case ["touch", path]:
            files[path] = ""
        case ["rm", "-f", path]:
            files.pop(path, None)
        case ["role", "mark"]:
            files[paths.STANDS_BY], site.route = "", "pass"
        case ["role", "fence"]:
            server.fence()
        case ["role", "unmark"]:
            for path in (paths.STANDS_BY, paths.DISPENSABLE, paths.FOLLOWS, paths.FROZEN):
                files.pop(path, None)
        case ["role", "start"]:
            server.start()
        case ["convert", "stop"]:
            files.pop(CONVERTED, None)
        case ["convert", "finish"]:
            files[CONVERTED] = NEWER.version
        case _ if command == STOP or words == ["stop"]:
            server.runs_until = 0
        case ["pg_isready", *_]:
            return 0 if server.runs else 2
        case ["archive"] | ["follow", "last-wal"] if server.is_primary:
            if not site.reaches_bucket:
                return 1
            site.world.archived[site.name] = server.commits
            position = server.commits * SEGMENT
            return f"1 {position}" if words else f"1 {position >> 32:X}/{position & 0xFFFFFFFF:X}"
        case ["follow", "promote", "1"]:
            if files.pop(CONVERTED, None):
                assert server.converted == server.commits, "the conversion lacks commits"
                files[DATA_VERSION] = NEWER.version
            assert files.get(DATA_VERSION) != DEFAULT.version, "the older version is promoted"
            site.world.on_promotion(server)
            stop_following(server, is_primary=True)
        case ["follow", "replica"]:
            stop_following(server, is_primary=False)
            files.pop(DATA_VERSION, None)
        case ["follow", "restore"]:
            return restore(server)
        case ["systemctl", "restart", paths.FOLLOWER]:
            server.follower_answers = True
        case ["sync" | "systemctl" | "journalctl" | "setpriv", *_] | ["follow", "checkpoint" | "last-wal"]:
            pass
        case _:
            raise AssertionError(f"unknown command: {command}")
    return None


def stop_following(server, *, is_primary):
    assert server.is_marked and not server.runs
    server.is_primary = is_primary
    for path in (paths.DISPENSABLE, paths.FOLLOWS):
        server.files.pop(path, None)


def restore(server):
    world = server.site.world
    if not server.site.reaches_bucket:
        return 1
    if paths.DISPENSABLE not in server.files:
        server.files[paths.EXPORTS] = "2026Z"
    else:
        has_all = max(own.commits for own in world.other(server.site).servers.values())
        assert paths.FOLLOWS in server.files or server.commits <= has_all, "commits are dropped without an export"
    server.files |= {paths.DISPENSABLE: "", paths.FOLLOWS: ""}
    server.files.pop(paths.FROZEN, None)
    server.is_primary = server.is_stuck = server.has_diverged = False
    server.follower_answers, server.commits = True, world.archived[world.other(server.site).name]
    return None


class Clock(selectors.SelectSelector):
    """Lets the world's time pass where an event loop would sleep."""

    def __init__(self, world):
        super().__init__()
        self.world = world

    def select(self, timeout=None):
        assert timeout is not None, "the command waits for nothing"
        lines = [line.what for line in self.world.waits if line.what]
        assert len(lines) == 1 or not timeout, f"a terminal shows {lines} during a wait"
        self.world.advance(timeout)
        return []


class World:
    """`old` serves, and `new` follows it."""

    current: World

    def __init__(self, production, standby):
        World.current = self
        self.now, self.next_look, self.log = float(START), START + standby_watch.EVERY, []
        self.old, self.new = Site(self, production), Site(self, standby)
        self.bucket_is_up, self.objects = True, {}
        self.bucket_is_deleted = False
        self.archived = {self.old.name: START, self.new.name: START}
        self.release_saved_at, self.noted_releases = 0, {}
        self.calls, self.on_call, self.waits = [], lambda number: None, []
        self.is_killed, self.promotions, self.both_wrote = False, [], []
        self.here = None
        self.old.route, self.old.live = "serve", {app.name for app in self.old.spec.apps}
        for server in self.old.servers.values():
            server.start()
        next(iter(self.old.servers.values())).is_primary = True
        for server in self.new.servers.values():
            server.files = dict.fromkeys((paths.STANDS_BY, paths.FOLLOWS, paths.DISPENSABLE), "")

    def upgrade(self):
        """Gives the standby a newer PostgreSQL, and a rehearsal of the live releases."""
        self.new.postgres, rehearsed = NEWER, " ".join(f"{app.name}=saved" for app in self.new.spec.apps)
        for server in self.new.servers.values():
            server.files |= {RECORD: NEWER.version, DATA_VERSION: DEFAULT.version, paths.REHEARSED: rehearsed}

    def other(self, site):
        return self.new if site is self.old else self.old

    def take_over(self, site, yes=True, **options):
        return self.run(take_over.take_over(site.session, Request(yes=yes, **options)))

    def stand_by(self, site):
        return self.run(stand_by.stand_by(site.session, yes=True))

    def run(self, command):
        self.is_killed = False
        loop = asyncio.SelectorEventLoop(Clock(self))
        loop.time = lambda: self.now
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            return runner.run(command)

    def advance(self, seconds):
        end = self.now + seconds
        while int(self.now) + 1 <= end:
            self.now = int(self.now) + 1
            self._tick()
        self.now = end

    def _tick(self):
        for site in (self.old, self.new):
            if primary := site.primary:
                primary.commits = int(self.now)
                if site.reaches_bucket and (self.now % ARCHIVE_EVERY == 0 or primary.is_marked):
                    self.archived[site.name] = primary.commits
        if self.now >= self.next_look:
            self.next_look = self.now + standby_watch.EVERY
            for site in (self.old, self.new):
                for server in site.servers.values() if site.is_on else ():
                    self.look(server)
        self.note_writers()

    def look(self, server):
        self.here = server
        standby_watch.obey_bucket({"site": server.site.name, "place": PLACE, "role": "role"})

    def note_writers(self):
        if self.old.primary and self.new.primary:
            self.both_wrote.append(self.now)

    def on_promotion(self, server):
        most = max(member.commits for member in server.site.servers.values() if member.follower_answers)
        assert server.commits >= most, f"{server.name} is promoted, although another member has replayed more"
        self.promotions.append(server.commits)

    async def call(self, site, what, effect):
        """One request of the command to a site. `on_call` may change the world, or say how the request fails."""
        self.calls.append((site.name, what))
        fault = self.on_call(len(self.calls))
        self.is_killed |= fault == "killed"
        if self.is_killed:
            raise Killed
        if fault == "refused" or not site.answers:
            raise UserError(site.name, "the connection was lost", "run the command again")
        answer = effect()
        self.note_writers()
        if fault == "unanswered":
            raise UserError(site.name, "the connection was lost", "run the command again")
        return answer

    def send(self, bucket, method, key, query, body, patience):
        if not self.here.site.reaches_bucket:
            if self.bucket_is_deleted:
                return 404, b"<Error><Code>NoSuchBucket</Code></Error>"
            raise Failed("timed out")
        if method == "PUT":
            self.objects[key] = body
            # The worst case: all watches have just looked.
            self.next_look = self.now + standby_watch.EVERY
        return (200, self.objects[key]) if key in self.objects else (404, b"")

    def answer(self, server, name, arguments):
        self.here, files = server, server.files
        if name == "read_role":
            return {
                "knows_partner": True,
                "takeover": server.takeover,
                "stage": files.get(paths.UNFINISHED_TAKEOVER, ""),
                "is_marked": server.is_marked,
                "may_take_writes": not server.is_marked or server.runs,
                "follows": paths.FOLLOWS in files,
                "is_chosen": paths.CHOSEN in files,
            }
        if name == "has_room":
            return True
        if name == "read_live_releases":
            return self.noted_releases
        if name == "read_follower":
            return self._follower(server)
        return getattr(takeover_marks if hasattr(takeover_marks, name) else takeover_record, name)(**arguments)

    def _follower(self, server):
        is_frozen, partner = paths.FROZEN in server.files, self.other(server.site).name
        # Without its bucket a follower ends, unless it is frozen.
        if paths.FOLLOWS not in server.files or not (
            server.follower_answers and (is_frozen or server.site.reaches_bucket)
        ):
            return None
        if not (is_frozen or server.is_stuck):
            server.commits = max(server.commits, self.archived[partner])
        state = {"system": "7", "timeline": 1, "site": partner, "is_idle": True, "has_diverged": server.has_diverged}
        return {**state, "position": server.commits * SEGMENT, "replayed": server.commits}


def install(monkeypatch):
    """Leads the commands and the watch to `World.current`."""
    _install_servers(monkeypatch)
    _install_operations(monkeypatch)
    _install_apps(monkeypatch)


def _site(name):
    world = World.current
    return world.old if name == world.old.name else world.new


def _install_servers(monkeypatch):
    async def exchange(remote, name, request, modules=()):
        world, server = World.current, remote.connection
        try:
            answer = await world.call(server.site, name, lambda: world.answer(server, name, request["arguments"]))
        except Failed as failed:
            return json.dumps({"problem": failed.problem, "detail": ""})
        return json.dumps({"answer": answer})

    @asynccontextmanager
    async def open_operation(session, verb, record):
        if not _site(session.site.name).answers:
            raise UserError(session.site.name, "the lock needs a majority", "bring one of them back first")
        yield _site(session.site.name).fleet()

    def open_fleet(servers, access):
        world = World.current
        return nullcontext((world.old if servers == world.old.spec.servers else world.new).fleet())

    @contextmanager
    def waiting_for(report, where, what):
        World.current.waits.append(line := waiting.Waiting(what))
        try:
            yield line
        finally:
            World.current.waits.pop()

    def write_mark(path, line, problem):
        World.current.here.files.pop(path, None)
        World.current.here.files |= {path: line} if line else {}

    def fence(words):
        World.current.here.fence()
        return SimpleNamespace(stdout="")

    for owner, name, value in (
        (agent, "exchange", exchange),
        (agent, "_modules", lambda *_: ()),
        (waiting, "monotonic", lambda: World.current.now),
        (site_servers, "waiting_for", waiting_for),
        (take_over, "time", lambda: World.current.now),
        (take_over, "lock_site", lambda *_, **__: nullcontext()),
        (stand_by, "lacks_recent_commit", lambda *_: ""),
        (pair, "open_operation", open_operation),
        (pair, "open_fleet", open_fleet),
        (pair, "partner_session", lambda session: World.current.other(_site(session.site.name)).session),
        (pair, "record_place", lambda *_: PLACE),
        (serving_site, "record_place", lambda *_: PLACE),
        (takeover_marks, "write_mark", write_mark),
        (takeover_marks, "text", lambda path: World.current.here.files.get(path, "")),
        (takeover_record, "send", lambda *request: World.current.send(*request)),
        (takeover_record, "read_local", lambda: World.current.here.takeover),
        (takeover_record, "write_local", lambda record: setattr(World.current.here, "takeover", record)),
        (standby_watch, "may_take_writes", lambda: not World.current.here.is_marked or World.current.here.runs),
        (standby_watch, "run", fence),
    ):
        monkeypatch.setattr(owner, name, value)
    monkeypatch.setattr(standby_watch, "print", lambda *_, **__: None, raising=False)


def _replace(monkeypatch, owner, name, effect=lambda site, *_, **__: None):
    """Replaces a function by one request to the site that its first argument belongs to."""

    async def replaced(first, *arguments, **options):
        own = first[0] if isinstance(first, list) else first
        if isinstance(own, AppServers | DatabaseReplacement):
            own = own.layout
        site = own.connection.site if isinstance(own, Remote) else _site(getattr(own, "site", own).name)
        return await World.current.call(site, name, lambda: effect(site, *arguments, **options))

    monkeypatch.setattr(owner, name, replaced)


def _require_bucket(site):
    if not site.reaches_bucket:
        raise UserError(site.name, "the bucket does not answer", "colonnade status")


def _install_operations(monkeypatch):
    def convert(site, name, follower):
        site.servers[name].converted = follower["replayed"]

    def find_primary(site, fleet):
        if not site.primary:
            raise UserError(site.name, "has no primary", "colonnade status")
        return fleet.remotes[site.primary.name]

    def find_target(site, *_):
        _require_bucket(site)
        last = site.world.archived[site.world.other(site).name] - 1
        return SimpleNamespace(warnings=(), last_segment=f"{1:08X}{last >> 8:08X}{last & 0xFF:08X}")

    def start_anew(site, *_):
        assert sum(server.is_primary for server in site.servers.values()) == 1
        for server in site.servers.values():
            server.start()

    def back_up(site, *_, **__):
        _require_bucket(site)
        site.backups += 1

    def require_answers(site):
        if not site.serves:
            raise UserError(site.name, "does not serve", "colonnade status")

    def pause(site, log, finish_jobs=False):
        assert finish_jobs, "the takeover has promised that jobs finish"
        site.is_paused = True

    async def primary_by_files(postgres, fleet):
        return next((name for name, remote in fleet.remotes.items() if remote.connection.is_primary), None)

    for owner, names in (
        (take_over, ("apply_under_lock", "preview_apply", "empty_caches")),
        (promotion, ("advance_counters",)),
        (hand_over, ("require_ready", "copy_caches", "_stop_units", "_start_former_primary")),
    ):
        for name in names:
            _replace(monkeypatch, owner, name)
    _replace(monkeypatch, take_over, "read_obstacles", lambda *_, **__: [])
    _replace(monkeypatch, take_over, "make_backups", back_up)
    _replace(monkeypatch, take_over, "require_answers", require_answers)
    _replace(monkeypatch, take_over, "visit_apps", lambda site, *_: Visit(site.name, tuple(site.live)))
    _replace(monkeypatch, hand_over, "find_primary", find_primary)
    _replace(monkeypatch, hand_over, "pause_apps", pause)
    _replace(monkeypatch, hand_over, "resume", lambda site, log: setattr(site, "is_paused", False))
    _replace(monkeypatch, upgrade, "convert", convert)
    _replace(monkeypatch, promotion, "find_target", find_target)
    _replace(monkeypatch, DatabaseReplacement, "start_anew", start_anew)
    monkeypatch.setattr(hand_over, "primary_by_files", primary_by_files)
    monkeypatch.setattr(promotion, "unmounted_uploads", lambda *_: nullcontext())


def _install_apps(monkeypatch):
    def load_release(site, app, scratch):
        _require_bucket(site)
        return apps.Saved(SimpleNamespace(release="saved"), site.world.release_saved_at, site.world.release_saved_at)

    def ship(site, saved):
        return [SimpleNamespace(site=site.spec, app=app, saved_at=own.at) for app, own in saved.items()]

    async def start(shipped, *, migrate):
        site = _site(shipped.site.name)

        def effect():
            assert site.primary
            if migrate and shipped.app.name not in site.live:
                site.migrated.append(shipped.app.name)
            site.live.add(shipped.app.name)

        await site.world.call(site, "start", effect)

    def require_deployed(site, app):
        if app.name not in site.live:
            raise UserError(app.name, "its release cannot be fetched", f"colonnade deploy --app {app.name}")

    def forget_apps(site):
        site.live, site.is_paused = set(), False

    for name in ("require_live", "skip_missed_jobs", "require_processes"):
        _replace(monkeypatch, apps, name)
    _replace(monkeypatch, apps, "load_release", load_release)
    _replace(monkeypatch, apps, "ship", ship)
    _replace(monkeypatch, apps, "require_deployed", require_deployed)
    _replace(monkeypatch, apps, "save", lambda site, *_: _require_bucket(site))
    _replace(monkeypatch, stand_by, "_forget_apps", forget_apps)
    monkeypatch.setattr(apps, "start", start)
