"""What makes a member corrupt, and what follows from the mark. tests/daemons has the pages of a real PostgreSQL."""

from __future__ import annotations

import json
import random
import struct
from dataclasses import replace

import pytest

from colonnade.components.patroni import stop_objection
from colonnade.components.patroni.corruption import NO_MARK, PROBE, find_problems, read_mark
from colonnade.model.diagnostic import Answer
from colonnade.model.probe import Output, Status
from colonnade.onhost.programs.patroni import pages
from colonnade.onhost.programs.patroni.corruption import files_in_log, may_hide_damage, tags
from colonnade.onhost.programs.pgbackrest.damage import describe_damage, likely_source, members_to_leave_out
from tests.readings import all_well
from tests.sites import example

MARK = json.dumps({"tags": tags({"base/5/16384": 3}, is_follower=True, checks_without_leader=0)})


def plain_checksum(page: bytes, block: int) -> int:
    """Word by word, as PostgreSQL describes it."""
    sums = list(struct.unpack(">32I", pages.SEEDS))
    for index, word in enumerate(struct.unpack("<2112I", page[:8] + bytes(2) + page[10:] + bytes(256))):
        mixed = sums[index % 32] ^ word
        sums[index % 32] = (mixed * pages.FNV_PRIME ^ mixed >> 17) & 0xFFFFFFFF
    for value in sums:
        block ^= value
    return block % 65535 + 1


def good_page(block: int) -> bytes:
    page = random.Random(block).randbytes(pages.PAGE)
    return page[:8] + plain_checksum(page, block).to_bytes(2, "little") + page[10:]


@pytest.mark.parametrize(("name", "first"), [("base/5/16384", 0), ("base/5/16384.2", 2 * pages.PAGES_PER_FILE)])
def test_a_page_is_bad_if_a_bit_differs_or_it_is_in_another_place(tmp_path, name, first):
    path = tmp_path / name
    path.parent.mkdir(parents=True)
    assert pages.first_bad_page(str(tmp_path), name) is None
    start = good_page(first) + bytes(pages.PAGE)
    third = good_page(first + 2)
    for rest, bad in ((third + b"half a page", None), (third[:-1] + bytes([third[-1] ^ 1]), 2), (good_page(first), 2)):
        path.write_bytes(start + rest)
        assert pages.first_bad_page(str(tmp_path), name) == pages.first_bad_page(str(tmp_path), name, known=7) == bad
    (tmp_path / "base/5/pg_filenode.map").touch()
    assert list(pages.relation_files(str(tmp_path))) == [name]


def test_the_log_names_the_file_of_the_segment():
    log = """[7] web@web ERROR:  invalid page in block 262145 of relation base/16384/16390
    [7] ERROR:  invalid page in block 0 of relation global/1262_vm
    [9] WARNING:  checksum verification failed in file "./base/5/2619.1", block 1: calculated 1 but expected 2
    [8] web@web ERROR:  invalid page in block 0 of relation ../../etc/shadow"""
    assert files_in_log(log) == ["base/16384/16390.2", "base/5/2619.1", "global/1262_vm"]


@pytest.mark.parametrize(
    ("is_follower", "checks", "priority"), [(True, 0, 0), (True, 1, 0), (True, 2, None), (False, 0, None)]
)
def test_a_corrupt_replica_is_the_last_resort(is_follower, checks, priority):
    mark = tags({"global/1262": 0}, is_follower=is_follower, checks_without_leader=checks)
    assert mark.pop("failover_priority", None) == priority
    assert mark == {"corrupt": {"global/1262": 0}, "noloadbalance": True}


@pytest.mark.parametrize(
    ("marked", "still_bad", "verdict"), [(0, 0, False), (19, 0, False), (20, 1, False), (20, 0, True)]
)
def test_a_full_mark_ends_only_after_all_files_are_verified(marked, still_bad, verdict):
    assert may_hide_damage(marked, still_bad) == verdict


@pytest.mark.parametrize(("corrupt", "source"), [("", "b"), ("a", "b"), ("b", "c"), ("bc", "a"), ("abc", "a")])
def test_a_backup_copies_the_first_healthy_replica_or_else_the_primary(corrupt, source):
    assert likely_source(list("abc"), "a", set(corrupt)) == source


@pytest.mark.parametrize(
    ("source", "confirmed", "corrupt", "left_out"),
    [
        pytest.param("b", "b", "", "b", id="the source confirms"),
        pytest.param("b", "bc", "", "bc", id="both replicas have the damage"),
        pytest.param("b", "c", "", "c", id="the likely source was down"),
        pytest.param("b", "", "", "b", id="etcd does not answer"),
        pytest.param("b", "a", "a", "b", id="only an older mark"),
        pytest.param("b", "abc", "", "", id="all have the damage"),
        pytest.param("a", "a", "ab", "", id="the source was known to be corrupt"),
    ],
)
def test_a_repeated_backup_leaves_out_the_members_with_the_damage(source, confirmed, corrupt, left_out):
    assert members_to_leave_out(list("abc"), source, set(confirmed), set(corrupt)) == set(left_out)


@pytest.mark.parametrize(
    ("members", "files", "text"),
    [
        ("b", "1", "b has corrupt pages in 1"),
        ("cb", "1234567", "b and c have corrupt pages in 1, 2, 3, 4, 5 and 2 more"),
        ("", "12", "a database server has corrupt pages in 1, 2"),
    ],
)
def test_a_marked_backup_names_only_the_members_that_have_confirmed(members, files, text):
    assert describe_damage(set(members), list(files)) == text


def test_status_and_doctor_name_the_file():
    status, text, _ = read_mark(Output(0, MARK))
    (problem,) = find_problems(Answer(0, MARK))
    assert status is Status.DEGRADED and "base/5/16384" in text and "base/5/16384" in problem.text
    assert read_mark(Output(0, NO_MARK))[0] is Status.OK and not list(find_problems(Answer(0, NO_MARK)))


def objection_with_corrupt(*servers):
    site = example("trio")
    readings = all_well(site)
    for server in servers:
        readings[server] = tuple(
            replace(r, status=Status.DEGRADED) if r.name == PROBE.name else r for r in readings[server]
        )
    return stop_objection(site, readings, site.by_name["a"])


def test_no_switchover_chooses_a_corrupt_replica():
    assert objection_with_corrupt("a").remedy.endswith("--leader a")
    assert objection_with_corrupt("b").remedy.endswith("--leader a --candidate c")
    objection = objection_with_corrupt("b", "c")
    assert (objection.reason, bool(objection.remedy)) == (
        "a is the primary, and b and c may not become it: corrupt",
        False,
    )
