"""The state of an app as its servers report it, and what follows for a deploy. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import asdict, dataclass
from datetime import datetime
from functools import partial
from typing import Any

from colonnade.model.document_versions import from_fields, read_document
from colonnade.model.site import Role, Server
from colonnade.onhost.release_state import Survey, Units


@dataclass(frozen=True, slots=True)
class Intent:
    """Left on every server during a deploy; the next command that finds it finishes or undoes what was begun."""

    target: str
    base: str
    """What was live before; empty on the first deploy."""
    who: str
    since: str
    migrating_on: str = ""
    """The server that runs the migration, and until when (Unix time) the migration can be at work."""
    migrating_until: float = 0

    def document(self) -> dict[str, Any]:
        return asdict(self)


@dataclass(frozen=True, slots=True)
class Worker:
    state: str
    """systemd's ActiveState."""
    restarts: int
    release: str
    """What it was started with."""


@dataclass(frozen=True, slots=True)
class Generation:
    """Workers of a server that are started and ended together."""

    release: str
    """Empty when they rest."""
    retired: bool
    """They only end what they have begun."""
    workers: Mapping[str, Worker]

    @property
    def serves(self) -> bool:
        return bool(self.release) and not self.retired

    def runs(self, release: str) -> bool:
        return self.release == release and runs(self.workers, release)


def runs(workers: Mapping[str, Worker], release: str) -> bool:
    """Returns whether each worker is active and was started with the release."""
    return all(worker.state == "active" and worker.release == release for worker in workers.values())


@dataclass(frozen=True, slots=True)
class ServerAppState:
    """One server."""

    server: Server
    current: str
    releases: Mapping[str, Mapping[str, Any]]
    generations: tuple[Generation, ...]
    processes: Mapping[str, Worker]
    intent: Intent | None
    history: tuple[Mapping[str, Any], ...]
    migrating: bool
    python: str
    machine: str

    def runs(self, release: str) -> bool:
        """Returns whether the release is current, one generation serves it, and no other release is served."""
        serving = [generation for generation in self.generations if generation.serves]
        return (
            self.current == release and len(serving) == 1 and serving[0].runs(release) and runs(self.processes, release)
        )

    @property
    def serving(self) -> int:
        """The generation that serves; the first when none does."""
        return next((number for number, generation in enumerate(self.generations) if generation.serves), 0)

    def generation_for(self, release: str, base: str) -> int:
        """Chooses the generation that runs the release already, else one that does not serve, else that of an
        interrupted deploy.
        """
        numbers = range(len(self.generations))
        runs = (number for number in numbers if self.generations[number].runs(release))
        rests = (number for number in numbers if not self.generations[number].serves)
        other = (number for number in numbers if self.generations[number].release != base)
        return next((number for choice in (runs, rests, other) for number in choice), 1)


def _workers(answer: Units) -> dict[str, Worker]:
    return {unit: Worker(*values) for unit, values in answer.items()}


def from_answer(server: Server, answer: Survey) -> ServerAppState:
    read = partial(read_document, server.name)
    return ServerAppState(
        server,
        answer["current"],
        {release: read("release.json", record) for release, record in answer["releases"].items()},
        tuple(
            Generation(generation["release"], generation["retired"], _workers(generation["workers"]))
            for generation in answer["generations"]
        ),
        _workers(answer["processes"]),
        from_fields(Intent, read("deploy.json", answer["intent"])) if answer["intent"] else None,
        tuple(read("history.jsonl", line) for line in answer["history"]),
        answer["migrating"],
        answer["python"],
        answer["machine"],
    )


@dataclass(frozen=True, slots=True)
class AppState:
    """All servers of an app that answered."""

    all: tuple[ServerAppState, ...]

    def with_release(self, role: Role) -> tuple[ServerAppState, ...]:
        return tuple(state for state in self.all if state.server.has(role))

    @property
    def intent(self) -> Intent | None:
        """Of the deploy that came to no end; the newest, should there be several.

        One that a server has kept while it was away does not count: others have finished a later one.
        """
        live = (str(line["at"]) for state in self.all for line in state.history if line["result"] == "live")
        finished = max(live, default="")
        intents = [state.intent for state in self.all if state.intent and state.intent.since >= finished]
        return max(intents, key=lambda intent: intent.since, default=None)

    @property
    def live(self) -> str:
        """What most app servers have as current; what was live before an unfinished deploy."""
        if self.intent:
            return self.intent.base
        counted = Counter(state.current for state in self.with_release(Role.APP) if state.current)
        return next((release for release, _ in counted.most_common(1)), "")

    def remaining(self, release: str) -> tuple[ServerAppState, ...]:
        """Returns the app servers that do not run the release."""
        return tuple(state for state in self.with_release(Role.APP) if not state.runs(release))

    def complete(self, release: str) -> bool:
        """Returns whether the release runs everywhere, and nothing was left unfinished."""
        return (
            not self.intent
            and not self.remaining(release)
            and all(state.current == release for state in self.with_release(Role.WEB))
        )

    @property
    def kept(self) -> dict[str, Mapping[str, Any]]:
        """Releases that every app server still has, with what is known of them."""
        apps = self.with_release(Role.APP)
        names = set.intersection(*(set(state.releases) for state in apps)) if apps else set[str]()
        return {name: _merged(state.releases[name] for state in apps) for name in sorted(names)}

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
        is_live = next(_latest_first(self.history), "") == release
        return not (is_live and self.migrated(release))

    def irreversible(self, release: str) -> bool:
        return any(state.releases.get(release, {}).get("irreversible") for state in self.all)

    def unfinished(self, release: str) -> bool:
        """Returns whether a deploy of the release came to no end."""
        return self.intent is not None and self.intent.target == release

    @property
    def history(self) -> tuple[Mapping[str, Any], ...]:
        """As the server that knows most has it; a server that was away lacks some lines."""
        return max((state.history for state in self.all), key=len, default=())


def _merged(records: Iterable[Mapping[str, Any]]) -> Mapping[str, Any]:
    result: dict[str, Any] = {}
    for record in records:
        for key, value in record.items():
            result[key] = value or result.get(key, value)
    return result


def previous(history: Iterable[Mapping[str, Any]], live: str, kept: Iterable[str]) -> str | None:
    """Returns the kept release that was live last before the live release."""
    other_releases = set(kept) - {live}
    return next((name for name in _latest_first(history) if name in other_releases), None)


def live_at(history: Iterable[Mapping[str, Any]], moment: datetime) -> str:
    """Returns the release that was live at a moment. Returns nothing if none was, or if the servers do not remember."""
    text = f"{moment:%Y-%m-%dT%H:%M:%SZ}"
    earlier = (str(line["release"]) for line in history if line["result"] == "live" and line["at"] <= text)
    return next(iter(reversed(tuple(earlier))), "")


def last_live(history: Iterable[Mapping[str, Any]], kept: Iterable[str]) -> list[str]:
    """Sorts the kept releases by when they were live, the latest first. Releases that never were live come last."""
    releases = list(kept)
    ranked = [name for name in _latest_first(history) if name in releases]
    return [*ranked, *(name for name in releases if name not in ranked)]


def irreversible_since(history: Iterable[Mapping[str, Any]], release: str) -> list[str]:
    """Returns the releases whose migration said that there is no way back, since this release was last live."""
    releases: list[str] = []
    for line in reversed(tuple(history)):
        if line["release"] == release and line["result"] == "live":
            break
        if line.get("irreversible"):
            releases.append(str(line["release"]))
    return releases


def _latest_first(history: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    lines = reversed(tuple(history))
    return iter(dict.fromkeys(str(line["release"]) for line in lines if line["result"] == "live"))
