"""Ledger: was every acknowledged entry kept, and did no failed one come in? The same is asked of files and tasks.

Each entry, file and task has a key of its own. After the site has healed everything is read, in each
place where it is kept. Jepsen's `set` checker.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from colonnade.drill.checker.finding_text import EXAMPLES, amount, results, undecided, who
from colonnade.drill.history import History, Operation, Result
from colonnade.drill.judgement.verdict import Finding, Verdict

Ids = frozenset[str]
Final = Mapping[str, Ids]


@dataclass(frozen=True, slots=True)
class Kept:
    """What is kept, and its name in texts."""

    workload: str
    noun: str
    plural: str


ENTRIES = Kept("ledger", "entry", "entries")
FILES = Kept("files", "file", "files")
TASKS = Kept("tasks", "task", "tasks")


@dataclass(frozen=True, slots=True)
class Ledger:
    """What the clients know of each id, and where it was found."""

    kept: Kept
    acknowledged: Ids
    failed: Ids
    unknown: Ids
    anywhere: Ids
    everywhere: Ids

    @property
    def lost(self) -> Ids:
        """Returns the acknowledged ids that some place lacks."""
        return self.acknowledged - self.everywhere

    @property
    def phantom(self) -> Ids:
        """Returns the failed ids that some place has."""
        return self.failed & self.anywhere

    @property
    def unexpected(self) -> Ids:
        """Returns the ids that some place has, and that nobody sent."""
        return self.anywhere - self.acknowledged - self.failed - self.unknown

    @property
    def diverged(self) -> Ids:
        """Returns the ids of unknown result that some places have and others lack.

        Places need not have such an entry, but they must agree on it.
        """
        return self.unknown & (self.anywhere - self.everywhere)


def check(history: History, final: Final, kept: Kept = ENTRIES) -> Finding:
    """Checks that every place has each acknowledged entry, and no failed one.

    `final` maps a place (`primary db1`, `replica db2`) to the ids found there.

    lost: acknowledged, and missing in at least one place. phantom: failed, and there. unexpected: there, and nobody
    sent it. diverged: of unknown result, and not the same in all places; either it was read before the site had
    healed or the copies differ, so the verdict is unknown.
    """
    name, adds = kept.workload, history.of(kept.workload)
    if not adds:
        return undecided(name)
    if not final:
        return undecided(name, f"nothing was checked: the {kept.plural} were not read at the end", results(adds))
    ledger = _ledger(adds, final, kept)
    return Finding(name, _verdict(ledger), _text(ledger, final), _counts(ledger), _examples(ledger, adds, final))


def _ledger(adds: Sequence[Operation], final: Final, kept: Kept) -> Ledger:
    """Sorts the ids by result and by where they were found. An id that was sent again has its best result."""
    ids = {result: frozenset(operation.key for operation in adds if operation.result is result) for result in Result}
    acknowledged = ids[Result.OK]
    unknown = ids[Result.UNKNOWN] - acknowledged
    copies = list(final.values())
    return Ledger(
        kept,
        acknowledged=acknowledged,
        failed=ids[Result.FAIL] - acknowledged - unknown,
        unknown=unknown,
        anywhere=frozenset[str]().union(*copies),
        everywhere=copies[0].intersection(*copies[1:]),
    )


def _verdict(ledger: Ledger) -> Verdict:
    """Returns fail for lost, phantom or unexpected ids, and unknown if places differ or nothing was acknowledged."""
    if ledger.lost or ledger.phantom or ledger.unexpected:
        return Verdict.FAIL
    return Verdict.PASS if ledger.acknowledged and not ledger.diverged else Verdict.UNKNOWN


def _text(ledger: Ledger, final: Final) -> str:
    """Sums up in one line what was lost, or that nothing was."""
    acknowledged = amount(
        len(ledger.acknowledged), f"acknowledged {ledger.kept.noun}", f"acknowledged {ledger.kept.plural}"
    )
    parts = {
        f"{len(ledger.lost):,} of {acknowledged} lost: {_from(ledger.lost, final)}": ledger.lost,
        f"{len(ledger.phantom):,} phantom: failed, but present": ledger.phantom,
        f"{len(ledger.unexpected):,} unexpected: present, but never sent": ledger.unexpected,
        f"{len(ledger.diverged):,} diverged: of unknown result, and not the same in all places": ledger.diverged,
    }
    if summary := "; ".join(text for text, ids in parts.items() if ids):
        return summary
    if not ledger.acknowledged:
        return f"nothing was checked: no {ledger.kept.noun} was acknowledged"
    return f"{acknowledged} in {amount(len(final), 'place')}, none lost"


def _from(lost: Ids, final: Final) -> str:
    """Says how many of the lost ids each place lacks."""
    missing = {copy: len(lost - ids) for copy, ids in sorted(final.items())}
    return ", ".join(f"{count:,} not on {copy}" for copy, count in missing.items() if count)


def _counts(ledger: Ledger) -> dict[str, int]:
    """Counts the ids of each kind."""
    return {
        "checked": len(ledger.acknowledged),
        "lost": len(ledger.lost),
        "phantom": len(ledger.phantom),
        "unexpected": len(ledger.unexpected),
        "diverged": len(ledger.diverged),
        "failed": len(ledger.failed),
        "unknown": len(ledger.unknown),
        "unknown_there": len(ledger.unknown & ledger.anywhere),
        "unknown_gone": len(ledger.unknown - ledger.anywhere),
    }


def _examples(ledger: Ledger, adds: Sequence[Operation], final: Final) -> tuple[str, ...]:
    """Describes a few lost, phantom, unexpected and diverged ids."""
    sent = {operation.key: operation for operation in sorted(adds, key=lambda operation: operation.result is Result.OK)}
    noun = ledger.kept.noun
    return (
        *(f"{noun} {_sent(sent[key])}, lost: not on {_places_without(key, final)}" for key in _few(ledger.lost)),
        *(f"{noun} {_sent(sent[key])}, phantom: on {_places_with(key, final)}" for key in _few(ledger.phantom)),
        *(f"{noun} {key}, never sent: on {_places_with(key, final)}" for key in _few(ledger.unexpected)),
        *(
            f"{noun} {_sent(sent[key])}, diverged: not on {_places_without(key, final)}"
            for key in _few(ledger.diverged)
        ),
    )


def _few(ids: Ids) -> list[str]:
    """Returns the first few ids, as examples."""
    return sorted(ids)[:EXAMPLES]


def _sent(add: Operation) -> str:
    """Describes an id with what its client was told."""
    phrases = {Result.OK: "acknowledged to", Result.FAIL: "failed for", Result.UNKNOWN: "unknown to"}
    return f"{add.key}, {phrases[add.result]} {who(add)}"


def _places_with(key: str, final: Final) -> str:
    return ", ".join(copy for copy, ids in sorted(final.items()) if key in ids)


def _places_without(key: str, final: Final) -> str:
    return ", ".join(copy for copy, ids in sorted(final.items()) if key not in ids)
