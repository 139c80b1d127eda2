"""Append: transactions that read and append to lists, and the isolation that they show.

The idea of Elle (Kingsbury & Alvaro 2020): a list that is only appended to tells the order of its writes when it is
read. From that order follows which transaction must come before which; a cycle is an anomaly.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import accumulate
from math import inf
from typing import Literal

from colonnade.drill.checker.append_cycles import cycle_anomalies
from colonnade.drill.checker.append_graph import Edge, edges
from colonnade.drill.checker.append_log import Anomaly, Element, Log, Txns, committed, logs, repeated
from colonnade.drill.checker.append_reads import internal, read_anomalies
from colonnade.drill.checker.finding_text import EXAMPLES, amount, results, undecided, who
from colonnade.drill.history import History, Result
from colonnade.drill.judgement.verdict import Finding, Verdict

Isolation = Literal["snapshot", "serializable"]
"""PostgreSQL's REPEATABLE READ is snapshot isolation."""

MEANING = {
    "internal": "a transaction disagrees with itself",
    "duplicate": "an element more than once in a list",
    "incompatible order": "two reads that no one order explains",
    "unwritten": "an element that was never appended",
    "G0": "dirty write",
    "G1a": "read of an aborted append",
    "G1b": "read of half a transaction",
    "G1c": "circular flow of information",
    "lost": "acknowledged append gone",
    "stale": "acknowledged append not seen",
    "G-single": "read skew",
    "G-nonadjacent": "long fork",
    "G2": "write skew",
}
"""The worst come first; what only serializable forbids is last."""
Placed = tuple[float, float, Element]
"""When it was acknowledged, its place in the list, and the element."""


def check(history: History, isolation: Isolation = "snapshot") -> Finding:
    """Checks the list-append transactions for anomalies of isolation.

    Each `append.txn` has a list of `["append", key, element]` and `["r", key, [element, ...]]` as its value.

    No element is appended twice to one key. A transaction of unknown result counts as committed once one of its
    appends was read. `isolation` is what the transactions asked for: at `snapshot` G2 is reported, and allowed.

    lost: an acknowledged append that the last read of its key does not have, though it began later. stale: any other
    read that began after an acknowledged append had ended, and does not have it.
    """
    txns = history.of("append")
    counts = {"checked": sum(operation.result is Result.OK for operation in txns), **results(txns)}
    if twice := repeated(txns):
        (key, element), many = twice[0], amount(len(twice), "element")
        return undecided("append", f"nothing was checked: {many} appended twice, as {element} to key {key}", counts)
    if not any(log.reads for log in logs(txns)):
        return undecided("append", "nothing was checked: no list was read", counts)
    anomalies = sorted(_anomalies(txns), key=lambda anomaly: list(MEANING).index(anomaly.name))
    return _finding(anomalies, counts, isolation)


def _anomalies(txns: Txns) -> Iterator[Anomaly]:
    """Yields all anomalies: within a transaction, in the reads of each key, and cycles between transactions."""
    keys = logs(txns)
    done = committed(txns, keys)
    for operation in txns:
        yield from internal(operation) if operation.result is Result.OK else ()
    graph = list[Edge]()
    for key in keys:
        lost = lost_appends(key, txns)
        yield from read_anomalies(key, txns)
        yield from recency_anomalies(key, txns, lost)
        graph += edges(key, done, set(lost))
    yield from cycle_anomalies(graph, txns)


def _finding(anomalies: Sequence[Anomaly], counts: Mapping[str, int], isolation: Isolation) -> Finding:
    """Turns the anomalies into a finding. Snapshot isolation allows G2."""
    names = Counter(anomaly.name for anomaly in anomalies)
    allowed = {"G2"} if isolation == "snapshot" else set[str]()
    verdict = Verdict.FAIL if names.keys() - allowed else Verdict.PASS
    text = f"{amount(counts['checked'], 'transaction')}, {_text(names)}"
    if verdict is Verdict.PASS and names:
        text += ", which snapshot isolation allows"
    return Finding("append", verdict, text, {**counts, "lost": 0, "stale": 0, **names}, _examples(anomalies))


def _text(names: Mapping[str, int]) -> str:
    """Lists each kind of anomaly with its count and meaning."""
    return ", ".join(f"{count:,} {name} ({MEANING[name]})" for name, count in names.items()) or "no anomaly"


def _examples(all_anomalies: Sequence[Anomaly]) -> tuple[str, ...]:
    """Returns a few anomalies of each kind, as text."""
    few = [[anomaly for anomaly in all_anomalies if anomaly.name == name][:EXAMPLES] for name in MEANING]
    return tuple(f"{anomaly.name}: {anomaly.text}" for anomalies in few for anomaly in anomalies)


def recency_anomalies(log: Log, txns: Txns, lost: Collection[Element]) -> Iterator[Anomaly]:
    """Yields an anomaly for each lost append of one key, and for each other read that is stale."""
    for element in lost:
        yield Anomaly("lost", f"{element}, appended to key {log.key} by {who(txns[log.writers[element]])}")
    for read, element in _stale(log, txns, lost):
        text = f"{who(txns[read])} read key {log.key} without {element}, appended by {who(txns[log.writers[element]])}"
        yield Anomaly("stale", text)


def lost_appends(log: Log, txns: Txns) -> list[Element]:
    """Returns the appends that were acknowledged before the key's last read began, and that it lacks."""
    last = max(log.reads, key=lambda read: txns[read.txn].started, default=None)
    if last is None:
        return []
    there, started = set(last.elements), txns[last.txn].started
    return [element for ended, _, element in _acknowledged(log, txns) if ended < started and element not in there]


def _stale(log: Log, txns: Txns, lost: Collection[Element]) -> Iterator[tuple[int, Element]]:
    """Reads of another order are wrong already; the place in the list says nothing of them."""
    lost_elements = set(lost)
    kept = sorted(
        (append for append in _acknowledged(log, txns) if append[2] not in lost_elements), key=lambda append: append[0]
    )
    ends, furthest = [ended for ended, _, _ in kept], list(accumulate(kept, _further))
    for read in log.reads:
        before = bisect_left(ends, txns[read.txn].started)
        if before and furthest[before - 1][1] >= len(read.elements) and log.fits(read):
            yield read.txn, furthest[before - 1][2]


def _further(first: Placed, other: Placed) -> Placed:
    """Returns the one of two appends that is further along in the list."""
    return other if other[1] > first[1] else first


def _acknowledged(log: Log, txns: Txns) -> list[Placed]:
    """Returns (end time, position in the list, element) for each acknowledged append of the key."""
    positions = {element: float(position) for position, element in enumerate(log.order)}
    return [
        (txns[writer].ended, positions.get(element, inf), element)
        for element, writer in log.writers.items()
        if txns[writer].result is Result.OK
    ]
