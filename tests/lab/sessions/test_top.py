"""`top` names the path, the query and the lock that make a site slow."""

from __future__ import annotations

import json

import pytest

from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.sessions.clients import as_worker, running

pytestmark = pytest.mark.lab

HOLDS = """
import time
holder = new()
ask(holder, "BEGIN; SELECT pg_advisory_xact_lock(9) AS holds")
threading.Thread(target=ask, args=(new(), "SELECT pg_advisory_xact_lock(9) AS waits")).start()
print("ready")
time.sleep(600)
"""


def test_top_shows_what_has_cost_time_and_who_waits_for_whom(site):
    for number in range(3):
        asked(site, "trio.example.com", f"/missing/{number}?token=secret")
    on(site, "a", as_worker('ask(new(), "SELECT pg_sleep(2), 1, 2, 3 AS sleepy")'))
    with running(site, "b", "holds", HOLDS):
        top = json.loads(site.run("top", "-e", "lab", "-o", "json").stdout)
        text = site.run("top", "-e", "lab", "--since", "1h").stdout
    print(text)
    assert top["unseen"] == []
    assert {path["path"]: path["requests"] for path in top["frequent_paths"]}["GET /missing/:id"] == 3
    (sleepy,) = (query for query in top["queries"] if "sleepy" in query["query"])
    assert sleepy["calls"] == 1 and sleepy["seconds"] >= 2
    (wait,) = top["locks"]
    assert wait["query"].endswith("AS waits") and wait["holder_query"].endswith("AS holds")
    assert [list(top["servers"][name]) for name in "abc"] == [["processor", "memory", "disk"]] * 3
    assert "most_in_progress" in top["apps"]["web"] and "most_waiting" in top["pools"]["web"]
    assert f"behind {wait['holder_pid']}, idle in transaction" in text and "token" not in text
