"""Runs the commands of docs/standby.md under load. Each test goes on where the one before has ended."""

from __future__ import annotations

import re
import signal
import subprocess
import time
from datetime import UTC, datetime

import pytest

from colonnade.onhost.lib.standby_paths import EXPORTS
from tests.lab.machines import on
from tests.lab.standby.pair import PRODUCTION, STANDBY, add_standby
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
# A machine of the lab shares its disk and its processors with this computer.
OF_THE_LAB = {"DiskLow", "DiskFills", "ProcessorBusy", "EtcdDiskSlow"}


def interrupt(pair, environment, after):
    """Runs take-over, and presses Ctrl-C when it has printed these words."""
    # A test run in the background has this signal ignored.
    words = ["env", "--default-signal=INT", pair.lab.command, "take-over", "-e", environment, "--yes"]
    with subprocess.Popen(words, cwd=pair.lab.spec.parent, stderr=subprocess.PIPE, text=True) as command:
        said = ""
        while after not in said:
            line = command.stderr.readline()
            assert line, said
            said += line
        command.send_signal(signal.SIGINT)
        print(said, command.stderr.read())
    assert command.returncode == 130


def assert_has_all(visitor, kinds=("rows", "files", "cached")):
    contents = visitor.get("/contents")
    for kind in kinds:
        assert visitor.written.keys() <= set(contents[kind]), kind
    return contents


def test_a_standby_follows_an_idle_site_and_runs_nothing(pair):
    add_standby(pair)
    assert "follows shop" in pair.run_documented("Set up a standby")
    assert pair.await_status(STANDBY, "standing by")["standby"]["commit_age_seconds"] < 300
    assert not pair.running("s1")
    pair.run(STANDBY, "plan", "--exit-code")
    # With a certificate of its own, and the visitor's address.
    page = pair.visitor(STANDBY).get()
    assert page["server"] in "abc" and page["visitor"] == pair.lab.network.gateway and not page["headers"]
    until(lambda: not pair.alerts("s1") - OF_THE_LAB, "a healthy standby has alerts", 120)


@pytest.mark.parametrize("command", ["deploy", "psql", "restart", "backup now", "secrets rotate key --yes", "drain s1"])
def test_a_standby_refuses_what_needs_a_serving_site(pair, command):
    assert "run the command with -e lab\n" in pair.run(STANDBY, *command.split(), check=False)


def test_doctor_names_what_would_fail_at_a_takeover(pair):
    assert "TTL" not in pair.run(STANDBY, "doctor")
    control = "/usr/share/postgresql/*/extension/plpgsql.control"
    on(pair.lab, "s1", f"for file in {control}; do mv $file $file.away; done")
    update = "zone shop.example.com\\nupdate add shop.example.com 3600 A 192.0.2.1\\nsend\\n"
    nsupdate = "nsupdate -y hmac-sha256:lab:Y29sb25uYWRl"
    on(pair.lab, "internet", f"printf 'server 127.0.0.1\\n{update}' | {nsupdate}")
    try:
        said = pair.run(STANDBY, "check", "--live", check=False)
    finally:
        on(pair.lab, "s1", f"for file in {control}.away; do mv $file ${{file%.away}}; done")
        # All records of a name have the TTL of the last one that was added.
        undo = update.replace("3600", "60") + update.replace("add", "delete")
        on(pair.lab, "internet", f"printf 'server 127.0.0.1\\n{undo}' | {nsupdate}")
    assert "uses the extension plpgsql, which is not installed here" in said and "has a TTL of 3600 s" in said
    assert "has a TTL" not in pair.run(STANDBY, "check", "--live", check=False)


def test_a_rehearsal_starts_the_release_that_is_live_after_a_rollback(pair):
    (first,) = pair.status(PRODUCTION)["releases"]
    code = pair.lab.spec.with_name("app") / "shop.py"
    code.write_text(code.read_text().replace("VERSION = 1", "VERSION = 2"))
    pair.run(PRODUCTION, "deploy")
    assert "warning" not in pair.run(PRODUCTION, "rollback")
    said = pair.run_documented("Rehearse a takeover")
    assert f"release {first.split()[-1]}: answers on the copy" in said and "maintenance page for about" in said
    assert not pair.running("s1") and pair.status(STANDBY)["verdict"] == "standing by"


def test_an_interrupted_takeover_can_be_called_off(pair):
    with pair.visitor(PRODUCTION).writing() as visitor:
        interrupt(pair, STANDBY, "\nvisitors get the maintenance page")
        assert not pair.running("s1")
        assert "is the site that serves" in pair.run(PRODUCTION, "take-over", "--yes")
        visitor.await_writes()
    assert_has_all(visitor)
    pair.await_status(PRODUCTION, "serving")
    assert pair.visitor(STANDBY).get()["server"] in "abc"


def test_a_planned_takeover_loses_nothing(pair):
    before = pair.visitor(PRODUCTION).get()
    with pair.visitor(PRODUCTION).writing() as visitor:
        migrations = visitor.get("/contents")["migrations"]
        said = pair.run_documented("Move to the standby without loss")
        visitor.await_writes()
    print(f"writes stopped for {visitor.longest_pause:.1f} s")
    assert f"shop.example.com A {pair.site(STANDBY).addresses[0]}" in said
    assert set(visitor.refusals) == {"maintenance page"}
    contents = assert_has_all(visitor)
    assert contents["migrations"] == migrations and contents["expires"] == [True]
    assert visitor.get() == before | {"server": "s1"}
    pair.await_status(STANDBY, "serving")
    pair.run(STANDBY, "plan", "--exit-code")


def test_no_apply_reboot_or_stale_checkout_undoes_a_takeover(pair):
    overlay = pair.lab.spec.with_name("colonnade.standby.toml")
    pair.lab.lab("stop", "a")
    pair.lab.lab("start", "a")
    away = overlay.rename(overlay.with_suffix(".away"))
    try:
        assert "shop-b serves" in pair.run(PRODUCTION, "deploy", check=False)
        assert "partner that this checkout does not know" in pair.run(PRODUCTION, "apply", "-y", check=False)
    finally:
        away.rename(overlay)
    pair.run(PRODUCTION, "apply", "--yes")
    assert [pair.running(server) for server in "abc"] == ["", "", ""]
    assert pair.visitor(PRODUCTION).get()["server"] == "s1"


def test_the_way_back_loses_nothing_although_it_is_interrupted(pair):
    with pair.visitor(STANDBY).writing() as visitor:
        interrupt(pair, PRODUCTION, "has every commit")
        interrupt(pair, PRODUCTION, "has stopped following")
        assert not pair.running("s1")
        assert "export" not in pair.run_documented("Go back")
        visitor.await_writes()
    assert_has_all(visitor)
    assert visitor.get()["server"] in "abc"
    pair.await_status(PRODUCTION, "serving")
    pair.await_status(STANDBY, "standing by")


def test_a_takeover_after_the_loss_of_all_servers_loses_no_more_than_it_says(pair):
    pair.said(["psql", "-e", PRODUCTION, "--", "-c", "CREATE SEQUENCE invoices"])
    with pair.visitor(PRODUCTION).writing() as visitor:
        began = time.time()
        until(lambda: pair.replayed(STANDBY) > began, "no WAL", 180)
        visitor.await_writes()
        for server in "abc":
            pair.lab.lab("stop", server)
    pair.await_status(STANDBY, "degraded", "does not answer")
    until(lambda: "PartnerDown" in pair.alerts("s1"), "the standby's monitor says nothing", 60)
    assert "--lost" in pair.run(STANDBY, "take-over", "--yes", check=False)

    said = pair.run_documented("Take over when production is lost")
    (moment,) = re.findall(r"Writes after (\S+ \S+) \w+.* are lost", said)
    limit, contents = datetime.fromisoformat(moment).timestamp(), pair.visitor(STANDBY).get("/contents")
    promised = {key for key, at in visitor.written.items() if at < limit}
    assert promised and promised <= set(contents["rows"]) & set(contents["files"])
    assert "Valkey are lost" in said and not contents["cached"]
    assert "1000001" in pair.said(["psql", "-e", STANDBY, "--", "-Atc", "SELECT nextval('invoices')"])

    # The old site returns, and a visitor with an old DNS record asks it from its first moment on.
    with pair.visitor(PRODUCTION).writing(wait=False) as late:
        returned = datetime.now(UTC).strftime("%F %T")
        for server in "abc":
            pair.lab.lab("start", server)
        late.await_writes()
    assert late.written.keys() <= set(pair.visitor(STANDBY).get("/contents")["rows"])
    for server in "abc":
        assert not pair.running(server)
        assert not on(pair.lab, server, f"journalctl -q _SYSTEMD_UNIT=patroni.service --utc --since '{returned}'")
    ticks = pair.ticks("a", "b", "c", "s1")
    assert len(ticks) == len(set(ticks)) and max(ticks) > limit

    assert EXPORTS in pair.run_documented("Let the old site follow after a loss")
    kept = "".join(on(pair.lab, server, f"pg_restore -f - {EXPORTS}/*/web.dump") for server in "abc")
    assert all(key in kept for key in visitor.written)
    pair.await_status(PRODUCTION, "standing by")
