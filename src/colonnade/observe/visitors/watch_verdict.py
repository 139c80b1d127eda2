"""Decides what a deploy does after visitors have tried its new workers beside the old workers. Pure.

Only requests of the same seconds and of the same kind of page are compared: see docs/design/releases.md.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from colonnade.observe.visitors.page_counts import (
    ANY_NAME,
    LEAST_FAILURES,
    Count,
    count_by_kind,
    is_clearly_worse,
    is_worse,
    page_kinds,
    total,
)
from colonnade.onhost.steps.visitor_results import Row

ALL_PAGES = ""
# The chance, at one look, that equal releases differ so much on any page.
CHANCE = 0.001
# The same for a page that is broken on the old workers only. Each second of doubt prolongs its outage.
CHANCE_IN_OUTAGE = 0.02
# With fewer requests, even a release that fails them all can escape a verdict.
ENOUGH_REQUESTS = 20
# The part of its time after which a watch ends if it cannot come to a verdict, and if it has seen no request at all.
SHORTEST_PART, EMPTY_PART = 0.2, 0.1
UNJUDGED = "could not judge the release by its visitors"


class Verdict(NamedTuple):
    goes_back: bool
    text: str


@dataclass(frozen=True)
class Group:
    """Kinds of pages that are judged together. Old and new workers have both served each kind."""

    name: str
    pairs: Sequence[tuple[Count, Count]]
    """The requests of the new workers and of the old workers, for each kind."""
    predecessors: Count
    """The requests of the old workers on the server of the new workers."""

    @property
    def new(self) -> Count:
        return total(new for new, _ in self.pairs)

    @property
    def old(self) -> Count:
        return total(old for _, old in self.pairs)

    def is_regression(self, limit: float) -> bool:
        """Returns whether the new workers are clearly worse. If their predecessors fail too, the server is at fault."""
        if self.predecessors.failures and not is_worse(self.new, self.predecessors):
            return False
        return self.new.failures >= LEAST_FAILURES and is_clearly_worse(self.pairs, limit)

    def is_repair(self, limit: float) -> bool:
        """Returns whether the old workers are clearly worse. If the predecessors are not, a server is at fault."""
        if self.predecessors.requests and not is_worse(self.predecessors, self.new):
            return False
        if self.old.mostly_fails and not self.new.failures:
            limit = CHANCE_IN_OUTAGE
        return self.old.failures >= LEAST_FAILURES and is_clearly_worse([(old, new) for new, old in self.pairs], limit)

    def __str__(self) -> str:
        requests = "requests" if self.name == ALL_PAGES else f"requests for {self.name}"
        return f"{self.new} {requests} failed on the new workers, and {self.old} on the old workers"


def judge_release(
    rows: Sequence[Row], new_workers: Collection[str], predecessors: Collection[str], part: float
) -> Verdict | None:
    """Judges the requests of a watch after this part of its time. Returns None if the watch has to go on."""
    if not rows and part >= EMPTY_PART:
        return Verdict(False, f"{UNJUDGED}: no visitor has come")
    answered = [row for row in rows if row[0]]
    kinds = page_kinds(answered)
    new = count_by_kind((row for row in answered if row[0] in new_workers), kinds)
    old = count_by_kind((row for row in answered if row[0] not in new_workers), kinds)
    beside = count_by_kind((row for row in answered if row[0] in predecessors), kinds)
    groups = _groups(new, old, beside)
    everything = groups[-1]
    limit = CHANCE / max(1, _count_comparisons(groups))
    regression = next((group for group in groups if group.is_regression(limit)), None)
    if regression and everything.is_regression(limit):
        return Verdict(True, str(regression))
    if repair := next((group for group in groups if group.is_repair(limit)), None):
        return Verdict(False, f"visitors: {repair}, so the watch ends at once")
    if regression and (part >= 1 or not _may_be_repair(new, old)):
        return Verdict(True, str(regression))
    if part >= SHORTEST_PART and (obstacle := _obstacle(total(new.values()), total(old.values()), everything, part)):
        return Verdict(False, f"{UNJUDGED}: {obstacle}")
    return Verdict(False, f"visitors: {everything}") if part >= 1 else None


def _groups(new: Mapping[str, Count], old: Mapping[str, Count], beside: Mapping[str, Count]) -> list[Group]:
    """Returns a group for each kind of page, then for the kinds of each folder, and last for all kinds."""
    shared = sorted(new.keys() & old.keys(), key=lambda kind: (-new[kind].failures - old[kind].failures, kind))
    folders: dict[str, list[str]] = defaultdict(list)
    for kind in shared:
        folders[f"{kind.rstrip('/').rpartition('/')[0]}/{ANY_NAME}"].append(kind)
    members = [(kind, [kind]) for kind in shared]
    # The pages at the top, such as /login and /cart, have nothing in common.
    members += [(folder, kinds) for folder, kinds in folders.items() if len(kinds) > 1 and folder.count("/") > 1]
    members.append((ALL_PAGES, shared))
    groups = []
    for name, kinds in members:
        pairs = [(new[kind], old[kind]) for kind in kinds]
        groups.append(Group(name, pairs, total(beside.get(kind, Count()) for kind in kinds)))
    return groups


def _count_comparisons(groups: Iterable[Group]) -> int:
    """Counts the kinds and folders with enough failures for a verdict. Each is one more chance of a wrong verdict."""
    failures = (max(group.new.failures, group.old.failures) for group in groups if group.name != ALL_PAGES)
    return sum(count >= LEAST_FAILURES for count in failures)


def _may_be_repair(new: Mapping[str, Count], old: Mapping[str, Count]) -> bool:
    """Returns whether a page has so far failed only on the old workers, as after a migration that they cannot use."""
    return any(count.mostly_fails and not new.get(kind, Count()).failures for kind, count in old.items())


def _obstacle(new: Count, old: Count, shared: Group, part: float) -> str:
    """Returns why the watch will come to no verdict, or nothing."""
    if old.mostly_fails:
        return f"{old} requests failed on the old workers already"
    if new.failures and part < 1:
        return ""
    is_quiet = new.requests + old.requests < ENOUGH_REQUESTS * min(part, 1)
    is_one_sided = min(shared.new.requests, shared.old.requests) < LEAST_FAILURES
    if is_quiet or not old.requests or (is_one_sided and part >= 1):
        return (
            f"too few requests to compare, {new.requests:,} on the new workers and {old.requests:,} on the old workers"
        )
    return ""
