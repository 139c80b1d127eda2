"""Decides from the replies to the health gate's requests whether a worker's pages work. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from colonnade.components.local_proxy.api import NO_WORKER
from colonnade.model.app import App
from colonnade.onhost.programs.deploy_keys.deploy_requests import MOST_PAGES
from colonnade.onhost.steps.https import VISITORS

CLIENT_ERROR, SERVER_ERROR = 400, 500
# HAProxy's answers for a worker that has closed the connection, and for one that was silent for the app's `timeout`.
CLOSED, TIMED_OUT = 502, 504
# Each visitor asks a new worker for a page so many times before others come. docs/design/releases.md
VISITS = 4
# Seconds after which a page that has answered is warm enough.
WARM_UP = 12.0
# Seconds. The remaining visits to a page that was so quick fit into the 3 s that are the least for one request.
QUICK_PAGE = 0.75
# A deploy key may send the remaining visits of so many pages together.
FEW_PAGES = MOST_PAGES // (VISITORS * (VISITS - 1))


@dataclass(frozen=True, slots=True)
class Reply:
    """The outcome of one request for a page of a worker."""

    worker: str
    path: str
    status: int = 0
    """0 without an answer."""
    by: str = ""
    """The worker that has answered. Another worker answers for a worker that is out of rotation."""
    error: str = ""
    """The error of a connection that has failed."""
    within: float = 0
    """The seconds that the request had."""

    @property
    def is_silence(self) -> bool:
        return not (self.error or self.by) and self.status in (0, TIMED_OUT)

    @property
    def is_page(self) -> bool:
        """Returns whether visitors of this worker get the same answer. nginx answers for a static file itself."""
        if self.by:
            return self.by == self.worker
        return self.status == CLOSED or (0 < self.status < SERVER_ERROR and self.status != NO_WORKER)

    def is_healthy(self, app: App) -> bool:
        return self.by == self.worker and app.is_healthy(self.status)

    @property
    def problem(self) -> str:
        """Describes a reply that is not good enough."""
        worker, path, status = self.worker, self.path, self.status
        if self.error:
            return f"cannot reach worker {worker} {self.error}"
        if self.is_silence:
            return f"worker {worker} does not answer {path} within {self.within:.0f} s"
        if self.by == self.worker:
            return f"worker {worker} answers {status} on {path}"
        if self.by and CLIENT_ERROR <= status < SERVER_ERROR:
            return f"worker {worker} is not in rotation yet, and worker {self.by} answers {status} on {path}"
        if self.by:
            return f"worker {worker} is not in rotation yet"
        if status == NO_WORKER:
            return f"worker {worker} accepts no connections"
        return f"no response for worker {worker} on {path}: {status}"


def needs_visit(replies: Sequence[Reply], elapsed: float, patience: float) -> bool:
    """Returns whether a page is requested again: until it is warm, or for `patience` seconds while it has no answer."""
    if answers := sum(reply.is_page for reply in replies):
        return answers < VISITORS * VISITS and elapsed < WARM_UP and not replies[-1].is_silence
    return elapsed < patience


def next_visits(replies: Sequence[Reply], elapsed: float, pages: int) -> int:
    """Returns how many requests for one of so many pages go together: all the rest, if the page is quick."""
    is_quick = len(replies) == VISITORS and elapsed < QUICK_PAGE and all(reply.is_page for reply in replies)
    return VISITORS * (VISITS - 1) if is_quick and pages <= FEW_PAGES else VISITORS


def failure_of(replies: Sequence[Reply]) -> Reply | None:
    """Returns the reply that says most about a page without a good answer, or None for a page that had one."""
    if any(reply.is_page and reply.status < SERVER_ERROR for reply in replies):
        return None
    return max(reversed(replies), key=lambda reply: (reply.is_page, reply.is_silence))


def is_excused(failure: Reply, live_failure: Reply | None) -> bool:
    """Returns whether the page fails in the live release too. Silence there excuses only silence."""
    if live_failure is None or not (failure.is_page or failure.is_silence):
        return False
    return live_failure.is_page or (live_failure.is_silence and failure.is_silence)
