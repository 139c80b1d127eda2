"""Two operators run the real `apply` against servers that keep only its records. Neither undoes the other unawares."""

import asyncio
import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from tempfile import mkdtemp
from types import SimpleNamespace

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from colonnade.errors import UserError
from colonnade.model.plan import Change, Plan
from colonnade.model.revision import revision_text
from colonnade.operations import apply as applying
from colonnade.operations import apply_guards
from colonnade.operations.opening import last_apply, lock, opening, secrets_revision
from colonnade.operations.operator import Operator
from colonnade.operations.rotate import accept_older
from colonnade.operations.session import Session, load_session
from colonnade.operations.site_state import SiteState
from colonnade.spec.secrets.merge_file import merge_file
from colonnade.spec.secrets.store import open_contents, open_vault, set_secret
from tests.apply.fleet import fleet_of
from tests.apply.world import machines, read

PLAN = Plan((), (Change("a", "base", "change", "/etc/hosts"),))
CHECKS = "require_no_restore require_same_passphrase require_room require_bucket require_distinct_ports"


class Servers:
    """`live` has the variables and secrets that have reached a server."""

    def __init__(self, steps):
        self.loaded = load_session(steps.spec, None).loaded
        open_vault(self.loaded, datetime.now(UTC))
        self.design = load_session(steps.spec, None).known_design()
        self.blank, self.fleet = read(machines(self.design)), fleet_of(self.design)
        self.reset()
        patch = steps.monkeypatch.setattr
        for name in (*CHECKS.split(), "require_ready_servers"):
            steps.note(apply_guards, name)
        steps.note(applying, "fetch_programs")
        steps.note(applying, "read_warnings", ())
        steps.note(apply_guards, "review_data", lambda session, state, plan, intent: (plan, []))
        steps.note(applying.Execution, "run", lambda _: self.execute())
        steps.note(lock, "require_no_restore")
        steps.around(lock, "majority_lock")
        steps.note(secrets_revision, "revisions", lambda _: self.revisions)
        steps.note(accept_older, "_revisions", lambda _: self.revisions)
        steps.note(last_apply, "ask", lambda remote, _: self.records.get(remote.server.name))
        patch(last_apply, "follow", self.record)
        patch(opening, "site_lock", lock.site_lock)
        patch(applying, "read_site_state", lambda _: nullcontext(self.state()))
        patch(SiteState, "plan", lambda _: self.plan)

    def reset(self):
        self.records, self.revisions, self.live, self.plan = {}, {}, {}, PLAN

    def state(self):
        actual = {
            name: replace(server, manifest={**server.manifest, "last_apply": self.records.get(name)})
            for name, server in self.blank.items()
        }
        return SiteState(self.fleet, self.design, actual, {}, self.design, (), "digest")

    async def record(self, remote, *_, steps):
        self.records[remote.server.name] = json.loads(json.dumps(steps[0]["last_apply"]))

    def execute(self):
        session, fails = self.running
        self.revisions = {**self.revisions, **dict.fromkeys("a" if fails else "abc", revision_text(session.vault))}
        self.live = {**session.loaded.written["env"], **dict(session.vault.values)}
        return {"b": UserError("b", "the connection was lost")} if fails else {}


class Checkout:
    """An operator's folder, outside git."""

    def __init__(self, servers):
        folder = Path(mkdtemp(dir=servers.loaded.path.parent))
        self.servers, self.env = servers, {}
        self.loaded = replace(servers.loaded, path=folder / "colonnade.toml", secrets_path=folder / "secrets.age")
        shutil.copy(servers.loaded.secrets_path, self.loaded.secrets_path)

    def session(self, **operator):
        loaded = replace(self.loaded, written={"name": "shop", "env": dict(self.env)})
        return Session(loaded, open_contents(loaded).vault(datetime.now(UTC)), Operator(**operator))

    def apply(self, *, fails=False, meanwhile=lambda: None):
        """`meanwhile` runs after the plan is printed, and before the lock is taken."""

        def pause(_):
            with ThreadPoolExecutor(1) as thread:
                thread.submit(meanwhile).result()
            self.servers.running = session, fails

        session = self.session(show_summary=pause)
        asyncio.run(applying.apply(session, yes=True))


@pytest.fixture
def team(steps):
    servers = Servers(steps)
    team = SimpleNamespace(servers=servers, ada=Checkout(servers), bob=Checkout(servers))
    team.ada.apply()
    return team


def test_an_apply_that_waited_before_the_lock_does_not_undo_a_colleague(team):
    team.ada.env["RULE"] = "deny"
    with pytest.raises(UserError, match="changed since this plan was made"):
        team.bob.apply(meanwhile=team.ada.apply)
    assert team.servers.live["RULE"] == "deny"


def test_an_apply_that_failed_midway_is_protected(team):
    team.ada.env["RULE"] = "deny"
    with pytest.raises(UserError, match="connection was lost"):
        team.ada.apply(fails=True)
    with pytest.raises(UserError, match=r"(?s)lacks changes.*did not finish.*env\.RULE"):
        team.bob.apply()
    team.ada.apply()
    with pytest.raises(UserError, match="lacks changes") as caught:
        team.bob.apply()
    assert "did not finish" not in str(caught.value)


def test_a_failed_apply_is_not_the_last_complete_apply(team):
    team.servers.reset()
    with pytest.raises(UserError, match="connection was lost"):
        team.ada.apply(fails=True)
    assert team.servers.records["a"]["spec"] == ""
    team.ada.apply()
    team.servers.records["a"]["colonnade"] = "0.3.0"
    with pytest.raises(UserError, match="connection was lost"):
        team.ada.apply(fails=True)
    assert (team.servers.records["a"]["colonnade"], team.servers.records["a"]["spec"]) == ("0.3.0", "digest")


def test_a_failed_apply_that_changed_nothing_can_be_taken_back(team):
    team.ada.env["RULE"] = "deny"
    with pytest.raises(UserError, match="connection was lost"):
        team.ada.apply(fails=True)
    team.ada.env.clear()
    team.servers.plan = replace(PLAN, changes=())
    team.ada.apply()
    team.servers.plan = PLAN
    team.bob.apply()
    assert "RULE" not in team.servers.live


def test_a_resumed_rotation_does_not_undo_a_colleague(team):
    team.ada.env["RULE"] = "deny"
    team.ada.apply()
    with pytest.raises(UserError, match="lacks changes"):
        asyncio.run(applying.apply_under_lock(team.bob.session()))


def test_an_accepted_file_replaces_a_lost_file(team):
    set_secret(team.ada.loaded, "MAIL", "first")
    team.ada.apply()
    set_secret(team.ada.loaded, "MAIL", "on one server")
    with pytest.raises(UserError, match="connection was lost"):
        team.ada.apply(fails=True)
    set_secret(team.bob.loaded, "MAIL", "of bob")
    with pytest.raises(UserError, match="it lacks the change of"):
        team.bob.apply()
    asyncio.run(accept_older.accept_older(team.bob.session(), yes=True))
    team.bob.apply()
    assert team.servers.live["MAIL"] == "of bob"
    with pytest.raises(UserError, match="older than the last one"):
        team.ada.apply()


MOVES = ("set", "edit", "pull", "apply", "apply", "fail", "race")


@pytest.mark.slow
@settings(max_examples=40, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.lists(st.tuples(st.booleans(), st.sampled_from(MOVES)), min_size=6, max_size=14))
def test_what_has_reached_a_server_stays_in_any_order(team, moves):
    """Each edit adds a name, so an apply that takes a name away has undone an edit."""
    servers = team.servers
    servers.reset()
    ada, bob, names = Checkout(servers), Checkout(servers), set()

    def try_apply(checkout, **options):
        with suppress(UserError):
            checkout.apply(**options)
        assert names <= servers.live.keys()
        names.update(servers.live)

    for number, (is_ada, move) in enumerate(moves):
        own, other = (ada, bob) if is_ada else (bob, ada)
        if move == "set":
            set_secret(own.loaded, f"SECRET_{number}", "x")
        elif move == "edit":
            own.env[f"VARIABLE_{number}"] = "x"
        elif move == "pull":
            pull(own, other)
        elif move == "race":
            try_apply(own, meanwhile=lambda other=other: try_apply(other))
        else:
            try_apply(own, fails=move == "fail")
    pull(ada, bob)
    ada.apply()
    edits = {
        f"{'SECRET' if move == 'set' else 'VARIABLE'}_{n}" for n, (_, move) in enumerate(moves) if move in MOVES[:2]
    }
    assert servers.live.keys() - {"BACKUP_PASSPHRASE"} == edits


def pull(own, other):
    own.env |= other.env
    merge_file(own.loaded, other.loaded.secrets_path)
