"""Looks at the answers that the user gets, and visits pages itself."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Coroutine, Iterable
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from time import monotonic
from typing import Any
from urllib.parse import quote, urldefrag, urljoin, urlsplit

from colonnade.components.shared.postgres.clients import PORTS
from colonnade.model.app import App
from colonnade.onhost.steps.trial_server import count_packets
from colonnade.remote.agent import ask
from colonnade.remote.waiting import Wait
from colonnade.trial.changes import own_files
from colonnade.trial.facts import errors, pages
from colonnade.trial.facts.fact import GRACE, WORKER, Fact
from colonnade.trial.facts.pages import Answer, References, Request
from colonnade.trial.facts.sessions import Sessions
from colonnade.trial.proxy import Exchange, Proxy
from colonnade.trial.report import LOGIN, UPLOAD
from colonnade.trial.running import Running
from colonnade.trial.site import WORKERS
from colonnade.trial.tunnel import Tunnel, answered_by

PAGES, FILES = 12, 40
"""How many of each a round requests."""
BROWSER = (("user-agent", "colonnade"), ("accept", "text/html,*/*"))
HEALTH_REQUESTS = 10
LOGIN_PAGES = 3
"""Pages after each POST on which the workers are compared."""
LAG, LONGEST_LAG = 0.4, 2.0
"""Seconds by which the output and the trace of a worker follow its answer: mostly, and on a busy server."""
# They would turn the answer into one without a body.
CONDITIONS = ("if-none-match", "if-modified-since", "range")


@dataclass
class Visits:
    tunnel: Tunnel
    running: Running
    proxy: Proxy = field(init=False)
    _unsettled: set[asyncio.Task[None]] = field(default_factory=set)
    _to_compare: int = 0
    _sessions: defaultdict[str, Sessions] = field(default_factory=lambda: defaultdict(Sessions))

    def __post_init__(self) -> None:
        self.proxy = Proxy(self.tunnel, self.observe)

    def observe(self, exchange: Exchange) -> None:
        """Reports what an answer shows. What needs the worker's output or more requests follows in the background."""
        request, answer = exchange.request, exchange.answer
        if not (app := self.tunnel.app_for(request)):
            return
        self._add(app, pages.answer_facts(app, request, answer, self.proxy.origins.local))
        self._add(app, pages.unknown_subdomain(self.tunnel.layout.site, app, request, answer))
        if pages.is_missing_static_file(request, answer):
            stored = [path for run in self.running.of(app) for path in run.observer.writes.created]
            self._add(app, [pages.missing_static_file(app, request.path, stored, own_files(app))])
        if worker := answered_by(app, answer):
            self._add(app, self._sessions[app.name].see(request, answer.status, worker))
        if answer.status >= HTTPStatus.INTERNAL_SERVER_ERROR and worker:
            self._later(self.explain_error(app, exchange, worker))
        elif exchange.has_file and answer.status < HTTPStatus.BAD_REQUEST:
            self.running.report.seen.add(UPLOAD)
            self._later(self._find_upload(app, exchange.began, monotonic() + LONGEST_LAG))
        if request.method == "POST" and not self._to_compare:
            self._to_compare = LOGIN_PAGES
        elif self._to_compare and request.method == "GET" and request.credentials and _is_page(answer):
            self._to_compare -= 1
            self._later(self._compare_workers(app, request))

    async def settle(self) -> None:
        """Waits until all answers so far are judged."""
        if self._unsettled:
            await asyncio.wait(self._unsettled)

    def forget(self) -> None:
        """Drops what is still to be judged: the workers that answered are about to be stopped."""
        self._sessions.clear()
        for task in self._unsettled:
            task.cancel()

    async def get(self, app: App, target: str, worker: int | None = None) -> Exchange:
        request = Request("GET", self.tunnel.layout.site.host_of(app), target, BROWSER)
        began = monotonic()
        return Exchange(request, began, await self.tunnel.get(request, worker))

    async def crawl(self, app: App) -> int:
        """Follows links from the app's first pages, as a stranger. Returns the number of pages."""
        origin = f"https://{self.tunnel.layout.site.host_of(app)}"
        targets, files, visited = list(dict.fromkeys((app.prefix, *app.warm))), dict[str, None](), 0
        while visited < min(len(targets), PAGES):
            exchange = await self.get(app, targets[visited])
            self.observe(exchange)
            references, base = References(exchange.answer), origin + targets[visited]
            targets += (target for target in _own_targets(base, references.pages) if target not in targets)
            files |= dict.fromkeys(_own_targets(base, references.files))
            visited += 1
            # The next error must not be taken for this one's.
            await self.settle()
        for target in list(files)[:FILES]:
            self.observe(await self.get(app, target))
        return visited

    async def check_health(self, app: App) -> None:
        """Reports a health page for which a worker talks to the database at each request."""
        if not app.has_health_page:
            return
        # The first request may open a pool, and a worker's own thread may talk to the database at any time.
        for _ in range(2):
            before = await self._database_use(app)
            for _ in range(HEALTH_REQUESTS):
                await self.get(app, app.health)
            await asyncio.sleep(LAG / 2)
            if await self._database_use(app) - before < HEALTH_REQUESTS:
                return
        self._add(app, [pages.health_uses_database(app)])

    async def _database_use(self, app: App) -> int:
        """Returns a counter of the workers' database use: their packets to it plus their logins."""
        workers = self.running.workers(app)
        units = [run.program.name for run in workers]
        packets = await ask(self.running.remote, count_packets, units, list(PORTS.values()))
        return packets + sum(run.observer.sockets.database_logins for run in workers)

    async def explain_error(self, app: App, exchange: Exchange, worker: int) -> None:
        """Reports a 5xx with what the worker has printed for it."""
        for run in self.running.workers(app):
            if run.program.worker == worker:
                wait = Wait(LONGEST_LAG, LAG)
                while await wait.pause() and not errors.exception(run.observer.output_since(exchange.began)):
                    pass
                output = run.observer.output_since(exchange.began)
                missing = run.observer.missing.last_since(exchange.began)
                self._add(app, [pages.server_error(app, exchange.request, exchange.answer.status, output, missing)])

    async def _find_upload(self, app: App, began: float, ended: float) -> None:
        """Waits for the trace to catch up, and reports the files that workers have left behind in this period."""
        await asyncio.sleep(LONGEST_LAG + GRACE)
        for run in self.running.workers(app):
            self._add(app, run.observer.writes.left_behind(began, ended))

    async def _compare_workers(self, app: App, request: Request) -> None:
        """Repeats a request at each worker, and without its cookies."""
        headers = tuple(header for header in request.headers if header[0] not in CONDITIONS)
        known = replace(request, headers=headers)
        stranger = replace(request, headers=tuple(header for header in headers if header not in request.credentials))
        numbers = range(1, WORKERS + 1)
        by_worker = [[await self.tunnel.get(known, number) for _ in range(2)] for number in numbers]
        strangers = [await self.tunnel.get(stranger, number) for number in numbers]
        # A worker that is down has its requests answered by the other.
        if [answered_by(app, answers[-1]) for answers in by_worker] != list(numbers):
            return
        knows = pages.workers_with_login(strangers, by_worker)
        if knows and any(knows):
            self._to_compare = 0
            self.running.report.seen.add(LOGIN)
            self._add(app, [] if all(knows) else [pages.split_login(request.path)])

    def _later(self, work: Coroutine[Any, Any, None]) -> None:
        """Runs `work` in the background, and counts it as unsettled until it ends."""
        task = self.running.spawn(work)
        self._unsettled.add(task)
        task.add_done_callback(self._unsettled.discard)

    def _add(self, app: App, facts: Iterable[Fact]) -> None:
        for fact in facts:
            self.running.report.add(app.spec_name, WORKER, fact)


def _is_page(answer: Answer) -> bool:
    return bool(answer.body or answer.header("location")) or answer.status in (401, 403)


def _own_targets(base: str, urls: Iterable[str]) -> list[str]:
    """Returns the paths and queries of the URLs that lead to the host of `base`."""
    targets = []
    for url in urls:
        try:
            parts = urlsplit(urldefrag(urljoin(base, url)).url)
        except ValueError:
            continue
        if parts.scheme in ("http", "https") and parts.netloc == urlsplit(base).netloc:
            target = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
            targets.append(quote(target, safe="%/?=&+:@,;", errors="surrogateescape"))
    return list(dict.fromkeys(targets))
