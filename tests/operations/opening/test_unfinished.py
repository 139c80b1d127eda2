"""An operation warns of what others have left unfinished."""

import asyncio
import json
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from colonnade.errors import UserError
from colonnade.model.partner import Partner
from colonnade.observe import standby, unfinished_changes
from colonnade.observe.standby import refusal
from colonnade.observe.status import judge
from colonnade.onhost.lib import manifest
from colonnade.onhost.lib.files import exclusive
from colonnade.operations.opening import opening, unfinished
from colonnade.operations.opening.lock import holder
from colonnade.operations.operator import Operator
from colonnade.operations.session import load_session
from colonnade.operations.status_report import StatusReport, beginning_with
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.spec.secrets.contents import Rotation, Secret
from colonnade.spec.secrets.rotation import begin
from colonnade.spec.secrets.store import change
from tests.readings import all_well
from tests.sites import example

MARKS = {
    "etc/colonnade/unfinished-restore": "colonnade restore --undo",
    "etc/systemd/system/patroni.service.d/90-unfinished-recovery.conf": "",
    "var/lib/colonnade-patch": "",
    "srv/colonnade/web/deploy.json": '{"verb": "deploy"}',
    "srv/colonnade/removed/deploy.json": "{}",
    "etc/colonnade/unfinished-restore-of-web.colonnade-new": "colonnade rest",
}


@pytest.fixture
def warnings(steps, monkeypatch, tmp_path):
    async def open_and_close(verb):
        lines = []
        async with opening.open_operation(load_session(steps.spec, None, Operator(lines.append)), verb):
            return lines

    monkeypatch.setattr(opening, "read_unfinished", unfinished.read_unfinished)
    steps.answer_marks(unfinished_changes, lambda server: tmp_path / server)
    return lambda verb: asyncio.run(open_and_close(verb))


def test_a_site_without_marks_has_none(warnings):
    assert warnings("drain") == []


def test_a_command_withdraws_the_candidate_of_an_earlier_command_first(warnings, tmp_path):
    leases = tmp_path / "b/var/lib/colonnade-leases"
    leases.mkdir(parents=True)
    for name in ("colonnade-back-generation-web", "colonnade-back-0123456789ab"):
        (leases / name).write_text('rm "$0"')
    warnings("undrain")
    assert [lease.name for lease in leases.iterdir()] == ["colonnade-back-0123456789ab"]


def test_each_is_named_with_its_command(steps, warnings, tmp_path):
    for name, text in MARKS.items():
        (tmp_path / "b" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "b" / name).write_text(text)
    session, now = load_session(steps.spec, None), datetime.now(UTC)
    change(session.loaded, lambda old: begin(old, Rotation(secret=Secret.CA, began=now), session.site, now))
    assert warnings("drain") == [
        "warning: a restore is unfinished: colonnade restore --undo",
        "warning: a recovery is unfinished: colonnade recover",
        "warning: the patch of b is unfinished: colonnade patch",
        "warning: a deploy of web is unfinished: colonnade deploy --app web",
        "warning: the rotation of the site's CA is unfinished: colonnade secrets rotate ca",
    ]
    assert not any("deploy" in line for line in warnings("rollback"))


def mark(tmp_path, name, text):
    (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / name).write_text(text)


def fleet_of(session):
    return Fleet({server.name: Remote(server, None, sudo=False) for server in session.site.servers})


def read_abandoned(session):
    marks = asyncio.run(unfinished_changes.read_site_marks(session.site, fleet_of(session)))
    return unfinished.abandoned(session, marks)


def test_status_begins_with_what_no_command_is_at_work_on_and_changes_nothing(steps, warnings, tmp_path):
    session, lease = load_session(steps.spec, None), "b/var/lib/colonnade-leases/colonnade-back-generation-web"
    mark(tmp_path, lease, 'rm "$0"')
    mark(tmp_path, "b/etc/colonnade/unfinished-restore-of-web", "colonnade restore --app web")
    mark(tmp_path, "a/run/colonnade.lock", holder("restore"))
    with exclusive(str(tmp_path / "a/run/colonnade.lock"), 0):
        assert read_abandoned(session) == []

    (abandoned,) = read_abandoned(session)
    site = example("trio")
    healthy = replace(judge(site, all_well(site), ()), reasons=("another reason",))
    status = beginning_with(StatusReport(healthy), [abandoned]).status
    assert status.reasons == ("a restore is unfinished: colonnade restore --app web", "another reason")
    assert (healthy.verdict, status.verdict) == ("serving", "degraded")
    assert abandoned.as_finding(site).severity == "error"
    assert (tmp_path / lease).exists()


def test_status_names_an_apply_that_has_finished_on_no_server(steps, warnings, tmp_path):
    def record(server, number, finished):
        last_apply = {"history": [{"number": number, "finished": finished}]}
        mark(tmp_path, f"{server}{manifest.MANIFEST}", json.dumps({"last_apply": last_apply}))

    session = load_session(steps.spec, None)
    record("a", 6, True)
    record("b", 7, False)
    assert list(map(str, read_abandoned(session))) == ["an apply is unfinished: colonnade apply"]
    mark(tmp_path, "a/run/colonnade.lock", holder("scale"))
    with exclusive(str(tmp_path / "a/run/colonnade.lock"), 0):
        assert read_abandoned(session) == []
    record("a", 7, True)
    assert read_abandoned(session) == []


def test_a_deploy_waits_until_the_database_of_a_takeover_runs(steps, warnings, tmp_path):
    session = load_session(steps.spec, None)
    site = replace(session.site, partner=Partner("old", None, (), True, None, ""))
    session = replace(session, loaded=replace(session.loaded, site=site))

    async def deploy():
        async with opening.open_operation(session, "deploy"):
            return "goes on"

    mark(tmp_path, "b/etc/colonnade/unfinished-takeover", "begun")
    with pytest.raises(UserError, match=r"(?s)a takeover is unfinished; nothing was changed.*colonnade take-over"):
        asyncio.run(deploy())
    mark(tmp_path, "b/etc/colonnade/unfinished-takeover", "database-runs")
    assert asyncio.run(deploy()) == "goes on"


@pytest.mark.parametrize(
    ("stage", "hint"),
    [
        (None, "run the command without -e"),
        ("begun", "colonnade take-over"),
        ("hands-over", "run take-over without -e"),
    ],
)
def test_a_standby_sends_nobody_to_its_partner_during_a_takeover(steps, stage, hint):
    steps.note(standby, "ask", stage)
    assert asyncio.run(refusal(fleet_of(load_session(steps.spec, None)), "old", "without -e")).hint.startswith(hint)
