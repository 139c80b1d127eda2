"""Decides which errors of visitors a command has to name when it has changed an app. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from colonnade.observe.visitors.page_counts import (
    ANY_NAME,
    LEAST_FAILURES,
    LEAST_SHARE,
    Count,
    count_by_kind,
    is_clearly_worse,
    page_kinds,
    total,
)
from colonnade.onhost.steps.visitor_results import Row

# A wrong warning costs less than a wrong rollback, so this is higher than the chance that a watch accepts.
CHANCE = 0.01
# So many requests after a command show whether a page still fails.
ENOUGH_REQUESTS = 3
# Seconds between two looks after a command, and at most in all, while a failing page has few requests.
LOOK_EVERY, LONGEST = 2.0, 6.0


@dataclass(frozen=True)
class Periods:
    """What the visitors of one app got around a command."""

    before: Sequence[Row]
    """In the minute before the command."""
    during: Sequence[Row] = ()
    after: Sequence[Row] = ()


@dataclass(frozen=True)
class FailingPage:
    """A kind of page that has failed during or after a command, and has not been seen to recover."""

    name: str
    before: Count
    during: Count
    after: Count
    is_new: bool
    """It did not fail like this before the command."""

    def describe(self, verb: str) -> str:
        """Returns a sentence like `5 of 5 requests for GET /pay failed after the apply, and 0 of 40 before it`."""
        text = f"{self.during} requests for {self.name} failed during the {verb}"
        if self.after.failures:
            text = f"{self.after} requests for {self.name} failed after the {verb}"
        if not self.before.requests:
            return f"{text}, and there was none in the minute before it"
        return f"{text}, and {self.before} in the minute before it"


def failing_pages(periods: Periods) -> list[FailingPage]:
    """Returns the pages with new errors, and then the pages that mostly fail as they did before, the worst first."""
    kinds = page_kinds((*periods.before, *periods.during, *periods.after))
    before = count_by_kind(periods.before, kinds)
    during = count_by_kind(periods.during, kinds)
    after = count_by_kind(periods.after, kinds)
    # Where visitors always get some errors, a single error is no news.
    least_failures = LEAST_FAILURES if total(before.values()).failures else 1
    examples = {kinds[page]: page for _, page, _, failures in (*periods.during, *periods.after) if failures}
    pages = []
    for kind, example in examples.items():
        if after[kind].failures < LEAST_SHARE * after[kind].requests:
            continue
        since = total((during[kind], after[kind]))
        is_new = any(_has_new_errors(count, before[kind], least_failures) for count in (since, after[kind]))
        is_broken = after[kind].failures > after[kind].successes and since.failures >= LEAST_FAILURES
        if is_new or is_broken:
            name = f"pages like {example}" if ANY_NAME in kind else kind
            pages.append(FailingPage(name, before[kind], during[kind], after[kind], is_new))
    return sorted(pages, key=lambda page: (not page.is_new, -page.after.failures, -page.during.failures))


def has_seen_enough(periods: Periods, seconds: float) -> bool:
    """Returns whether the command may end, so many seconds after its last change. Without visitors it need not wait."""
    if seconds >= LONGEST or not (periods.before or periods.during):
        return True
    is_unclear = any(page.is_new and page.after.requests < ENOUGH_REQUESTS for page in failing_pages(periods))
    return seconds >= LOOK_EVERY and not is_unclear


def _has_new_errors(now: Count, before: Count, least_failures: int) -> bool:
    if not before.failures:
        return now.failures >= max(least_failures, LEAST_SHARE * now.requests)
    return is_clearly_worse([(now, before)], CHANCE)
