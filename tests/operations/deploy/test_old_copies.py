"""Replaced workers and processes that still finish their work are listed, named in errors, and killed on request."""

import asyncio
import os
import shlex
import subprocess
import time
from dataclasses import replace

import pytest

from colonnade.cli.output.status import as_text
from colonnade.components.app.old_copies import old_copies_script, read_old_copies
from colonnade.errors import Exit, UserError
from colonnade.model.app import Process
from colonnade.model.probe import Output, Reading, Status
from colonnade.observe.status import judge
from colonnade.observe.status_json import as_document
from colonnade.operations.deploy.kill_old import kill_old_copies
from colonnade.operations.deploy.servers.old_copies import naming_old_copies
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.operator import Operator
from tests.observe.test_status_json import all_well, from_outside
from tests.sites import example

SINCE = 1_700_000_000
QUEUE, MAIL = "colonnade-web-queue@1.service", "colonnade-web-mail@1.service"
WORKERS = ["colonnade-web@1.service", "colonnade-web@2.service"]


def listed(bench, server, since=SINCE):
    """Runs the real script on a server's folder. systemctl answers with the states that the server has."""
    machine = bench.world.machines[server]
    cases = "".join(f"{shlex.quote(unit)}) echo ActiveState={machine.state(unit)};;\n" for unit in machine.units)
    show = f"echo Id=$unit; case $unit in {cases} esac; echo StateChangeTimestamp=@{since}; echo"
    script = old_copies_script(bench.app).replace("/srv/colonnade", str(machine.folder))
    script = script.replace("/etc/systemd/system", f"{machine.folder}/units")
    return subprocess.check_output(["sh", "-c", f"systemctl() {{ shift 4; for unit; do {show}; done; }}\n{script}"])


@pytest.fixture
def first(bench, monkeypatch):
    """The first server, whose workers and processes have been replaced and go on. The second has no old copy."""

    async def list_old_copies(servers):
        return {server.name: listed(bench, server.name) for server in servers.apps}

    monkeypatch.setattr(AppServers, "list_old_copies", list_old_copies)
    bench.app = replace(bench.app, processes=(Process("queue", "x", settle=1), Process("mail", "y", settle=1)))
    bench.deploy()
    machine = bench.world.machines["app1"]
    machine.busy = machine.streams = True
    bench.restart()
    for mark in (machine.root / "workers").glob("*.retired"):
        os.utime(mark, (0, SINCE + 60))
    return machine


def kill(bench, process=None, yes=True):
    return asyncio.run(kill_old_copies([bench.release.servers], process, Operator(log=bench.said.append), yes=yes))


def failure(bench, error):
    async def fail():
        async with naming_old_copies([bench.release.servers]):
            raise error

    with pytest.raises(UserError) as raised:
        asyncio.run(fail())
    return raised.value


def test_status_lists_old_copies_with_their_times_and_stays_serving(bench, first):
    site, result = example("guestbook"), read_old_copies("web", Output(0, listed(bench, "app1").decode()))
    assert result[2].old_copies == {MAIL: SINCE, QUEUE: SINCE, **dict.fromkeys(WORKERS, SINCE + 60)}
    readings = all_well(site)
    readings["app1"] += (Reading("app", "old copies of web", *result),)
    status = judge(site, readings, from_outside(site))
    assert status.verdict == "serving"
    assert f"{QUEUE} on app1 has been finishing its work since 2023-11-1" in as_text(site, status)
    oldest = {"server": "app1", "unit": MAIL, "since": "2023-11-14T22:13:20+00:00"}
    assert as_document(site, status, "")["old_copies"][0] == oldest
    assert read_old_copies("web", Output(0, listed(bench, "app2").decode()))[1] == "none"


def test_an_answer_without_systemd_is_not_taken_for_no_copies():
    assert read_old_copies("web", Output(1, "now 5\nFailed to connect to bus"))[0] is Status.UNKNOWN


def test_nothing_is_killed_without_a_confirmation(bench, first):
    with pytest.raises(UserError) as raised:
        kill(bench, yes=False)
    assert raised.value.exit_code == Exit.NEEDS_CONFIRMATION and not first.killed
    assert sum("has been finishing" in line for line in bench.said) == 4


def test_the_copies_of_one_process_are_killed_and_then_all_others_and_nothing_live(bench, first):
    assert (kill(bench, "queue"), first.killed) == (1, [QUEUE])
    assert (kill(bench), first.killed) == (3, [QUEUE, *WORKERS, MAIL])
    assert kill(bench) == 0 and bench.world.serving(first.current())


def test_the_supervisor_of_a_process_with_once_lives_to_release_its_lease(bench, first, monkeypatch):
    # It ends after its program.
    monkeypatch.setattr(first, "_stop", lambda unit: first.killed and first.units.pop(unit))
    first.units["colonnade-web-queue@1-run.service"] = ["deactivating", 0]
    assert (kill(bench, "queue"), first.killed) == (1, ["colonnade-web-queue@1-run.service"])


def test_a_copy_that_outlives_sigkill_fails_the_command(bench, first, monkeypatch):
    monkeypatch.setattr(first, "_stop", lambda unit: first.units.update({unit: ["deactivating", 0]}))
    with pytest.raises(UserError, match=f"SIGKILL has not ended every old copy: {QUEUE} on app1"):
        kill(bench, "queue")


@pytest.mark.parametrize(
    ("printed", "hint"),
    [('too many connections for role "web"', "--kill-old"), ("MemoryError", "--kill-old"), ("starting", "repair it")],
)
def test_an_error_with_a_programs_output_names_the_copies(bench, first, printed, hint):
    error = failure(bench, UserError("app1", "a worker keeps exiting", "repair it", detail=printed))
    assert error.hint.endswith(hint) and error.detail.startswith(f"{printed}\nOld copies still hold memory")
    assert all(f"{unit} on app1" in error.detail for unit in (QUEUE, MAIL, *WORKERS))


def test_other_errors_stay_as_they_are(bench, first):
    assert str(failure(bench, UserError("web", "has no earlier release"))) == "web: has no earlier release"


def test_a_copy_that_the_failed_command_has_left_is_not_blamed(bench, first, monkeypatch):
    async def list_old_copies(servers):
        return {"app1": listed(bench, "app1", since=int(time.time()))}

    monkeypatch.setattr(AppServers, "list_old_copies", list_old_copies)
    monkeypatch.setattr("colonnade.operations.deploy.servers.old_copies.monotonic", iter([0, 600]).__next__)
    error = failure(bench, UserError("app1", "a worker keeps exiting", detail="MemoryError"))
    assert WORKERS[0] in error.detail and QUEUE not in error.detail


def test_a_server_that_cannot_list_its_copies_does_not_hide_the_error(bench, monkeypatch):
    async def list_old_copies(servers):
        raise UserError("app1", "the connection was lost")

    monkeypatch.setattr(AppServers, "list_old_copies", list_old_copies)
    assert str(failure(bench, UserError("app1", "out of memory"))) == "app1: out of memory"


def test_status_names_a_process_that_was_killed_at_the_end_of_its_drain():
    units = ("colonnade-web-queue@1b", "colonnade-web@1", "colonnade-api-queue@1", "colonnade-web-tidy", "patroni")
    journal = "".join(f'{{"UNIT":"{unit}.service","__REALTIME_TIMESTAMP":"1700000000123456"}}\n' for unit in units)
    status, _, facts = read_old_copies("web", Output(0, f"now 1700000100\n{journal}"))
    assert (status, facts.killed_copies) == (Status.OK, {"colonnade-web-queue@1b.service": 1700000000})
