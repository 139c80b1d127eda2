"""What happened, from Prometheus: verbs that the operator ran, and primaries that moved. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from colonnade.dashboard.snapshot import Event
from colonnade.observe.prometheus import Sample

# Six hours in steps of a minute: a verb that ran twice within one is shown once.
SPAN, STEP = "6h", "1m"
EVENTS = {
    "verbs": f"colonnade_verb_end_timestamp_seconds[{SPAN}:{STEP}]",
    "successes": "colonnade_verb_success",
    "primaries": f"patroni_primary[{SPAN}:{STEP}]",
}
OLDEST = 6 * 3600.0
KINDS = ("deploy", "apply", "drill")


def events(answers: Mapping[str, Sequence[Sample] | None], now: float) -> tuple[Event, ...]:
    """As far as it is known. All monitors have the same events, so each is shown once."""
    failed = {_what(sample) for sample in answers.get("successes") or () if sample.value == 0}
    events = {*_verbs(answers.get("verbs") or (), failed), *_primaries(answers.get("primaries") or ())}
    return tuple(sorted((event for event in events if now - event.at < OLDEST), key=lambda event: -event.at))


def _verbs(samples: Iterable[Sample], failed: set[str]) -> Iterable[Event]:
    for series in samples:
        ends = sorted({value for _, value in series.values})
        for end in ends:
            # Only the result of the latest run is stored.
            word = " failed" if end == ends[-1] and _what(series) in failed else ""
            kind = series.labels.get("verb", "")
            yield Event(end, kind if kind in KINDS else "apply", f"{_what(series)}{word}")


def _what(series: Sample) -> str:
    """`deploy web`, `drill primary-lost`."""
    return " ".join(series.labels[key] for key in ("verb", "app", "drill") if series.labels.get(key))


def _primaries(samples: Iterable[Sample]) -> Iterable[Event]:
    """When a server became primary that had not been."""
    for series in samples:
        server = series.labels.get("server", "")
        for (_, previous), (at, now) in zip(series.values, series.values[1:], strict=False):
            if previous == 0 and now == 1:
                yield Event(at, "failover", f"{server} is primary of the database", server)
