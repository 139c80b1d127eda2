"""An apply within a rotation or a takeover refuses what `apply` refuses, removes nothing, and shows pending edits."""

import asyncio
from contextlib import nullcontext
from dataclasses import asdict, replace
from datetime import UTC, datetime

import pytest

from colonnade.apply.decommission.plan import plan_removals, site_during_removal
from colonnade.apply.plan import make_plan
from colonnade.errors import UserError
from colonnade.model.spec_history import all_finished
from colonnade.operations import apply, apply_guards
from colonnade.operations.opening.stale_spec import with_this_apply
from colonnade.operations.operator import Operator
from colonnade.operations.rotate import rotate
from colonnade.operations.session import load_session
from colonnade.operations.site_state import SiteState
from colonnade.spec import load
from colonnade.spec.secrets.contents import Rotation, Secret
from colonnade.spec.secrets.rotation import begin
from colonnade.spec.secrets.store import change, open_contents, open_vault
from tests.apply.fleet import fleet_of
from tests.apply.world import carry_out, machines, read
from tests.sites import design_of
from tests.spec.conftest import ALL, APP, HEAD

FOURTH = 'app = { d = "10.0.0.14" }\n'
API = APP.replace("apps.web", "apps.api") + 'prefix = "/api"\n'
SPEC = HEAD + ALL + FOURTH + APP + API
ONE_SERVER = HEAD.replace('vip = "10.0.0.10"\n', "") + '[servers]\nall = { a = "10.0.0.11" }\n' + APP + API
ASK_SERVERS = "require_newest require_no_restore require_none_removed require_room require_same_passphrase"


class Site:
    """Servers in memory that have SPEC. `shown` has what the operator has seen, and the questions."""

    def __init__(self, steps):
        self.steps, self.shown = steps, []
        steps.spec.write_text(SPEC)
        loaded = load(steps.spec)
        open_vault(loaded, datetime.now(UTC))
        self.before = design_of(loaded.site)
        world = machines(self.before)
        carry_out(make_plan(self.before, read(world)), world)
        record = {"colonnade": "", "spec": "", "history": [*map(asdict, all_finished(with_this_apply(loaded, ())))]}
        self.actual = {
            name: replace(a, manifest={**a.manifest, "last_apply": record}) for name, a in read(world).items()
        }
        for name in (*ASK_SERVERS.split(), "require_ready_servers"):
            steps.note(apply_guards, name)
        steps.note(apply_guards, "review_data", lambda session, state, plan, intent: (plan, []))
        steps.note(apply, "read_warnings", ())
        steps.note(apply, "execute")
        steps.monkeypatch.setattr(apply, "read_site_state", lambda session: nullcontext(self.state(session.site)))

    def state(self, site):
        target, transition = design_of(site), design_of(site_during_removal(site, self.actual))
        removals = plan_removals(transition, target, self.actual)
        return SiteState(fleet_of(self.before), target, self.actual, {}, transition, removals, "")

    def session(self, text):
        self.steps.spec.write_text(text)
        show = self.shown.append
        operator = Operator(show, show, lambda preview: show("the plan"), lambda plan: show("the summary"))
        return load_session(self.steps.spec, None, operator)

    def interrupted_rotation(self, text):
        session, now = self.session(text), datetime.now(UTC)
        change(session.loaded, lambda old: begin(old, Rotation(secret=Secret.CA, began=now), session.site, now))
        return self.session(text)


@pytest.fixture
def site(steps):
    return Site(steps)


@pytest.mark.parametrize(
    ("spec", "problem"),
    [
        (ONE_SERVER, "a site of 4 servers cannot shrink to one"),
        (SPEC.replace("10.0.0.12", "10.0.0.22"), "b: is a member of the site at 10.0.0.12, and cannot move"),
        (SPEC.replace("10.0.0.14", "10.0.0.24"), "d: is a member of the site at 10.0.0.14, and cannot move"),
        (SPEC.replace(FOURTH, ""), "the spec removes the server d,"),
        (SPEC.replace(FOURTH, FOURTH.replace("app", "web")), "the spec removes a role of d,"),
        (SPEC.replace(API, ""), "the spec removes the app api,"),
    ],
    ids=["one server", "address in etcd", "other address", "server", "role", "app"],
)
def test_a_resumed_rotation_refuses_before_its_question_and_so_does_its_apply(site, spec, problem):
    session = site.interrupted_rotation(spec)
    before = open_contents(session.loaded)
    with pytest.raises(UserError, match=problem):
        asyncio.run(rotate.rotate(session, Secret.CA))
    with pytest.raises(UserError, match=problem):
        asyncio.run(apply.apply_under_lock(session))
    assert not site.shown
    assert not {"site_lock", "execute"} & set(site.steps.events)
    assert open_contents(session.loaded) == before


def test_apply_itself_removes_a_server_after_its_question(site):
    site.steps.note(apply_guards, "has_other_records", False)
    asyncio.run(apply.apply(site.session(SPEC.replace(FOURTH, ""))))
    assert site.shown == ["the plan", "Apply?"]
    assert "execute" in site.steps.events


@pytest.mark.parametrize("field", ["colonnade", "recorded_by"], ids=["finished", "interrupted"])
def test_the_apply_of_a_newer_colonnade_is_undone_only_with_overwrite(site, field):
    site.steps.note(apply_guards, "has_other_records", False)
    manifest = site.actual["b"].manifest
    manifest["last_apply"] = {**manifest["last_apply"], field: "10.0.0"}
    session = site.session(SPEC + "drain = 77\n")
    for refused in (apply.apply(session, yes=True), apply.apply_under_lock(session)):
        with pytest.raises(UserError, match=r"was applied by colonnade 10\.0\.0, and this is the older"):
            asyncio.run(refused)
    assert "execute" not in site.steps.events
    asyncio.run(apply.apply(session, apply_guards.Allowed(overwrite=True)))
    assert "colonnade 10.0.0" in site.shown[0]
    assert "execute" in site.steps.events


def test_an_upgrade_that_changes_no_file_is_still_applied_and_a_downgrade_refused(site):
    """Without the apply's record, the site would go on refusing this version's commands."""
    site.steps.note(apply_guards, "has_other_records", False)
    session, manifest = site.session(SPEC), site.actual["b"].manifest
    assert not site.state(session.site).plan().changes
    manifest["last_apply"] = {**manifest["last_apply"], "colonnade": "10.0.0"}
    with pytest.raises(UserError, match="this is the older"):
        asyncio.run(apply.apply(session, yes=True))
    manifest["last_apply"]["colonnade"] = "0.7.0"
    assert [change.server for change in asyncio.run(apply.apply(session, yes=True)).plan.changes] == ["b"]
    assert "execute" in site.steps.events


def test_a_resumed_rotation_shows_pending_edits_before_its_only_question(site):
    session = site.interrupted_rotation(SPEC + "drain = 77\n")
    asyncio.run(rotate.rotate(session, Secret.CA))
    edits = "the pending edits of the spec to shop: apps.api.drain"
    assert site.shown[:2] == [f"This also applies {edits}", "the plan"]
    assert site.shown.count("Go on?") == 1
    assert site.shown.index("Go on?") < site.shown.index(f"applying {edits}")
    assert open_contents(session.loaded).rotation is None
