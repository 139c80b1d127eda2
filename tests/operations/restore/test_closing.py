"""A restore opens only what it has closed. The real commands run their scripts on folders, without a database."""

import subprocess
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.cli import restore as restore_command
from colonnade.components.haproxy import acl_file
from colonnade.components.haproxy.api import FILE
from colonnade.errors import UserError
from colonnade.onhost.steps import pausing
from colonnade.onhost.steps.background import pause_mark
from colonnade.operations import caches, maintenance
from colonnade.operations.backup.recovery_target import Goal
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.dumps.room import Room
from colonnade.operations.opening.unfinished_restore import app_restore_mark
from colonnade.operations.restore import abort, one_app, restore
from colonnade.operations.restore.closing import SwitchState, servers_to_claim, servers_to_open, stays_on
from colonnade.remote import marks
from colonnade.remote.connection import Remote, Result
from tests.operations.restore.test_restore import MOMENT, TARGET, TO
from tests.spec.conftest import APP

FOLDERS = ("/etc/colonnade", "/var/lib/colonnade-drained", "/srv/colonnade")
SITE, ONE_APP = (*TO, "--yes"), (*TO, "--app", "web", "--yes")
UNDO, ABORT = ("restore", "--undo", "--yes"), ("restore", "--abort", "--yes")
ON, PAUSE, OFF = (("maintenance", *words, "--app", "web") for words in (["on"], ["on", "--pause"], ["off"]))
CLOSED, PAUSED = {"page of web"}, {"page of web", "pause of web"}


@pytest.mark.parametrize(
    ("state", "claims", "opens", "stays"),
    [
        (SwitchState(False), True, False, False),
        (SwitchState(True), False, False, True),
        (SwitchState(True, "app"), False, True, False),
        (SwitchState(True, "site"), False, False, True),
        (SwitchState(False, "app"), True, True, False),
    ],
    ids=["off", "the operator's", "this restore's", "another restore's", "interrupted after the note"],
)
def test_a_switch_belongs_to_the_command_that_has_turned_it_on(state, claims, opens, stays):
    states = {"a": state}
    assert (bool(servers_to_claim(states)), bool(servers_to_open(states, "app"))) == (claims, opens)
    assert stays_on(states, "app") == stays


class Site:
    """Three servers with the apps web and api, which have no processes."""

    def __init__(self, steps):
        self.steps, self.closed_at_swap = steps, set()
        steps.spec.write_text(steps.spec.read_text() + APP.replace("apps.web", "apps.api") + 'prefix = "/api"\n')
        for server in "abc":
            for folder in (*FOLDERS, "/srv/colonnade/web"):
                self.path(server, folder).mkdir(parents=True)

    def path(self, server, path):
        return self.steps.spec.parent / server / path.lstrip("/")

    def shell(self, remote, words, stdin=b""):
        for folder in FOLDERS:
            words = words.replace(folder, str(self.path(remote.server.name, folder)))
        done = subprocess.run(
            ["sh", "-c", f"sync() {{ :; }}; systemctl() {{ :; }}; {words}"], input=stdin, capture_output=True
        )
        return Result(done.returncode, done.stdout, done.stderr)

    def step(self, app_servers, servers, step):
        for server in servers:
            mark = self.path(server.name, pause_mark(app_servers.app.name))
            if step is pausing.pause:
                mark.touch()
            elif step is pausing.resume:
                mark.unlink(missing_ok=True)
        return {server.name: [] if step is pausing.pause else None for server in servers}

    def closed_on(self, server):
        page = self.path(server, FILE)
        closed = {f"page of {app}" for app in (page.read_text().split() if page.exists() else ())}
        return closed | ({"pause of web"} if self.path(server, pause_mark("web")).exists() else set())

    def closed(self):
        (closed,) = {frozenset(self.closed_on(server)) for server in "abc"}
        return closed

    def run(self, command, *, fails=False):
        """With `fails`, a restore ends in the step that replaces the data."""

        async def replace_data(*_):
            self.closed_at_swap = self.closed_on("a")
            if fails:
                raise UserError("a", "the connection was lost")

        self.steps.monkeypatch.setattr(restore._Restore, "replace_database", replace_data)
        self.steps.monkeypatch.setattr(one_app.NewDatabase, "swap", replace_data)
        with pytest.raises(UserError, match="connection was lost") if fails else nullcontext():
            self.steps.run(*command)


@pytest.fixture
def site(steps, monkeypatch):
    site = Site(steps)
    steps.note(Remote, "run", site.shell)
    steps.answer_marks(marks, lambda server: site.path(server, ""))
    steps.note(AppServers, "run_on", site.step)
    monkeypatch.setattr(acl_file, "admin_command", lambda socket, words: "true")
    dump = SimpleNamespace(traits=SimpleNamespace(extensions={}, locale="", size=1))
    steps.note(Room, "_measure", (1 << 30, 1 << 30))
    stand_ins = {
        restore: {"_plan": restore.RestorePlan(Goal(MOMENT), TARGET, None, []), "primary_by_files": "a"}
        | dict.fromkeys(("_record_last_commit", "discard_former_data", "update_extensions", "forget_migrations"))
        | {"await_mounts": {}, "room_warnings": []},
        abort: {"read_kept": {"a": "primary"}, "return_to_former_data": None, "await_mounts": {}},
        one_app: dict.fromkeys(("find_primary", "load_exactly", "load_cron_jobs", "forget_migrations"))
        | dict.fromkeys(("carry_runs", "carry_sequences", "mark_stale", "clear_stale")),
        one_app._AppRestore: {"confirm": [], "export": dump, "_name_undo": None},
        one_app.NewDatabase: dict.fromkeys(("_run", "_attempt", "finish")),
        maintenance: {"require_no_detached": None},
        restore_command: {"connect_and_visit": ""},
    }
    for owner, answers in stand_ins.items():
        for name, answer in answers.items():
            monkeypatch.setattr(owner, name, AsyncMock(return_value=answer))
    return site


@pytest.mark.parametrize(
    ("before", "closed"), [(OFF, set()), (ON, CLOSED), (PAUSE, PAUSED)], ids=["off", "on", "pause"]
)
@pytest.mark.parametrize(
    ("interrupted", "command"),
    [(None, SITE), (None, ONE_APP), (SITE, SITE), (ONE_APP, ONE_APP), (SITE, ABORT), (SITE, UNDO)],
    ids=["site", "app", "site again", "app again", "abort", "undo"],
)
@pytest.mark.slow
def test_a_restore_leaves_each_app_as_the_operator_has_left_it(site, before, closed, interrupted, command):
    site.run(before)
    if interrupted:
        site.run(interrupted, fails=True)
    site.run(command)
    assert site.closed_at_swap == closed | (PAUSED if command is ONE_APP else {"page of web", "page of api"})
    assert site.closed() == closed


@pytest.mark.parametrize(
    ("between", "closed"), [(OFF, set()), (ON, CLOSED), (PAUSE, PAUSED)], ids=["off", "on", "pause"]
)
@pytest.mark.parametrize("command", [SITE, ONE_APP], ids=["site", "app"])
def test_what_the_operator_switches_after_an_interruption_stays(site, command, between, closed):
    site.run(command, fails=True)
    site.run(between)
    site.run(command)
    assert site.closed() == closed


def test_a_restore_of_the_site_leaves_an_app_closed_whose_own_restore_is_unfinished(site):
    site.run(ONE_APP, fails=True)
    site.run(SITE)
    assert site.closed() == PAUSED
    site.run(ONE_APP)
    assert site.closed() == set()


def test_an_app_stays_closed_after_a_restore_that_0_6_0_has_begun(site):
    """Its mark does not say whether the operator had closed the app."""
    for server in "abc":
        site.path(server, app_restore_mark("web")).write_text("colonnade restore --to … --app web")
        site.path(server, FILE).write_text("web\n")
        site.path(server, pause_mark("web")).touch()
    site.run(ONE_APP)
    assert site.closed() == PAUSED
    assert not site.path("a", app_restore_mark("web")).exists()


@pytest.mark.parametrize(("is_repeated", "closed"), [(False, set()), (True, PAUSED)])
def test_an_app_serves_again_after_a_failure_unless_an_attempt_may_have_replaced_its_data(site, is_repeated, closed):
    if is_repeated:
        site.run(ONE_APP, fails=True)
    one_app.carry_runs.side_effect = UserError("a", "no runs")
    with pytest.raises(UserError, match="no runs"):
        site.run(ONE_APP)
    assert site.closed() == closed


def test_an_app_whose_valkey_stays_outdated_stays_in_maintenance(site, monkeypatch):
    async def replace_data(steps, _):
        return await caches.clear_stale(steps.session.site, steps.fleet, steps.session.log)

    monkeypatch.setattr(caches, "FAILOVER", 0)
    site.steps.note(caches, "try_clear_stale", lambda of_site, _: [app for app in of_site.apps if app.name == "web"])
    monkeypatch.setattr(restore._Restore, "replace_database", replace_data)
    with pytest.raises(UserError, match="web: stays in maintenance, because its Valkey"):
        site.steps.run(*SITE)
    assert site.closed() == CLOSED
