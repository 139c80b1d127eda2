"""The builds of a trial: one at a time, and that of a front end only after an edit that can affect it."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from posixpath import relpath

from colonnade.build import front_end
from colonnade.build.archive import Member
from colonnade.build.bundle import Bundle
from colonnade.build.cache import digests
from colonnade.build.source_tree import Source, read_source
from colonnade.build.uploads import kept_folders
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.operations.deploy.access.connect import bundles
from colonnade.operations.session import Session

PYTHON_FILE = re.compile(
    r"\.pyi?$|(^|/)(requirements[^/]*(/[^/]+)?\.(txt|in)|(uv|poetry|pdm|Pipfile)\.lock|Pipfile|(pyproject|pylock)\.toml)$"
)
RUNS_PYTHON = re.compile(r"\b(python[\d.]*|uvx?|pip[3x]?|pipenv|poetry|pdm|django-admin|flask)\b|\.py\b")

Digests = Mapping[str, tuple[bool, str]]
"""By the name of a file: whether it is executable, and its SHA-256."""
Bundles = list[tuple[App, Bundle]]


@dataclass(frozen=True)
class Inputs:
    """The command and the files on which the output of `build` depends."""

    command: str
    files: Digests
    """Named from the app's folder, so a file beside that folder begins with `../`."""

    @classmethod
    def of(cls, app: App, source: Source) -> Inputs:
        workspace = front_end.Workspace.of(app, source)
        files = _by_name((*workspace.files, *workspace.variables))
        return cls(str(app.build), {relpath(name, workspace.inside): digest for name, digest in files.items()})

    def changed_since(self, earlier: Inputs) -> set[str]:
        return {name for name, _ in self.files.items() ^ earlier.files.items()}

    def build_like(self, earlier: Inputs) -> bool:
        """Returns whether nothing has changed, or only Python for a command that is not Python."""
        changed = self.changed_since(earlier)
        is_python_alone = all(map(PYTHON_FILE.search, changed)) and not RUNS_PYTHON.search(self.command)
        return self.command == earlier.command and (is_python_alone or not changed)


class FrontEnds:
    """Remembers the last output of each app's `build`."""

    def __init__(self) -> None:
        self._last: dict[str, tuple[Inputs, front_end.Built]] = {}
        self.wanted: Mapping[str, Inputs] | None = None
        """By app, while a newer round waits: a build that is of no use to that round ends."""

    def build(self, app: App, source: Source, cache: Path, log: Callable[[str], None]) -> front_end.Built:
        """Returns the app's front end: a reused build if there is one, or else a new build, which it remembers."""
        inputs = Inputs.of(app, source)
        if reused := self._reused(app, inputs, source, log):
            return reused

        def is_wanted() -> bool:
            wanted = self.wanted
            return wanted is None or (app.name in wanted and wanted[app.name].build_like(inputs))

        built = front_end.run_build(app, source, cache, log, is_wanted)
        self._last[app.name] = (inputs, built)
        return built

    def _reused(self, app: App, inputs: Inputs, source: Source, log: Callable[[str], None]) -> front_end.Built | None:
        """Returns the last output with the edited files, unless `build` has written to one of them."""
        if app.name not in self._last:
            return None
        earlier, (folder, output) = self._last[app.name]
        changed = inputs.changed_since(earlier)
        written = _by_name(member for member in output if member.name in changed)
        is_untouched = all(
            written.get(name) == earlier.files.get(name) for name in changed if not name.startswith("../")
        )
        if not (changed and is_untouched and inputs.build_like(earlier)):
            return None
        log(f"{app.spec_name}: only Python has changed, so try keeps the output of {app.build}")
        edited = (member for member in source.members if member.name in changed)
        members = (*(member for member in output if member.name not in changed), *edited)
        return folder, tuple(sorted(members, key=lambda member: member.name))


class Builds:
    """A build runs in a thread, which outlives a round that is cancelled."""

    def __init__(self) -> None:
        self._front_ends = FrontEnds()
        self._thread: asyncio.Task[Bundles | UserError] | None = None
        self._is_early = False

    def begin_early(self, session: Session) -> None:
        """Begins the build of the first round."""
        self._thread, self._is_early = self._begin(session), True

    async def for_round(self, session: Session) -> Bundles:
        """Builds the apps, after the build of a cancelled round has ended. That build's front end may be killed."""
        if self._thread and not (self._is_early or self._thread.done()):
            self._front_ends.wanted = await asyncio.to_thread(_read_inputs, session.site.apps)
            await asyncio.wait([self._thread])
        if not (self._thread and self._is_early):
            self._thread = self._begin(session)
        self._is_early = False
        if isinstance(result := await asyncio.shield(self._thread), UserError):
            raise result
        return result

    def _begin(self, session: Session) -> asyncio.Task[Bundles | UserError]:
        self._front_ends.wanted = None
        return asyncio.create_task(asyncio.to_thread(self._build, session))

    def cancel(self) -> None:
        self._front_ends.wanted = {}

    def _build(self, session: Session) -> Bundles | UserError:
        """Builds the bundles of all apps. Returns a `UserError` instead of raising it."""
        # The thread has a context of its own.
        front_end.builder.set(self._front_ends.build)
        try:
            return bundles(session, session.site.apps)
        except UserError as error:
            return error


def _read_inputs(apps: Iterable[App]) -> dict[str, Inputs]:
    """Returns the build inputs of each app that has `build`, and skips apps whose source cannot be read."""
    inputs = {}
    for app in (app for app in apps if app.build):
        # The next build reports it.
        with suppress(UserError):
            inputs[app.name] = Inputs.of(app, read_source(app.path, *kept_folders(app)))
    return inputs


def _by_name(members: Iterable[Member]) -> Digests:
    return {name: (is_executable, digest) for name, is_executable, digest in digests(members)}
