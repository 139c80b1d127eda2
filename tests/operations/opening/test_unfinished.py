"""An operation warns of what others have left unfinished."""

import asyncio
import subprocess
from datetime import UTC, datetime

import pytest

from colonnade.operations.opening import opening, unfinished
from colonnade.operations.operator import Operator
from colonnade.operations.session import load_session
from colonnade.remote.connection import Remote, Result
from colonnade.spec.secrets.contents import Rotation, Secret
from colonnade.spec.secrets.rotation import begin
from colonnade.spec.secrets.store import change

MARKS = {
    "etc/colonnade/unfinished-restore": "colonnade restore --undo",
    "etc/systemd/system/patroni.service.d/90-unfinished-recovery.conf": "",
    "var/lib/colonnade-patch": "",
    "srv/colonnade/web/deploy.json": '{"verb": "deploy"}',
    "srv/colonnade/removed/deploy.json": "{}",
}


@pytest.fixture
def warnings(steps, monkeypatch, tmp_path):
    def run(remote, words):
        words = words.replace("=/", f"={tmp_path / remote.server.name}/")
        return Result(0, subprocess.check_output(["/bin/sh", "-c", words]), b"")

    async def open_and_close(verb):
        lines = []
        async with opening.open_operation(load_session(steps.spec, None, Operator(lines.append)), verb):
            return lines

    monkeypatch.setattr(opening, "read_unfinished", unfinished.read_unfinished)
    steps.note(Remote, "run", run)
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
        (tmp_path / "b" / name).parent.mkdir(parents=True)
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
