"""The sums that `top` shows."""

from __future__ import annotations

import asyncio
import json
from types import SimpleNamespace

from colonnade.cli.output.top import as_lines, fitted
from colonnade.errors import UserError
from colonnade.observe.connections import Connection
from colonnade.observe.top import ClientSums, LockWait, PathSums, Top, costliest_clients, merged_paths
from colonnade.onhost.programs.statements.statements import HOUR, WEEK, costliest, obsolete
from colonnade.onhost.steps.sum_paths import MOST_PATHS, parse_lines, sum_up
from colonnade.operations import top as operation
from colonnade.remote.fleet import Fleet
from tests.sites import designed, example


def line(path, seconds=0.1, status=200, client="192.0.2.1", **more):
    return json.dumps({"method": "GET", "path": path, "status": status, "seconds": seconds, "client": client, **more})


def sum_paths(lines):
    return sum_up(parse_lines(lines))["paths"]


def test_a_crawler_with_many_addresses_is_the_first_user_agent():
    crawler = [line("/search", 2, client=f"198.51.100.{number}", agent="ExampleBot") for number in range(3)]
    without_agent = line("/", 1)
    sums = sum_up(parse_lines([*[line("/", 1, agent="")] * 4, *crawler, without_agent]))
    assert costliest_clients([sums["agents"]]) == (ClientSums("ExampleBot", 3, 0, 6), ClientSums("(none)", 4, 0, 4))
    assert costliest_clients([sums["clients"]] * 2)[0] == ClientSums("192.0.2.1", 10, 0, 10)


def test_paths_that_differ_in_an_identifier_are_one_on_all_servers():
    first = sum_paths([line("/orders/17/v2"), line("/socket", 900, 101), "{cut"])
    second = sum_paths([line("/orders/0b9f6c1e-7c1d-4b58-9d57-0f6a4f1f2a3b/v2", 2, 503)])
    assert merged_paths([first, second]) == [PathSums("GET /orders/:id/v2", 2, 1, 2.1, 2)]


def test_equal_paths_of_two_apps_stay_apart():
    lines = [line("/", 5, app="shop"), line("/", 1, app="blog"), line("/", 2, app="")]
    paths = merged_paths([sum_up(parse_lines(lines), by_app=True)["paths"]])
    assert {sums.path: sums.mean for sums in paths} == {"GET / (shop)": 5, "GET / (blog)": 1, "GET /": 2}


def test_a_scanner_fills_no_memory():
    paths = sum_paths(line(f"/x{number}") for number in range(MOST_PATHS + 7))
    assert (len(paths), paths["(others)"][0]) == (MOST_PATHS + 1, 7)


def test_a_path_steers_no_terminal():
    top = Top(0, (PathSums("GET /\x1b[2J\n", 1, 0, 1, 1),), (), (), (), {}, ())
    assert any(text.endswith(r"GET /\x1b[2J\x0a") for text in as_lines(example("trio"), top))


def test_the_waits_for_locks_that_are_not_listed_are_counted():
    wait = LockWait("a", "web", 8, 30, "UPDATE", 7, "idle in transaction", "UPDATE")
    waiting = [Connection("a", False, "web", pid, "web", 50, "", "active", 30, "UPDATE", (7,)) for pid in range(8, 50)]
    assert "  and 41 more" in as_lines(example("trio"), Top(0, (), (), (), (wait,), {}, (), connections=waiting))


def test_a_query_counts_with_what_it_has_cost_since_then():
    before = {"old": [100, 9000], "idle": [5, 70000]}
    now = {"old": [101, 9010, "web", "a"], "idle": [5, 70000, "web", "b"], "new": [2, 500, "web", "c"]}
    assert costliest(before, now) == [[500, 2, "web", "c"], [10, 1, "web", "a"]]


def test_older_sums_are_kept_for_each_hour():
    now = 2 * WEEK
    moments = [now - WEEK - HOUR, now - 5 * HOUR, now - 5 * HOUR + 60, now - 120, now - 60]
    assert obsolete(moments, now) == [now - 5 * HOUR + 60, now - WEEK - HOUR]


def test_thirty_servers_leave_room_for_the_tables_in_a_small_terminal():
    paths = tuple(PathSums(f"GET /{number}", 1, 0, 1, 1) for number in range(10))
    servers = {f"s{number}": {"processor": number / 100} for number in range(30)}
    lines = fitted(example("trio"), Top(0, paths, paths, (), (), {"servers": servers}, ()), 23)
    assert len(lines) <= 23 and "queries that took" in lines[-1]
    assert any("s29" in text for text in lines)


def test_the_next_monitor_is_asked_only_if_one_fails(monkeypatch):
    layout, asked = designed("trio").layout, []

    async def nothing(*_, **__):
        raise UserError("a", "not asked here")

    async def load(layout, remote, since):
        asked.append(remote.server.name)
        if remote.server.name == "a":
            raise UserError("a", "Prometheus does not answer")
        return {"apps": {}}

    for name in ("ask", "_queries", "_lock_waits", "read_connections"):
        monkeypatch.setattr(operation, name, nothing)
    monkeypatch.setattr(operation, "_load", load)
    fleet = Fleet({server.name: SimpleNamespace(server=server) for server in layout.site.servers})
    top = asyncio.run(operation.read_top(layout, fleet, 0))
    assert (asked, top.load) == (["a", "b"], {"apps": {}})
    assert "a: Prometheus does not answer" not in top.unseen
