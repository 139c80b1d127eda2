"""`colonnade releases`, in a table and in JSON."""

from __future__ import annotations

from colonnade.cli.output.releases import as_document, as_text, listed
from colonnade.operations.deploy.record.fleet_state import AppState
from tests.operations.deploy.test_fleet_state import line, standing

HISTORY = (line("old"), line("new"))
STATE = AppState((standing("app1", "new", "new", history=HISTORY), standing("app2", "old", "old")))


def test_it_says_where_each_release_is_live_and_since_when() -> None:
    new, old = listed(STATE)
    assert (new.release, new.at, new.who, new.revision, new.live_on) == ("new", "at new", "me", "v2", ("app1",))
    assert (old.release, old.live_on, old.kept_on) == ("old", ("app2",), ("app1", "app2"))
    data = as_document("web", STATE)
    assert (data["version"], data["unfinished"], len(data["history"])) == (1, None, 2)


def test_the_table_has_a_line_for_each_release() -> None:
    lines = [row.split() for row in as_text("web", STATE).splitlines()]
    assert lines[1:] == [["new", "at", "new", "me", "v2", "app1"], ["old", "at", "old", "me", "v1", "app2"]]
    empty = AppState((standing("app1", "", "", releases={}),))
    assert as_text("web", empty) == "web: no release yet: colonnade deploy"
