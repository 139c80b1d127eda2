"""Processes and jobs on dedicated servers, and a process that runs once in the site."""

import json
import os
import re
import shlex
import signal
import subprocess
import time

import pytest

from colonnade.onhost.programs.app.run_with_lease import TERM
from tests.lab.curl import asked
from tests.lab.database import sql
from tests.lab.firing import ASK, impatient
from tests.lab.generations.shop_site import HOST
from tests.lab.machines import on
from tests.lab.placement.programs import BOT, await_bot_on, holder, never_twice, running
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]

TASKS = "python shop.py tasks"
SUPERVISOR = "/usr/bin/python3 -I /etc/colonnade/apps/run-with-lease"
OTHER = {"w1": "w2", "w2": "w1"}
END_CONNECTIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'"
# More queries than any pool has connections. Prints how many of them still wait for one after so many seconds.
SLOW_QUERIES = """
import os, sys, threading, time, psycopg2
waiting = set(range(45))
def query(number):
    connection = psycopg2.connect(os.environ["DATABASE_URL"])
    connection.cursor().execute("SELECT 1")
    waiting.remove(number)
    threading.Event().wait()
for number in list(waiting):
    threading.Thread(target=query, args=(number,), daemon=True).start()
time.sleep(int(sys.argv[1]))
print(len(waiting))
"""


def test_only_the_named_servers_run_a_process_or_job_and_they_get_no_requests(shop):
    assert sorted(running(shop, TASKS).values()) == ["w1", "w2"]
    assert {asked(shop.site, HOST, "/")[2] for _ in range(12)} == {"a", "b", "c"}
    assert not on(shop.site, "w1", "systemctl list-units --all --plain --no-legend 'colonnade-shop@*'")
    timers = {name: on(shop.site, name, "find /etc/systemd/system -name '*-tick.timer'") for name in ("a", "w1", "w2")}
    assert [name for name, found in timers.items() if found] == ["w1"]
    lines = shop.run("run-once", "tick").stderr.splitlines()
    assert [line for line in lines if not line.startswith("run-once: w")] == ["on w1"]
    printed = shop.run("status").stdout
    assert re.search(r"app +3 of 3 healthy, can lose 2", printed)
    assert re.search(r"shop.tasks +2 of 2 healthy, can lose 1", printed)
    assert f"shop.bot runs on {holder(shop)}" in printed
    assert not shop.is_planned()


def test_a_deploy_key_replaces_the_bot_where_it_is_and_a_crashing_bot_is_withdrawn(shop, monkeypatch):
    key, server, since = shop.site.spec.with_name("deploy"), holder(shop), time.time()
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    shop.edit("[apps.shop]\n", f'[apps.shop]\ndeploy_keys = ["{key.with_suffix(".pub").read_text().strip()}"]\n')
    shop.apply()
    monkeypatch.setenv("COLONNADE_DEPLOY_KEY", str(key))
    with never_twice(shop, BOT) as seen, shop.no_request_fails():
        assert "warning" not in shop.deploy().stderr
        assert list(seen.values()) == [server, server]
        shop.write("shop/bot-crashes", "")
        failed = shop.deploy(check=False)
    (shop.site.spec.parent / "shop/bot-crashes").unlink()
    assert failed.returncode == 1 and "keeps exiting" in failed.stderr and "no module named chat" in failed.stderr
    shop.site.await_verdict()
    assert "bot has finished its work" in on(shop.site, server, f"journalctl --namespace='*' --since=@{since:.0f}")


def test_a_repeated_maintenance_off_waits_for_the_bot_and_a_restart_replaces_it(shop):
    with never_twice(shop, BOT):
        shop.run("maintenance", "on", "--pause")
        assert not running(shop, BOT) and not running(shop, TASKS)
        first = shop.begin("maintenance", "off")
        until(lambda: bool(running(shop, TASKS)), "the pause has not ended")
        first.send_signal(signal.SIGINT)
        assert first.wait() == 130
        assert "to stay up" in shop.run("maintenance", "off").stderr
        (before,) = running(shop, BOT)
        shop.run("restart", "bot")
        (after,) = running(shop, BOT)
    assert before != after


def test_the_bot_outlasts_a_full_pool_and_role_and_an_alert_fires_when_it_runs_nowhere(shop):
    def fires():
        alerts = json.loads(on(shop.site, "a", ASK))["data"]["alerts"]
        return any((a["labels"]["alertname"], a["state"]) == ("ProcessRunsNowhere", "firing") for a in alerts)

    before, server = running(shop, BOT), holder(shop)
    with impatient(shop.site, "a"):
        queries = f"set -a; . /etc/colonnade/apps/shop.env; python3 -c {shlex.quote(SLOW_QUERIES)} {TERM + 10}"
        assert int(on(shop.site, server, queries)) > 0
        primary = shop.site.primary("patroni")
        limit = sql(shop.site, primary, "SELECT rolconnlimit FROM pg_roles WHERE rolname = 'shop'")
        # As if sessions took each connection that the app gives back.
        sql(shop.site, primary, "ALTER ROLE shop CONNECTION LIMIT 0", END_CONNECTIONS)
        try:
            shop.run("run-once", "tick")
            time.sleep(TERM + 5)
        finally:
            sql(shop.site, primary, f"ALTER ROLE shop CONNECTION LIMIT {limit}")
        assert running(shop, BOT) == before
        assert not fires()
        for name in set(running(shop, SUPERVISOR).values()):
            on(shop.site, name, "systemctl stop 'colonnade-shop-bot@*'")
        until(fires, "ProcessRunsNowhere does not fire", 120)
        assert re.search(r"shop.bot +0 of ", shop.run("status", check=False).stdout)
        shop.run("restart", "bot")
        until(lambda: not fires(), "ProcessRunsNowhere still fires", 120)


def test_the_bot_moves_and_never_runs_twice_when_its_supervisor_hangs_or_its_server_is_cut_off(shop):
    with never_twice(shop, BOT):
        first = holder(shop)
        (supervisor,) = (process for process, server in running(shop, SUPERVISOR).items() if server == first)
        before = running(shop, BOT).keys()
        os.kill(supervisor, signal.SIGSTOP)
        until(lambda: bool(running(shop, BOT).keys() - before), "no other bot has started", 120)
        second = holder(shop)
        shop.site.lab("cut", second)
        try:
            await_bot_on(shop, OTHER[second])
        finally:
            shop.site.lab("heal", second)
        shop.site.await_verdict()
