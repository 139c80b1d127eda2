"""An operation shows all that it will do and asks once. What needs more than was confirmed is refused."""

import asyncio
from contextlib import nullcontext
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.cli import deploy as deploy_command
from colonnade.cli import scale as scale_command
from colonnade.cli.common import session as cli_session
from colonnade.errors import Exit, UserError
from colonnade.operations import apply, apply_guards, scale
from colonnade.operations.deploy import deploy, preflight
from colonnade.operations.deploy.record.step_back import StepBack
from colonnade.operations.operator import Operator
from colonnade.operations.recover import recover
from colonnade.operations.recover.decide import Action, Step
from colonnade.operations.recover.state import State
from tests.operations.test_apply_guards import SPEC, Site

OLDER = StepBack("this checkout lacks commit 1", "git pull", "Deploy without that commit?")
PLAN = "the plan"


class Terminal(Site):
    """A site in memory, and an operator who says yes, but `answer` to an offer. Questions are among the events."""

    def __init__(self, steps):
        super().__init__(steps)
        self.answer, self.differences, self.step_back, self.while_thinking = True, [], None, lambda: None
        patch, events = steps.monkeypatch.setattr, steps.events
        patch("sys.stdin", SimpleNamespace(isatty=lambda: True))
        patch("typer.confirm", self._confirm)
        patch(cli_session, "as_text", lambda *_: events.append(PLAN) or "")
        steps.note(apply_guards, "has_other_records", False)
        steps.note(scale, "_require_no_restore")
        self.app_state = SimpleNamespace(all=(), live="r0")
        survey = AsyncMock(return_value=self.app_state)
        servers = SimpleNamespace(survey_of=AsyncMock(), survey=survey, apps=(), webs=["a"], fleet=None)
        servers.require_packages, servers.app = lambda _: None, SimpleNamespace(spec_name="web")
        bundle = SimpleNamespace(release="r1", private=())
        patch(deploy_command, "bundles", lambda _, apps: [(app, bundle) for app in apps])
        releases = SimpleNamespace(servers=servers)
        for module in (deploy, preflight):
            patch(module, "open_apps", lambda *given: nullcontext([releases] * len(given[2])))
        patch(preflight, "_differences", lambda *given: [] if given[3] else self.differences)
        patch(preflight, "older_checkout", lambda *_: self.step_back)
        patch(deploy, "replace", lambda *_, **__: None)
        steps.around(deploy, "recorded_run", SimpleNamespace())
        steps.note(deploy, "make_live", "r1", lambda *_: "deploy")
        steps.note(deploy, "save_in_bucket")

    def _confirm(self, question, **_):
        self.steps.events.append(question)
        self.while_thinking()
        return self.answer

    def run(self, *words):
        self.steps.run(*words)
        return self.seen

    @property
    def seen(self):
        return [event for event in self.steps.events if event in (PLAN, "execute", "deploy") or event.endswith("?")]


@pytest.fixture
def terminal(steps):
    return Terminal(steps)


def test_a_second_question_is_refused_and_not_asked():
    asked = []
    operator = Operator(confirm=asked.append)
    asyncio.run(operator.ask("First?"))
    with pytest.raises(UserError, match="colonnade recover") as refusal:
        asyncio.run(operator.ask("Second?", again="colonnade recover"))
    assert (asked, refusal.value.exit_code) == (["First?"], Exit.NEEDS_CONFIRMATION)


def test_scale_shows_the_plan_before_it_writes_the_spec(terminal):
    terminal.answer = False
    with pytest.raises(UserError, match="not confirmed"):
        terminal.run("scale", "web.workers=5")
    assert (terminal.seen, terminal.steps.spec.read_text()) == ([PLAN, "Write colonnade.toml and apply it?"], SPEC)
    terminal.answer = True
    terminal.steps.events.clear()
    assert terminal.run("scale", "web.workers=5") == [PLAN, "Write colonnade.toml and apply it?", "execute"]
    assert "workers = 5" in terminal.steps.spec.read_text()


def test_scale_without_a_terminal_refuses_before_it_connects(terminal):
    terminal.steps.monkeypatch.setattr("sys.stdin", SimpleNamespace(isatty=lambda: False))
    terminal.steps.note(apply, "read_site_state", AssertionError("a server was asked"))
    with pytest.raises(UserError, match="confirmation required"):
        scale_command.scale(["web.workers=5"], file=terminal.steps.spec)


@pytest.mark.parametrize("words", [("scale", "web.workers=5"), ("deploy", "--apply")])
def test_a_plan_that_has_changed_during_the_question_is_not_applied(terminal, words):
    terminal.steps.spec.write_text(SPEC + "drain = 77\n")
    terminal.while_thinking = lambda: terminal.actual.update(a=replace(terminal.actual["a"], files={}))
    with pytest.raises(UserError, match=r"(?s)have changed since this plan.*colonnade apply"):
        terminal.run(*words)
    assert not {"execute", "deploy"} & set(terminal.seen)


@pytest.mark.parametrize(
    ("options", "step_back", "answer", "seen"),
    [
        (["--apply"], None, True, [PLAN, "Apply and deploy?", "execute"]),
        (["--apply"], OLDER, True, [PLAN, "Apply, and deploy without that commit?", "execute"]),
        (["--apply", "--yes", "--overwrite"], OLDER, True, ["execute"]),
        ([], None, True, [PLAN, "Apply this together with the release?", "execute"]),
        ([], None, False, [PLAN, "Apply this together with the release?"]),
        ([], OLDER, True, [OLDER.question]),
    ],
)
def test_a_deploy_of_two_apps_with_changed_settings_asks_once(terminal, options, step_back, answer, seen):
    terminal.steps.spec.write_text(SPEC + "drain = 77\n")
    terminal.differences, terminal.step_back, terminal.answer = ["drain"], step_back, answer
    assert terminal.run("deploy", *options) == [*seen, "deploy", "deploy"]


@pytest.mark.parametrize("options", [["--yes"], ["--yes", "--apply"]])
def test_yes_does_not_undo_a_live_commit(terminal, options):
    terminal.step_back = OLDER
    with pytest.raises(UserError, match=r"(?s)lacks commit 1; nothing was deployed.*--overwrite"):
        terminal.run("deploy", *options)
    assert terminal.seen == []


def test_a_commit_that_a_colleague_deploys_during_the_question_is_not_undone(terminal):
    terminal.steps.spec.write_text(SPEC + "drain = 77\n")
    terminal.while_thinking = lambda: setattr(terminal, "step_back", OLDER)
    with pytest.raises(UserError, match="more than you have confirmed"):
        terminal.run("deploy", "--apply")
    assert terminal.seen == [PLAN, "Apply and deploy?", "execute"]


def test_an_apply_that_would_be_refused_is_not_offered(terminal):
    terminal.differences = ["drain"]
    terminal.steps.note(apply_guards, "require_newest", UserError("", "the secrets are older"))
    assert terminal.run("deploy") == ["Deploy without them?", "deploy", "deploy"]


@pytest.mark.parametrize(
    ("later", "is_taken"),
    [(Action.START_PATRONI, True), (Action.WITHOUT_REPLICA, False), (Action.REJOIN_ETCD, False)],
)
def test_a_recovery_takes_no_risky_step_that_its_question_has_not_shown(terminal, later, is_taken):
    steps, left = terminal.steps, [Step(action, ("a",), "found", "act") for action in (Action.START_ETCD, later)]
    steps.connect(recover)
    steps.around(recover, "recorded_run")
    steps.around(recover, "site_lock")
    steps.note(recover, "try_clear_stale")
    steps.note(recover, "clear_stale", [])
    steps.note(recover, "read_state", State((), (), None, 2, 3))
    steps.note(recover, "next_step", lambda *_: left[0] if left else None)
    steps.note(recover.Repair, "carry_out", lambda *_: left.pop(0))
    steps.note(recover.Recovery, "_committing_primary", "a")
    session = cli_session.open_session(steps.spec, None)
    with nullcontext() if is_taken else pytest.raises(UserError, match="colonnade recover --lost c"):
        asyncio.run(recover.recover(session, ["c"]))
    assert (terminal.seen, not left) == (["Go on?"], is_taken)
    # The next run asks about that step.
    asyncio.run(recover.recover(cli_session.open_session(steps.spec, None), ["c"]))
    assert not left
