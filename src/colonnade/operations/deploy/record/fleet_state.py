"""The state of an app as its servers report it, and what follows for a deploy. Pure."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from functools import partial
from typing import Any, NamedTuple

from colonnade.model.app import App
from colonnade.model.document_versions import from_fields, read_document
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.live_record import RELEASE, SETTINGS, Report, behind, live_value, report_of, settings_digest
from colonnade.onhost.steps.app_settings import Settings, fits
from colonnade.onhost.steps.app_survey import Survey, Units
from colonnade.operations.deploy.record.history import latest_first

RUNNING = ("active", "waiting", "paused", "standby")


@dataclass(frozen=True, slots=True)
class Intent:
    """The record of a running deploy, on each server. A later command that finds it finishes or undoes that deploy."""

    target: str
    base: str
    """What was live before; empty on the first deploy."""
    who: str
    since: str
    migrating_on: str = ""
    """The server that runs the migration, and until when (Unix time on the servers) the migration can be at work."""
    migrating_until: float = 0
    verb: str = "deploy"
    number: int = 0
    """Counts the changes of the app, as in the lines of its history. 0 if the stored intent has no number."""

    def document(self) -> dict[str, Any]:
        return asdict(self)


class Generation(NamedTuple):
    """A release with the name of its settings."""

    release: str
    settings: str = ""


@dataclass(frozen=True, slots=True)
class Worker:
    """A worker, or an instance of a process. `Units` in onhost/steps/app_survey.py explains the fields."""

    state: str
    restarts: int
    release: str


@dataclass(frozen=True, slots=True)
class Slot:
    """One of the two places that a server has for a generation's workers."""

    generation: Generation
    """Its release is empty if the slot has no workers."""
    retired: bool
    """Whether the workers only finish their in-flight requests."""
    workers: Mapping[str, Worker]

    @property
    def serves(self) -> bool:
        return bool(self.generation.release) and not self.retired

    def runs(self, generation: Generation) -> bool:
        return self.generation == generation and runs(self.workers, generation.release)


def runs(workers: Mapping[str, Worker], release: str) -> bool:
    """Returns whether each unit has the release, and runs or has a reason not to."""
    return all(w.state in RUNNING and w.release == release for w in workers.values())


@dataclass(frozen=True, slots=True)
class ServerAppState:
    """The state of an app on one server."""

    server: Server
    current: str
    releases: Mapping[str, Mapping[str, Any]]
    slots: tuple[Slot, ...]
    processes: Mapping[str, Worker]
    intent: Intent | None
    history: tuple[Mapping[str, Any], ...]
    migrating: bool
    python: str
    machine: str
    live: Settings | None = None
    applied: Settings | None = None
    has_candidate: bool = False
    """Whether a generation is not approved yet. Such a generation ends with its lease."""
    is_held: bool = False
    """Whether the server is behind, and therefore keeps its generation stopped."""
    clock_offset: float = field(default=0, compare=False)

    @property
    def now(self) -> float:
        """Returns the Unix time on the server. The operator's clock may be wrong."""
        return time.monotonic() + self.clock_offset

    def report(self, part: str) -> Report:
        settings = settings_digest(self.live["fingerprints"]) if self.live else ""
        return report_of(self.history, part, self.current if part == RELEASE else settings)

    def settings_for(self, runtime: str | None, *, applied: bool = False) -> Settings | None:
        """Returns the live settings. Returns the applied settings if asked to, or if only they fit the runtime."""
        choices = (self.applied,) if applied else (self.live, self.applied)
        return next((settings for settings in choices if settings and fits(settings["runtime"], runtime)), None)

    def generation_of(self, release: str, runtime: str | None = None, *, applied: bool = False) -> Generation:
        """Returns the release with its settings. `runtime` is needed for a release that the server lacks."""
        settings = self.settings_for(runtime or self.releases.get(release, {}).get("runtime"), applied=applied)
        return Generation(release, settings["name"] if settings and release else "")

    def lacks_disk(self, app: App, release: str) -> bool:
        """Returns whether the release was built without a link to the app's disk, at the path that the spec has."""
        return app.disk is not None and self.releases.get(release, {}).get("disk") != app.disk.path

    def has_workers(self, generation: Generation) -> bool:
        named = (own for own in (self.live, self.applied) if own and own["name"] == generation.settings)
        return all(settings["workers"] for settings in named)

    @property
    def taken_over(self) -> Generation:
        """Returns the generation that jobs and commands run from."""
        return Generation(self.current, self.live["name"] if self.live else "")

    def runs(self, generation: Generation) -> bool:
        """Returns whether the generation has taken over, and nothing else serves."""
        serving = [slot for slot in self.slots if slot.serves]
        is_alone = self.taken_over == generation and len(serving) == 1
        return is_alone and serving[0].runs(generation) and runs(self.processes, generation.release)

    @property
    def serving(self) -> int:
        """Returns the slot that serves, or else 1. It prefers the slot with the generation that has taken over."""
        serving = [number for number, slot in enumerate(self.slots) if slot.serves]
        return min(serving, key=lambda number: self.slots[number].generation != self.taken_over, default=1)

    def slot_for(self, generation: Generation, base: Generation) -> int:
        """Chooses the slot that runs the generation already, else one that does not serve, else that of an
        interrupted change.
        """
        numbers = range(len(self.slots))
        runs = (number for number in numbers if self.slots[number].runs(generation))
        rests = (number for number in numbers if not self.slots[number].serves)
        other = (number for number in numbers if self.slots[number].generation != base)
        return next((number for choice in (runs, rests, other) for number in choice), 1)


def as_workers(answer: Units) -> dict[str, Worker]:
    return {unit: Worker(*values) for unit, values in answer.items()}


def from_answer(server: Server, answer: Survey) -> ServerAppState:
    read = partial(read_document, server.name)
    return ServerAppState(
        server,
        answer["current"],
        {release: read("release.json", record) for release, record in answer["releases"].items()},
        tuple(
            Slot(Generation(slot["release"], slot["settings"]), slot["retired"], as_workers(slot["workers"]))
            for slot in answer["generations"]
        ),
        as_workers(answer["processes"]),
        from_fields(Intent, read("deploy.json", answer["intent"])) if answer["intent"] else None,
        tuple(read("history.jsonl", line) for line in answer["history"]),
        answer["migrating"],
        answer["python"],
        answer["machine"],
        answer["live"],
        answer["applied"],
        answer["has_candidate"],
        answer["is_held"],
        answer["now"] - time.monotonic(),
    )


@dataclass(frozen=True, slots=True)
class AppState:
    """All servers of an app that answered."""

    all: tuple[ServerAppState, ...]

    def with_release(self, role: Role) -> tuple[ServerAppState, ...]:
        return tuple(state for state in self.all if state.server.has(role))

    @property
    def intent(self) -> Intent | None:
        """Returns the intent of the newest unfinished deploy."""
        intents = [state.intent for state in self.all if state.intent and not self._has_missed_end(state, state.intent)]
        are_numbered = all(intent.number for intent in intents)
        return max(intents, key=lambda intent: (intent.number if are_numbered else 0, intent.since), default=None)

    def _has_missed_end(self, holder: ServerAppState, intent: Intent) -> bool:
        """Returns whether the other servers have finished a later change while this server was away.

        A change replaces the intent on each server that it reaches, so no line in the server's own history is later.
        """
        live = (line for state in self.all for line in state.history if line["result"] == "live")
        return any(_is_later(line, intent) and not _has(holder.history, line) for line in live)

    @property
    def with_outdated_intent(self) -> tuple[Server, ...]:
        """Returns the servers that still have the intent of a deploy that ended while they were away."""
        return tuple(state.server for state in self.all if state.intent and self._has_missed_end(state, state.intent))

    @property
    def next_number(self) -> int:
        """Returns the number above all that these servers have.

        `take_number` also knows the numbers of servers that are away.
        """
        lines = (_number(line) for state in self.all for line in state.history)
        return 1 + max((*lines, *(state.intent.number for state in self.all if state.intent)), default=0)

    @property
    def live(self) -> str:
        """Returns the release that the record names. During an unfinished deploy that is the previous release."""
        intent, reports = self.intent, [state.report(RELEASE) for state in self.all]
        recorded = {(report.number, report.recorded) for report in reports if report.number}
        if intent and (intent.number, intent.target) not in recorded:
            return intent.base
        return live_value(reports)

    def reports(self, part: str) -> dict[str, Report]:
        return {state.server.name: state.report(part) for state in self.with_release(Role.APP)}

    @property
    def in_order(self) -> list[ServerAppState]:
        """Sorts the app servers. Servers that are behind come last, so that they neither migrate nor are the canary."""
        late = {*behind(self.reports(RELEASE)), *behind(self.reports(SETTINGS))}
        return sorted(self.with_release(Role.APP), key=lambda state: state.server.name in late)

    @property
    def with_old_settings(self) -> list[str]:
        """Returns the app servers that have missed settings, provided that another server has workers."""
        late = behind(self.reports(SETTINGS))
        others = (state for state in self.with_release(Role.APP) if state.server.name not in late)
        return late if any(state.live and state.live["workers"] for state in others) else []

    def bases(self, base: str) -> dict[str, Generation]:
        """Returns what each server goes back to: `base`, or what it ran if it has missed `base` or that is empty."""
        late, bases = behind(self.reports(RELEASE)), {}
        for state in self.all:
            has_missed = state.server.name in late or base not in state.releases
            release = state.current if state.current and has_missed else base
            bases[state.server.name] = state.generation_of(release)
        return bases

    def generations(self, release: str, runtime: str | None = None, *, applied: bool = False) -> dict[str, Generation]:
        """Returns the release's generation for each app server."""
        states = self.with_release(Role.APP)
        return {state.server.name: state.generation_of(release, runtime, applied=applied) for state in states}

    def remaining(self, target: Mapping[str, Generation]) -> tuple[ServerAppState, ...]:
        """Returns the app servers that do not run their generation."""
        return tuple(state for state in self.with_release(Role.APP) if not state.runs(target[state.server.name]))

    def complete(self, release: str, *, applied: bool = False) -> bool:
        """Returns whether the release runs everywhere, and nothing was left unfinished."""
        return (
            not self.intent
            and not self.remaining(self.generations(release, applied=applied))
            and all(state.current == release for state in self.with_release(Role.WEB))
        )

    @property
    def kept(self) -> dict[str, Mapping[str, Any]]:
        """Returns the record of each release that all app servers have, or that was live and some server still has."""
        apps = self.with_release(Role.APP)
        were_live, kept = set(latest_first(self.history)), {}
        for name in sorted({name for state in apps for name in state.releases}):
            records = [state.releases[name] for state in apps if name in state.releases]
            if name in were_live or len(records) == len(apps):
                kept[name] = _merged(records)
        return kept

    def migrated(self, release: str) -> bool:
        return any(state.releases.get(release, {}).get("migrated") for state in self.all)

    def migrated_by_unfinished(self, release: str) -> bool:
        """Returns whether the unfinished deploy of this release has got past its migration.

        A deploy removes older marks before it names the server that migrates. A server that was away may keep one.
        """
        intent = self.intent
        if not (intent and intent.target == release and intent.migrating_on):
            return False
        witnesses = (state for state in self.all if state.server.name == intent.migrating_on or state.intent == intent)
        return any(state.releases.get(release, {}).get("migrated") for state in witnesses)

    def needs_migration(self, release: str) -> bool:
        """Returns whether a deploy runs `migrate`. An older mark proves nothing: users can undo a migration."""
        if self.intent:
            return not self.migrated_by_unfinished(release)
        return not (self.live == release and self.migrated(release))

    def irreversible(self, release: str) -> bool:
        return any(state.releases.get(release, {}).get("irreversible") for state in self.all)

    def unfinished(self, release: str) -> bool:
        """Returns whether a deploy of the release is unfinished."""
        return self.intent is not None and self.intent.target == release

    @property
    def history(self) -> tuple[Mapping[str, Any], ...]:
        """Returns the longest history of any server, with the numbered lines that this server has missed while away."""
        longest = max((state.history for state in self.all), key=len, default=())
        lines = list(longest)
        for state in self.all:
            for count, line in enumerate(state.history, 1):
                if _number(line) and not _has(lines, line):
                    lines.insert(_place_for(line, state.history[count:], lines), line)
        return tuple(lines)


def _place_for(
    line: Mapping[str, Any], following: Sequence[Mapping[str, Any]], lines: Sequence[Mapping[str, Any]]
) -> int:
    """Returns the place of the first line with a higher number, or that follows this line on its own server."""
    later = (place for place, known in enumerate(lines) if _number(known) > _number(line) or _has(following, known))
    return next(later, len(lines))


def _number(line: Mapping[str, Any]) -> int:
    return int(line.get("number", 0))


def _has(history: Iterable[Mapping[str, Any]], line: Mapping[str, Any]) -> bool:
    """Returns whether the history has the line. A stored line may lack its number."""
    candidates = (known for known in history if _number(known) in (0, _number(line)))
    return any(all(known[field] == line[field] for field in ("at", "release", "result")) for known in candidates)


def _is_later(line: Mapping[str, Any], intent: Intent) -> bool:
    """Returns whether a line of the history is of a later change. Clocks decide only where a number is missing."""
    if not (_number(line) and intent.number):
        return str(line["at"]) > intent.since
    # A change that reached no server with the intent has taken the same number.
    return _number(line) > intent.number or (_number(line) == intent.number and line["release"] != intent.target)


def _merged(records: Iterable[Mapping[str, Any]]) -> Mapping[str, Any]:
    """Merges the records. For each key, the last value that is not empty wins."""
    result: dict[str, Any] = {}
    for record in records:
        for key, value in record.items():
            result[key] = value or result.get(key, value)
    return result
