"""What outside visitors got, and whether `status` agrees with that."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

# Seconds before a look in which most requests have failed, or none has.
FAILING, CALM = 10, 20
FEWEST = 10


@dataclass(frozen=True, slots=True)
class Visit:
    app: str
    path: str
    status: int
    """0 if no answer came."""
    ended: float
    """By `time.monotonic`."""

    @property
    def has_failed(self) -> bool:
        return not 0 < self.status < 500


def disagreements(visits: Iterable[Visit], document: dict, began: float, ended: float) -> Iterator[str]:
    """Compare what `status -o json` has printed between two moments with the visits up to then.

    While an outage begins or ends, either verdict is right.
    """
    recent = [visit for visit in visits if began - CALM <= visit.ended <= ended]
    for app in {visit.app for visit in recent}:
        of_app = [visit for visit in recent if visit.app == app]
        before = [visit for visit in of_app if began - FAILING <= visit.ended < began]
        meanwhile = [visit for visit in of_app if visit.ended >= began - 2]
        if len(before) >= FEWEST and _most_fail(before) and _most_fail(meanwhile) and document["verdict"] == "serving":
            yield f"status says serving, and most of the last {len(before)} requests to {app} have failed"
        if _none_fails(of_app) and document["visitors"].get(app, {}).get("failing"):
            yield f"status says {document['reasons']}, and the last {len(of_app)} requests to {app} were answered"


def _most_fail(visits: list[Visit]) -> bool:
    return 2 * sum(visit.has_failed for visit in visits) > len(visits)


def _none_fails(visits: list[Visit]) -> bool:
    return len(visits) >= CALM and not any(visit.has_failed for visit in visits)
