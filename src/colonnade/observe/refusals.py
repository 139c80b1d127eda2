"""Explains the requests that `limit_requests` has refused, from the field `refusal` of the access log. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace

FIELD = re.compile(r"by=(?P<set_by>\S+) count=(?P<count>\d+) limit=(?P<limit>\d+) page=(?P<page>.*)")
OVERLOAD = "overload"
# For each word of the local proxy: what has set the limit, and what to try.
LIMITS = {
    "connections": ("the app's database connections", "raise connections in [apps.{app}.database]"),
    "threads": ("the threads that fit the workers' memory", "raise memory or workers in [apps.{app}]"),
    "concurrency": ("the key concurrency", "raise concurrency or workers in [apps.{app}]"),
    OVERLOAD: (
        "an overload, in which more requests at once only make the page slower",
        "colonnade top; while processors are idle, raise workers in [apps.{app}], and otherwise add servers",
    ),
    "no-answer": ("the page, which has stopped answering", "colonnade logs --app {app}, which shows where it hangs"),
}


@dataclass(frozen=True, slots=True)
class Refusal:
    """The refused requests for one page and one reason, with the numbers of the latest refusal."""

    requests: int
    page: str
    count: int
    """The page's requests that one web server had in the workers."""
    limit: int
    set_by: str

    def __str__(self) -> str:
        refused = f"limit_requests has refused {self.requests:,} {'request' if self.requests == 1 else 'requests'}"
        cause = LIMITS[self.set_by][0] if self.set_by in LIMITS else self.set_by
        limit = "its limit for all pages" if self.set_by == OVERLOAD else "its limit"
        numbers = f"a web server had {self.count:,} at once, and {limit} is {self.limit:,}"
        return f"{refused} for {self.page}: {numbers}, set by {cause}"

    def hint(self, app: str) -> str:
        """Returns the key to change, or the command that finds the cause. `app` is the app's name in the spec."""
        return LIMITS[self.set_by][1].format(app=app) if self.set_by in LIMITS else "colonnade apply"


def sum_refusals(logged: Iterable[tuple[int, str, int]]) -> tuple[Refusal, ...]:
    """Adds up refusals by page and reason, the most frequent first. Each has an age, a log's field and a number."""
    sums: dict[tuple[str, str], Refusal] = {}
    for _, text, requests in sorted(logged, reverse=True):
        if not (match := FIELD.fullmatch(text)):
            continue
        refusal = _parse(match, requests)
        if earlier := sums.get((refusal.page, refusal.set_by)):
            refusal = replace(refusal, requests=earlier.requests + requests)
        sums[refusal.page, refusal.set_by] = refusal
    return tuple(sorted(sums.values(), key=lambda refusal: -refusal.requests))


def _parse(match: re.Match[str], requests: int) -> Refusal:
    # Visitors choose the paths, and must not steer a terminal.
    page = match["page"] if match["page"].isprintable() else ascii(match["page"])
    return Refusal(requests, page, int(match["count"]), int(match["limit"]), match["set_by"])
