"""`reads = "consistent"`: which sites get the read barrier, and what the position service decides by itself."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from colonnade.components.local_proxy.paths import CONFIG
from colonnade.components.local_proxy.scripts import BARRIER_LUA
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.model.resources import File
from colonnade.model.site import Site
from colonnade.onhost.programs.positions import position
from colonnade.onhost.programs.positions.position import PAGE, SEGMENT, UNKNOWN, Database, may_end_inside_record
from tests.sites import design_of, example, file_of, with_options, without

GUESTBOOK = example("guestbook")


def consistent(site: Site) -> Site:
    return with_options(site, PatroniOptions(reads="consistent"))


def changed_files(site: Site, server: str) -> set[str]:
    before, after = ({file for _, file in design_of(s).servers[server].all(File)} for s in (site, consistent(site)))
    return {file.path for file in before ^ after}


def test_the_key_changes_nothing_of_postgresql_or_pgbouncer() -> None:
    changed = changed_files(GUESTBOOK, "db1") | changed_files(GUESTBOOK, "app1")
    assert BARRIER_LUA in changed
    assert not [path for path in changed if "patroni" in path or "pgbouncer" in path]
    assert not changed_files(GUESTBOOK, "web1")


def test_a_single_database_server_needs_no_barrier() -> None:
    assert not changed_files(without(GUESTBOOK, "db2", "db3"), "app1")


def test_pools_and_sessions_both_pass_the_barrier() -> None:
    sections = file_of(design_of(consistent(GUESTBOOK)), "app1", CONFIG).split("\n\n")
    filtered = [section.partition("\n")[0] for section in sections if "filter lua.read_barrier" in section]
    assert filtered == ["frontend replicas", "backend sessions-reads-web"]
    assert not [section for section in sections if "track replicas/" in section]


@pytest.mark.parametrize(
    "table",
    [
        {"durability": "none"},
        {"settings": {"synchronous_commit": "LOCAL"}},
        {"settings": {"synchronous_commit": False}},
    ],
)
def test_commits_that_no_replica_confirms_are_refused(table: dict[str, Any]) -> None:
    PatroniOptions.model_validate(table)
    with pytest.raises(ValueError, match='reads = "consistent" needs'):
        PatroniOptions.model_validate({"reads": "consistent", **table})


@pytest.mark.parametrize(
    ("flushed", "ahead", "expected"),
    [(PAGE + 96, 500, False), (PAGE, 24, False), (PAGE, 32, True), (SEGMENT, 40, False), (SEGMENT, 48, True)],
)
def test_only_wal_beyond_the_header_of_the_next_page_is_flushed(flushed: int, ahead: int, expected: bool) -> None:
    assert may_end_inside_record(flushed, flushed + ahead) is expected


@pytest.mark.parametrize("hangs", [False, True])
def test_a_question_never_gets_the_answer_of_a_query_that_began_before_it(
    monkeypatch: pytest.MonkeyPatch, hangs: bool
) -> None:
    database, begun, may_end, answers = Database("", ""), threading.Event(), threading.Event(), iter((b"old", b"new"))

    def ask() -> bytes:
        begun.set()
        may_end.wait()
        return next(answers)

    monkeypatch.setattr(database, "_ask", ask)
    monkeypatch.setattr(position, "BUSY_SECONDS", 0.01 if hangs else 60)
    with ThreadPoolExecutor() as pool:
        first = pool.submit(database.position)
        begun.wait()
        if not hangs:
            threading.Timer(0.05, may_end.set).start()
        second = database.position()
        may_end.set()
    assert (first.result(), second) == (b"old", UNKNOWN if hangs else b"new")
