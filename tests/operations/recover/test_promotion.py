"""Which survivor is promoted, how it reaches the end of the archive, and what the operator reads about the loss."""

from __future__ import annotations

import subprocess
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from colonnade.components.etcd.api import compare_hashes
from colonnade.onhost.lib.etcd import OUT_OF_RANGE
from colonnade.onhost.lib.wal import Lineage
from colonnade.onhost.steps.etcd_hashes import read_hashes
from colonnade.onhost.steps.fetch_archived import FAILED, FETCHED, MISSING, search
from colonnade.operations.recover.promotion import (
    SKIPPED_TIMELINES,
    Archive,
    Backup,
    Route,
    Survivor,
    best_route,
    best_survivor,
    describe_loss,
    plan_promotion,
)
from colonnade.operations.recover.survey import fetch_script
from colonnade.operations.recover.wal_end import Commit, WalEnd

MB16 = 1 << 24
NOON = datetime(2026, 3, 1, 12, tzinfo=UTC)
# Timeline 2 begins in the middle of segment 5.
LINEAGE = Lineage.parse(2, "1\t0/5800000\tno recovery target specified\n")
SEGMENTS = frozenset(map(LINEAGE.segment, range(1, 10)))


def end(timeline, position, commit=None):
    return WalEnd(timeline, position, position // MB16, Commit(*(commit or (timeline, position)), NOON))


def survivor(name, timeline, position, commit=None):
    segment = f"{timeline:08X}{position // MB16:016X}"
    return Survivor(name, "7", end(timeline, position, commit), segment, timeline)


def backup(timeline, segment):
    return Backup(1, f"backup {segment}", f"{timeline:08X}{segment:016X}", segment * MB16 + 1000, 1)


def test_the_newest_timeline_wins_and_then_the_most_wal():
    assert best_survivor([survivor("a", 1, 9000), survivor("b", 2, 2000), survivor("c", 2, 3000)]).name == "c"


def test_the_timeline_of_an_interrupted_recovery_does_not_beat_a_server_with_newer_commits():
    assert best_survivor([survivor("a", 18, 2100, commit=(1, 2000)), survivor("b", 2, 3000)]).name == "b"


@pytest.mark.parametrize(("position", "needs_backup"), [(0x57FFFF0, False), (0x5800000, True), (0x7000000, True)])
def test_a_survivor_with_a_record_beyond_the_next_timelines_beginning_needs_a_backup(position, needs_backup):
    archive = Archive(segments=SEGMENTS, backups=(backup(1, 2), backup(1, 3)))
    route = best_route(survivor("a", 1, position), archive, LINEAGE)
    assert route == (Route(range(3, 10), backup(1, 3)) if needs_backup else Route(range(5, 10)))


def test_a_backup_of_an_abandoned_timeline_leads_nowhere():
    archive = Archive(segments=SEGMENTS, backups=(backup(1, 6),))
    assert best_route(survivor("a", 1, 0x7000000), archive, LINEAGE) is None


def test_wal_without_a_newer_commit_is_not_replayed_but_its_timeline_is_not_reused():
    own, archive = survivor("a", 1, 0x5000000), Archive(segments=SEGMENTS, timelines=frozenset({2, 3}))
    promotion = plan_promotion([own], own, archive, Route(range(5, 10)), end(2, 0x9000000, commit=(1, 0x5000000)))
    assert (promotion.route, promotion.has_gap, promotion.new_timeline) == (None, False, 4 + SKIPPED_TIMELINES)


def test_the_loss_has_a_time_and_says_what_cannot_be_reached():
    own = survivor("a", 1, 0x7000000)
    promotion = plan_promotion([own], own, Archive(place="in the bucket", segments=SEGMENTS), None, None)
    assert describe_loss(promotion, NOON + timedelta(days=7), reported=0x9000000) == (
        "The last commit that is left is from 2026-03-01 12:00:00 UTC, 7 days ago. Any later commit is lost. "
        "a then lacks 33,554,432 bytes of the WAL that the last primary has reported. "
        "The archive in the bucket has newer WAL, but lacks the segments or a backup that lead to it."
    )
    assert "the time is unknown" in describe_loss(replace(promotion, end=replace(own.end, commit=None)), NOON)


@pytest.mark.parametrize(
    ("name", "statuses", "result"),
    [
        ("A", {"1 A": 49, "2 A": 0}, FETCHED),
        ("A", {"2 A.partial": 0}, FETCHED),
        # The repository that fails may have the whole segment.
        ("A", {"1 A": 49, "2 A.partial": 0}, FAILED),
        ("A", {"1 A.partial": -9}, FAILED),
        ("A", {}, MISSING),
        ("2.history", {"1 2.history.partial": 0}, MISSING),
    ],
)
def test_an_archived_file_is_missing_only_if_each_repository_says_so(name, statuses, result):
    assert search(["1", "2"], name, lambda repository, file: statuses.get(f"{repository} {file}", 1)) == result


@pytest.mark.parametrize(("arguments", "status"), [('"$1" "$2"', 1), ("too-few", 255)])
def test_an_error_in_python_is_not_the_end_of_the_archive(arguments, status):
    script = fetch_script(()).replace('"$1" "$2"', arguments)
    assert subprocess.run(["sh", "-c", script, "fetch", "A", "file"], capture_output=True).returncode == status


def test_members_of_etcd_are_hashed_at_the_newest_revision_or_at_their_own_if_they_lack_it():
    revisions = {"newest": 9, "behind": 8, "silent": 0}

    def ask(name, path, request):
        if request.get("revision", 0) > revisions[name]:
            return {"code": OUT_OF_RANGE}
        return {"header": {"revision": str(revisions[name])}, "asked": request} if revisions[name] else {}

    hashes = read_hashes(revisions, ask)
    assert {name: answer["asked"] for name, answer in hashes.items()} == {"newest": {"revision": 9}, "behind": {}}
    assert read_hashes(["silent"], ask) == {}


def test_a_member_of_etcd_that_has_just_compacted_is_not_called_divergent():
    line = '{} {{"hash": {}, "compact_revision": "{}"}}'.format
    comparison = compare_hashes("\n".join([line("a", 1, 100), line("b", 2, 200), line("c", 1, 100)]))
    assert (comparison.compared, comparison.divergent) == (("a", "c"), ())
