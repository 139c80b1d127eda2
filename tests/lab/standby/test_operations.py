"""What a restore, a rotation, a patch and the loss of the bucket do to a standby, and how a standby grows."""

from __future__ import annotations

import re
import subprocess
import time
import urllib.request

import pytest
from pyrage.x25519 import Identity

from tests.lab.database import sql
from tests.lab.machines import on
from tests.lab.standby.pair import PRODUCTION, STANDBY, add_standby
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]


def test_a_change_in_production_alone_is_reported(pair):
    add_standby(pair)
    pair.run(STANDBY, "apply", "--yes")
    pair.lab.spec.write_text(pair.lab.spec.read_text() + 'env.COLOUR = "red"\n')
    assert "apply with -e lab-standby too" in pair.run(PRODUCTION, "apply", "--yes")
    pair.sql(PRODUCTION, "SELECT pg_switch_wal()")
    pair.await_status(STANDBY, "degraded", "has another spec or other secrets")
    assert "has another spec" in pair.run(STANDBY, "doctor", check=False)


def test_a_rotation_reaches_the_standby(pair):
    pair.run(PRODUCTION, "secrets", "rotate", "key", "--yes")
    pair.run(STANDBY, "plan", "--exit-code")
    pair.await_status(STANDBY, "standing by")


def test_an_operator_loses_both_sites_before_the_rotation(pair):
    key, spec = pair.lab.spec.with_name("anna"), pair.lab.spec
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    public = key.with_suffix(".pub").read_text().split()[1]
    keys = f'ssh_key = "ssh-ed25519 {public}", secrets_key = "{Identity.generate().to_public()}"'
    spec.write_text(f"operators.anna = {{ {keys} }}\n{spec.read_text()}")
    for environment in (PRODUCTION, STANDBY):
        pair.run(environment, "apply", "--yes")
    has_key = f"grep -rlF {public} /etc/colonnade/operators /root/.ssh || true"
    assert on(pair.lab, "a", has_key) and on(pair.lab, "s1", has_key)
    before, rotates, _ = pair.run(PRODUCTION, "operators", "remove", "anna", "--secret-key=replace", "--yes").partition(
        "1/3 "
    )
    assert rotates and "a: removed the SSH key of anna" in before and "s1: removed the SSH key of anna" in before
    assert not on(pair.lab, "a", has_key) and not on(pair.lab, "s1", has_key)
    pair.run(STANDBY, "plan", "--exit-code")
    pair.await_status(STANDBY, "standing by")


def test_a_restore_in_production_is_reported_and_stand_by_repairs_it(pair):
    visitor, moment = pair.visitor(PRODUCTION), pair.sql(PRODUCTION, "SELECT clock_timestamp()")
    visitor.write()
    assert visitor.written
    written = float(pair.sql(PRODUCTION, "SELECT extract(epoch FROM now()) FROM pg_switch_wal()"))
    until(lambda: pair.replayed(STANDBY) > written, "the standby does not get the write", 180)
    assert "run stand-by with -e lab-standby" in pair.run(PRODUCTION, "restore", "--to", moment, "--yes")
    pair.await_status(STANDBY, "degraded", "has undone replayed commits")
    until(lambda: "StandbyBehind" in pair.alerts("s1"), "no alert", 60)
    assert "has undone" in pair.run(STANDBY, "take-over", "--lost", "--yes", check=False)
    pair.run(STANDBY, "stand-by", "--yes")
    pair.await_status(STANDBY, "standing by")


def test_the_dashboard_gives_the_age_of_the_last_commit(pair):
    words = [pair.lab.command, "dashboard", "--no-browser", "-e", STANDBY]
    with subprocess.Popen(words, cwd=pair.lab.spec.parent, stdout=subprocess.PIPE, text=True) as dashboard:
        try:
            url = re.search(r"http://\S+", dashboard.stdout.readline())[0]
            browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor)
            until(lambda: b"the last replayed commit is" in browser.open(url, timeout=30).read(), "no age", 60)
        finally:
            dashboard.terminate()


def test_a_deploy_key_saves_its_release_for_the_standby_and_is_refused_there(pair):
    key, spec = pair.lab.spec.with_name("deploy"), pair.lab.spec
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    spec.write_text(spec.read_text() + f'deploy_keys = ["{key.with_suffix(".pub").read_text().strip()}"]\n')
    for environment in (PRODUCTION, STANDBY):
        pair.run(environment, "apply", "--yes")
    (spec.parent / "app/change").touch()
    began = time.time()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLONNADE_DEPLOY_KEY", str(key))
        assert "stands by" in pair.run(STANDBY, "deploy", check=False)
        assert "warning" not in pair.run(PRODUCTION, "deploy")
        assert "warning" not in pair.run(PRODUCTION, "rollback")
    noted = f"SELECT live FROM colonnade_live_releases WHERE noted > to_timestamp({began})"  # noqa: S608
    assert [sql(pair.lab, pair.lab.primary("patroni"), noted)] == [*pair.status(PRODUCTION)["releases"]]


def test_a_standby_is_patched(pair):
    pair.run(STANDBY, "patch", "--watch", "0")
    assert not pair.running("s1")


def test_a_standby_takes_over_while_the_bucket_is_down(pair):
    for server in "abc":
        pair.lab.lab("stop", server)
    with pair.bucket.silent():
        said = pair.run(STANDBY, "take-over", "--lost", "--without-bucket", "--yes", check=False)
        assert "cannot learn of this takeover" in said and "has no backups" in said and "colonnade deploy" in said
    assert "has taken over" in pair.run(STANDBY, "take-over", "--yes")
    assert pair.visitor(STANDBY).get("/contents")["rows"] == []


def test_a_standby_that_has_taken_over_grows_to_three_servers(pair):
    with pair.visitor(STANDBY).writing() as visitor:
        pair.run(STANDBY, "scale", "all=3", "--yes")
        visitor.await_writes()
    assert visitor.written.keys() <= set(visitor.get("/contents")["rows"])
    assert pair.await_status(STANDBY, "serving")["tiers"]["database"]["can_lose"] == 1
