"""What is looked at on a server, and what was seen."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Literal


class Status(StrEnum):
    """Worst last; `unknown` is an answer, and never counts as ok."""

    OK = "ok"
    DEGRADED = "degraded"
    DOWN = "down"
    UNKNOWN = "unknown"


TIMED_OUT = 124
"""Exit status of a command that took too long, as timeout(1) has it."""
CURL_TIMED_OUT = 28
NO_ANSWER = "no answer in time"


@dataclass(frozen=True, slots=True)
class Output:
    """What a probe's command printed, within its time limit."""

    code: int
    text: str


@dataclass(frozen=True, slots=True)
class PlannedOutage:
    """What an operator has taken out of service."""

    drained: frozenset[tuple[str, str]] = frozenset()
    """(component, server)."""
    maintenance: tuple[str, ...] = ()
    """Apps for which the balancers answer."""

    def drained_servers(self, component: str) -> frozenset[str]:
        """Returns the servers on which an operator has drained the component."""
        return frozenset(server for name, server in self.drained if name == component)


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbeFacts:
    """What a probe found out; None where it says nothing. The names are keys in the JSON of `status`."""

    app: str | None = None
    release: str | None = None
    addresses: tuple[str, ...] | None = None
    """Those of visitors that a load balancer holds."""
    serves: str | None = None
    """How. It proves that its tier serves, however few of its servers are left."""
    progress: str | None = None
    """Changes for as long as what is unhealthy gets closer to healthy."""
    status: int | None = None
    """Of an HTTP answer."""
    disk: int | None = None
    """Percent used."""
    out_of_memory_at: int | None = None
    """Unix time."""
    old_copies: Mapping[str, int] | None = None
    """Of each replaced unit that still finishes its work: the Unix time at which it was replaced."""
    killed_copies: Mapping[str, int] | None = None
    """Of each unit of a process that was killed at the end of its `drain` in the last day: the Unix time."""
    at_limit: str | None = None
    """A sentence about an app that has reached a limit, and works all the same."""
    uploads_of: str | None = None
    """The app whose uploaded files it is about."""
    disk_of: str | None = None
    """The app whose disk it is about."""
    lease_of: str | None = None
    """The process with `once` that it is about."""
    holds_lease: bool | None = None
    certificate_of: str | None = None
    """The host name whose certificate it is about."""
    custom_domains_of: str | None = None
    """The app whose custom domains it is about. `details` has the names with a problem."""
    certificate_days: int | None = None

    # Of a member of a cluster.
    role: str | None = None
    replication: str | None = None
    """Of a replica: `streaming`, `none`, or another state in its daemon's words."""
    senders: Mapping[str, str] | None = None
    """Of a primary: that state of each replica."""
    wal: int | None = None
    """Bytes written or replayed."""
    promotion: Literal["never"] | None = None
    given_up: tuple[str, ...] | None = None
    """A sentence for each fork of the last week at which this member had commits that the primary lacks."""

    # Of backups.
    oldest: int | None = None
    """Unix time from which on the database can be restored."""
    newest: int | None = None
    """Unix time at which the newest good backup ended."""
    bucket_empty_at: int | None = None
    """Unix time of the server's last look, if the bucket answered and had no good backup."""
    verification: int | None = None
    """Unix time of the last restore as a test."""
    verified: bool | None = None
    recovery_seconds: int | None = None
    sheet: Literal[False] | None = None
    """False while a recovery sheet is needed and not kept."""

    # Of a site that stands by.
    stands_by_for: str | None = None
    """The partner's name."""
    commit_age: int | None = None
    """Seconds since the last replayed commit."""

    details: Mapping[str, str] = field(default_factory=dict)
    """More keys for that JSON. No code decides by them."""


NO_FACTS = ProbeFacts()
Result = tuple[Status, str, ProbeFacts]
"""What a probe makes of its output: the rest of a Reading."""


@dataclass(frozen=True, slots=True)
class Reading:
    """What one probe saw."""

    component: str
    name: str
    status: Status
    text: str = ""
    facts: ProbeFacts = NO_FACTS
    is_pending: bool = False
    """The probe has not answered or failed yet."""
    is_late: bool = False
    """The server runs, and the probe has not answered in time. The status is unknown."""


# By server.
Readings = Mapping[str, tuple[Reading, ...]]


def stands_by_for(readings: Iterable[Reading]) -> str | None:
    """Returns the partner's name if a reading says that the site stands by."""
    return next((reading.facts.stands_by_for for reading in readings if reading.facts.stands_by_for), None)


def by_exit_code(output: Output) -> Result:
    """Reads a probe as healthy if its command has succeeded, and as down otherwise."""
    return (Status.OK if output.code == 0 else Status.DOWN), output.text.strip()[:200], NO_FACTS


@dataclass(frozen=True, slots=True)
class Probe:
    """A shell command that runs on the server (root, at most 3 s), and the pure function that reads its output.

    The command may also be a `question` of `onhost/steps/patroni_probe.py`.
    """

    component: str
    name: str
    command: str
    read: Callable[[Output], Result] = by_exit_code
    reads_timeouts: bool = False
    """Whether `read` can prove a failure from the output of a command that timed out."""


def unit_probe(component: str, unit: str) -> Probe:
    return Probe(component, unit, f"systemctl is-active {unit}")
