"""A site in virtual time: visitors, the real rules of admission on each web server, and shared processors."""

import heapq
import math
import random
from collections import deque
from dataclasses import asdict, dataclass, field
from functools import cache
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory

from colonnade.components.local_proxy.scripts import ADMISSION_RULES_LUA
from colonnade.components.shared.concurrency import Room, has_room_for_streams, room, worker_threads
from colonnade.components.shared.postgres.connections import budgets
from colonnade.design import design
from colonnade.model.layout import Facts
from colonnade.spec import load
from tests.lua.rules import lua_with
from tests.sites import VAULT

TIMEOUT = 60
TICK = 0.1
LONG_WAIT = 1.5
THREADS_OF_GRANIAN = 512
SESSIONS = 'wsgi = "shop:app"'
POOLED = 'wsgi = "shop:app"\ndatabase.pool = "transaction"'
ASGI = 'asgi = "shop:app"\ndatabase.pool = "transaction"'


@dataclass(frozen=True)
class Size:
    room: Room
    web_servers: int
    threads: int
    threads_without_guard: int
    connections: int
    has_room_for_streams: bool


@cache
def size_of(gigabytes, keys=SESSIONS, servers=3):
    """Return the limits that colonnade derives for an app on such servers."""
    addresses = ", ".join(f's{number} = "203.0.113.{number + 11}"' for number in range(servers))
    with TemporaryDirectory() as folder:
        spec = Path(folder) / "colonnade.toml"
        spec.write_text(
            f'name = "shop"\ndomain = "shop.example.com"\nservers.all = {{ {addresses} }}\n'
            f'[apps.web]\npath = "."\n{keys}\n'
        )
        site = load(spec).site
    facts = Facts(memory=int(gigabytes * (1 << 30)), cpus=2)
    layout = design(site, VAULT, {server.name: facts for server in site.servers}).layout
    app = layout.site.apps[0]
    workers = app.workers * servers
    unbounded = 1_000_000
    return Size(
        room=room(layout, app),
        web_servers=servers,
        threads=workers * (worker_threads(layout, app) or unbounded),
        threads_without_guard=workers * (app.concurrency or (THREADS_OF_GRANIAN if app.wsgi else unbounded)),
        connections=budgets(layout)["web"].limit if app.database.pool == "session" else unbounded,
        has_room_for_streams=has_room_for_streams(app),
    )


@dataclass(frozen=True)
class Traffic:
    """Visitors of one page. A request computes, then takes the lock, then waits. `NAME` in a path is a random name."""

    path: str
    rate: float
    start: float = 0
    seconds: float = 60
    computes: float = 0.002
    locks: float = 0
    waits: float = 0
    spread: float = 0.2
    """The standard deviation of the logarithm of these times."""
    hangs: tuple[float, float] = (0, 0)
    """Requests that begin between these times never end."""
    has_connection: bool = True
    is_event_stream: bool = False
    patience: float = 100


@dataclass(eq=False)
class Visit:
    traffic: Traffic
    path: str
    sent: float
    factor: float
    server: int
    status: int | None = None
    ended: float = 0
    refusal: str | None = None
    request: object = field(default=None, repr=False)
    has_timed_out: bool = False

    @property
    def seconds(self):
        return self.ended - self.sent

    @property
    def delay(self):
        """Seconds beyond those that the request takes alone."""
        return self.seconds - self.factor * (self.traffic.computes + self.traffic.locks + self.traffic.waits)


class Site:
    """`stall` is a time without a database, as in a failover. A status of 0 means that the visitor has given up.

    `thrashing` requests at once halve what the processors get done.
    """

    def __init__(self, size, *, is_guarded=True, cores=2, stall=(0, 0), thrashing=math.inf):
        self.thrashing = thrashing
        self.size = size
        self.cores = cores
        self.stall = stall
        self.now = 0
        self.events = []
        self.order = count()
        self.free_threads = size.threads if is_guarded else size.threads_without_guard
        self.backlog = deque()
        self.connections = 0
        self.logins = 0
        self.most_connections = 0
        self.lock_free_at = 0
        # Requests that compute, by the amount of work that each will have got when it is finished.
        self.computing = []
        self.work = 0
        self.lua = lua_with(*ADMISSION_RULES_LUA)
        self.queues = [self.new_queue() for _ in range(size.web_servers)] if is_guarded else []
        self.visits = []

    def new_queue(self):
        rules = self.lua.globals()
        slots = rules.Slots.new(self.lua.table_from(asdict(self.size.room)), self.count_connections)
        return rules.Queue.new(slots, TIMEOUT, self.wake)

    def count_connections(self, _):
        return -((self.connections + self.logins) // -self.size.web_servers)

    def play(self, traffics, seed=1):
        """Return all visits, once each has ended."""
        chance = random.Random(seed)
        for traffic in traffics:
            time = traffic.start + chance.expovariate(traffic.rate)
            while time < traffic.start + traffic.seconds:
                path = "/".join(part.replace("NAME", f"n{chance.randrange(1000)}") for part in traffic.path.split("/"))
                factor = chance.lognormvariate(-(traffic.spread**2) / 2, traffic.spread)
                self.visits.append(Visit(traffic, path, time, factor, chance.randrange(self.size.web_servers)))
                time += chance.expovariate(traffic.rate)
        for number, visit in enumerate(self.visits):
            self.at(visit.sent, self.arrive, visit, number)
        self.open_visits = len(self.visits)
        self.at(0, self.tick)
        while self.open_visits:
            self.step()
        return self.visits

    def at(self, time, action, *arguments):
        heapq.heappush(self.events, (time, next(self.order), action, arguments))

    def step(self):
        cores = self.cores / (1 + len(self.computing) / self.thrashing)
        speed = min(1, cores / max(1, len(self.computing)))
        time = self.events[0][0]
        if self.computing and self.computing[0][0] - self.work <= (time - self.now) * speed:
            work, _, visit = heapq.heappop(self.computing)
            self.now += max(0, work - self.work) / speed
            self.work = work
            self.wait(visit)
        else:
            self.work += (time - self.now) * speed
            self.now, _, action, arguments = heapq.heappop(self.events)
            action(*arguments)

    def tick(self):
        for queue in self.queues:
            queue.tick(queue, self.now)
        self.at(self.now + TICK, self.tick)

    def arrive(self, visit, number):
        self.at(self.now + visit.traffic.patience, self.end_visit, visit, 0)
        if not self.queues or (visit.traffic.is_event_stream and self.size.has_room_for_streams):
            self.send(visit)
            return
        queue = self.queues[visit.server]
        visit.request = self.lua.table(method="GET", path=visit.path, number=number)
        queue.arrive(queue, visit.request, self.now)
        if visit.request.state == "admitted":
            self.send(visit)

    def wake(self, request):
        self.at(self.now, self.end_wait, self.visits[request.number])

    def end_wait(self, visit):
        if visit.request.state == "refused":
            visit.refusal = visit.request.refusal
            self.end_visit(visit, 503)
        elif visit.status == 0 and self.now - visit.sent > LONG_WAIT:
            visit.request.is_between_passes = True
            self.leave(visit)
        else:
            self.send(visit)

    def send(self, visit):
        if not visit.traffic.is_event_stream:
            self.at(self.now + TIMEOUT, self.time_out, visit)
        self.backlog.append(visit)
        self.start_threads()

    def start_threads(self):
        while self.backlog and self.free_threads:
            self.free_threads -= 1
            visit = self.backlog.popleft()
            is_stalled = visit.traffic.has_connection and self.stall[0] <= self.now < self.stall[1]
            self.logins += visit.traffic.has_connection
            self.at(self.stall[1] if is_stalled else self.now, self.begin, visit)

    def begin(self, visit):
        traffic = visit.traffic
        self.logins -= traffic.has_connection
        if traffic.has_connection and self.connections == self.size.connections:
            self.finish(visit, 500)
            return
        self.connections += traffic.has_connection
        self.most_connections = max(self.most_connections, self.connections)
        if not traffic.hangs[0] <= self.now < traffic.hangs[1]:
            heapq.heappush(self.computing, (self.work + visit.factor * traffic.computes, next(self.order), visit))

    def wait(self, visit):
        time = self.now
        if visit.traffic.locks:
            self.lock_free_at = max(self.lock_free_at, time) + visit.factor * visit.traffic.locks
            time = self.lock_free_at
        if visit.traffic.is_event_stream:
            self.end_visit(visit, 200)
        self.at(time + visit.factor * visit.traffic.waits, self.close_connection, visit)

    def close_connection(self, visit):
        self.connections -= visit.traffic.has_connection
        self.finish(visit, 200)

    def finish(self, visit, status):
        self.free_threads += 1
        self.end_visit(visit, status)
        if visit.request and not visit.has_timed_out:
            queue = self.queues[visit.server]
            queue.count_answer(queue, visit.request, self.now)
            self.leave(visit)
        self.start_threads()

    def time_out(self, visit):
        visit.has_timed_out = True
        self.end_visit(visit, 504)
        if visit.request:
            self.leave(visit)

    def leave(self, visit):
        queue = self.queues[visit.server]
        queue.leave(queue, visit.request, self.now)

    def end_visit(self, visit, status):
        if visit.status is None:
            visit.status = status
            visit.ended = self.now
            self.open_visits -= 1
