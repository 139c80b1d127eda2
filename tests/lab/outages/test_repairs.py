"""An app without limits goes down. `status` says so and why, and each command that repairs still works."""

from __future__ import annotations

import re
import shlex
from time import time_ns

import pytest

from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.outages.shop import Shop
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

COUNT_ORDERS = ("python", "manage.py", "shell", "-c", "print('orders:', Order.objects.count())")


def leak_all_connections(older: Shop) -> None:
    """Visitors of the front page have connections too, for moments."""
    until(lambda: {older.visit(path) for path in ("/leak", "/") * 8} == {500}, "connections are left", 120)
    leaked = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'older' AND state_change < now() - interval '10s'"
    until(lambda: int(older.sql(leaked)) > 10, "the connections do not stay unused", 120)


def freeze_workers(older: Shop) -> None:
    on(older.site, "a", "systemctl kill -s STOP 'colonnade-older@*'")


def repair_with(older: Shop, command: str) -> None:
    version = f"hotfix {time_ns()}"
    older.write_version(version)
    done = older.run(command)
    print(done.stderr)
    status, _, page = asked(older.site, "older.example.com", "/")
    assert status == 200
    if command == "deploy":
        assert "migrated on a" in done.stderr and page == version


def test_status_names_a_forgotten_transaction_and_its_command_ends_the_outage(older):
    with older.forgotten_update(), older.visited("/buy", 6):
        older.await_status("down", "queries wait for a lock")
        status = older.site.run("status", "-e", "lab", check=False)
        top = older.site.run("top", "-e", "lab").stdout
        print(status.stdout, top)
        cause, _, command = status.stdout.splitlines()[2].partition("; try: ")
        assert status.returncode == 1 and "psql, idle in transaction" in cause
        assert command in top and "UPDATE store_product SET stock = 0" in top
        older.site.run(*shlex.split(command)[1:])
        older.await_status("serving")


def test_commands_work_without_a_free_connection(older):
    leak_all_connections(older)
    status = older.await_status("down", "idle; try: colonnade restart --app older")
    assert not status["visitors"]["web"]["failing"]
    doctor = older.site.run("doctor", "-e", "lab", check=False)
    assert doctor.returncode == 1 and re.search(r"now +older: \d+ of \d+ requests failed", doctor.stdout)
    usage = older.top()["connections"][0]
    assert usage["used"] >= usage["limit"] and next(iter(usage["units"])).startswith("colonnade-older@")
    assert older.sql("SELECT current_user") == "older"
    assert "orders: 0" in older.run("exec", "--", *COUNT_ORDERS).stdout
    repair_with(older, "restart")


def test_commands_work_while_all_workers_hang(older):
    freeze_workers(older)
    older.await_status("down", "the workers hang")
    assert "orders: 0" in older.run("exec", "--", *COUNT_ORDERS).stdout
    assert older.top()["unseen"] == []
    freeze_workers(older)
    repair_with(older, "restart")


@pytest.mark.parametrize("take_down", [leak_all_connections, freeze_workers])
def test_a_hotfix_and_a_rollback_reach_an_app_that_is_down(older, take_down):
    for command in ("deploy", "rollback"):
        take_down(older)
        repair_with(older, command)
