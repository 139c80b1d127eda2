"""Operations without servers: each step that would ask one is noted instead."""

from contextlib import asynccontextmanager
from inspect import iscoroutinefunction
from unittest.mock import AsyncMock

import pytest

from colonnade.cli.main import build
from colonnade.model.verbs import VERBS
from colonnade.onhost.lib import manifest
from colonnade.onhost.steps import lock, release_state
from colonnade.operations.deploy.visitors.visitor_log import VisitorLog
from colonnade.operations.opening import opening
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.spec.conftest import ALL, APP, HEAD


class Steps:
    def __init__(self, monkeypatch, capsys, spec):
        self.monkeypatch, self.capsys, self.spec = monkeypatch, capsys, spec
        self.events = []

    def note(self, owner, name, answer=None, label=None):
        """Replaces a function. `answer` and `label` may be functions of its arguments; an error is raised."""

        def call(*arguments, **_):
            self.events.append(label(*arguments) if label else name)
            if isinstance(answer, Exception):
                raise answer
            return answer(*arguments) if callable(answer) else answer

        async def call_later(*arguments, **_):
            return call(*arguments)

        self.monkeypatch.setattr(owner, name, call_later if iscoroutinefunction(getattr(owner, name)) else call)

    def answer_marks(self, module, root_of):
        """Runs the module's steps for marks in this process. `root_of` returns the folder that is a server's `/`."""

        async def ask(remote, step, *arguments):
            def moved(value):
                if isinstance(value, dict):
                    return {moved(path): kind for path, kind in value.items()}
                return f"{root_of(remote.server.name)}{value}" if str(value).startswith("/") else value

            with self.monkeypatch.context() as patch:
                for owner, name in (
                    (release_state, "ROOT"),
                    (release_state, "LOCK"),
                    (lock, "PATH"),
                    (manifest, "MANIFEST"),
                ):
                    patch.setattr(owner, name, moved(getattr(owner, name)))
                return step(*map(moved, arguments))

        self.monkeypatch.setattr(module, "ask", ask)

    def around(self, owner, name, value=None):
        """Replaces an asynchronous context manager."""

        @asynccontextmanager
        async def context(*_, **__):
            self.events.append(name)
            try:
                yield value
            finally:
                self.events.append(f"end {name}")

        self.monkeypatch.setattr(owner, name, context)

    def connect(self, module):
        @asynccontextmanager
        async def open_fleet(servers, access):
            yield Fleet({server.name: Remote(server, None, sudo=False) for server in servers})

        self.monkeypatch.setattr(module, "open_fleet", open_fleet)

    def run(self, verb, *words):
        """What the command prints on standard output."""
        build({verb: VERBS[verb]})([verb, *words, "-f", str(self.spec)], standalone_mode=False)
        return self.capsys.readouterr().out


@pytest.fixture
def steps(monkeypatch, capsys, tmp_path):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    spec = tmp_path / "colonnade.toml"
    spec.write_text(HEAD + ALL + APP)
    steps = Steps(monkeypatch, capsys, spec)
    steps.connect(opening)
    monkeypatch.setattr(opening, "read_unfinished", AsyncMock(return_value=[]))
    monkeypatch.setattr(opening, "read_history", AsyncMock(return_value=()))
    monkeypatch.setattr(VisitorLog, "read", AsyncMock(return_value=[]))
    steps.around(opening, "site_lock")
    steps.around(opening, "recorded_run")
    steps.note(Remote, "run", Result(0, b"done\n", b""), lambda remote, words, *_: f"{remote.server.name}: {words}")
    return steps
