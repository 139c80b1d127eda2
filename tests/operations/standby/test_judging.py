"""What `status`, the dashboard and `doctor` make of a standby's numbers."""

import pytest

from colonnade.components import discover
from colonnade.components.standby.diagnostics import read_disk, read_ttls
from colonnade.components.standby.providers import common_provider
from colonnade.model.diagnostic import Answer
from colonnade.model.outline import make_outline
from colonnade.model.probe import Reading, Status
from colonnade.observe.dashboard import metrics
from colonnade.observe.dashboard.build_snapshot import build_snapshot
from colonnade.observe.dashboard.snapshot import Observation
from colonnade.observe.prometheus import Sample
from colonnade.onhost.steps.follower import has_diverged
from colonnade.operations.deploy.saved.kept_release import unneeded
from colonnade.operations.standby.following import lacks_wal
from tests.operations.standby.pairs import designed, write_pair

NOW = 1_800_000_000
HEALTHY = {"active": 1, "follows": 1, "partner_up": 1, "replayed_timestamp_seconds": NOW - 42}


def snapshot(layout, gauges):
    """Of the dashboard on the standby's monitor, while the units that rest are inactive."""

    def sample(value, **labels):
        return Sample({"server": "s1", **labels}, ((NOW, value),))

    outline, units = make_outline(layout.site, discover().values()), layout.monitored_units
    answers = {
        "up": [sample(1, component="exporters"), sample(0, component="patroni")],
        "units": [sample(component not in outline.resting, name=unit) for unit, component in units["s1"].items()],
        "valkey": [sample(1, __name__="redis_instance_info", app="web", role="master")],
        "standby": [sample(value, __name__=f"colonnade_standby_{name}") for name, value in gauges.items()],
    }
    return build_snapshot(outline, Observation(NOW, metrics.readings(outline, units, answers, "")))


@pytest.mark.parametrize(
    ("gauges", "verdict", "words"),
    [
        ({}, "standing by", "the last replayed commit is 42 s old"),
        ({"replayed_timestamp_seconds": NOW - 400}, "degraded", "6 min old; it gets no newer WAL"),
        ({"partner_up": 0}, "degraded", "42 s old; shop does not answer"),
        ({"diverged": 1}, "degraded", "a restore or a failover of shop has undone replayed commits"),
        ({"outdated": 1}, "degraded", "shop has another spec or other secrets"),
        ({"follows": 0}, "down", "does not follow shop: colonnade stand-by"),
    ],
)
def test_the_verdict_of_a_standby_rests_on_its_follower(tmp_path, gauges, verdict, words):
    seen = snapshot(designed(write_pair(tmp_path), "standby").layout, HEALTHY | gauges)
    assert seen.status.verdict == verdict and words in seen.rows[0].remarks
    assert not {"database", "app"} & {tier.name for tier in seen.status.tiers}


def test_over_ssh_the_dashboard_leaves_out_what_rests_on_a_standby(tmp_path):
    seen = snapshot(designed(write_pair(tmp_path), "standby").layout, HEALTHY)
    probed = (*seen.status.servers["s1"], Reading("patroni", "patroni", Status.DOWN, "does not answer"))
    (row,) = build_snapshot(seen.outline, Observation(NOW, {"s1": probed})).rows
    assert row.state is Status.OK and "the last replayed commit is 42 s old" in row.remarks


def test_a_site_with_a_partner_that_serves_needs_its_database(tmp_path):
    assert snapshot(designed(write_pair(tmp_path), "standby").layout, {"active": 0}).status.verdict == "down"


@pytest.mark.parametrize(
    ("history", "diverged"),
    [
        ("", False),
        ("1\t0/3000000\tx\n\n2\t0/9000000\tno recovery target specified\n", False),
        ("1\t0/3000000\tx\n\n2\t0/8FFFFFF\tbefore 2026-01-01\n", True),
        ("1\t0/2000000\tbefore 2026-01-01\n", True),
    ],
)
def test_a_follower_has_diverged_if_the_next_timeline_leaves_its_wal_out(history, diverged):
    assert has_diverged(2, 0x9000000, history) is diverged


def test_a_position_on_an_earlier_timeline_does_not_count():
    assert lacks_wal(3, 100, {"timeline": 2, "position": 500})
    assert lacks_wal(3, 100, {"timeline": 3, "position": 99})
    assert not lacks_wal(3, 100, {"timeline": 3, "position": 100})


@pytest.mark.parametrize(
    ("storage", "names", "mover", "provider"),
    [
        ("fsn1.your-objectstorage.com", ["static.7.clients.your-server.de."], None, "Hetzner"),
        ("s3.eu-west-1.amazonaws.com", [], "aws", "AWS"),
        ("s3.eu-west-1.amazonaws.com", ["static.7.clients.your-server.de."], "hetzner", None),
        ("s3.example.com", ["mail.example.com."], None, None),
        ("notamazonaws.com", [], "aws", None),
    ],
)
def test_a_bucket_at_productions_provider_is_found(storage, names, mover, provider):
    assert common_provider(storage, names, mover) == provider


@pytest.mark.parametrize(("free", "days"), [(200, []), (100, [None]), (14, [0])])
def test_a_small_disk_stops_a_rehearsal_before_it_stops_a_takeover(free, days):
    assert [problem.days for problem in read_disk(5 * 10**9, Answer(NOW, f"{100 * 10**9}\n{free * 10**9}"))] == days


def test_only_a_long_ttl_is_a_problem():
    (problem,) = read_ttls(Answer(NOW, "example.com 300\nwww.example.com 3600\n"))
    assert "www.example.com has a TTL of 3600 s" in problem.text


def test_the_bucket_keeps_what_a_rollback_needs():
    kept = {"web.json", "web-r2.code2.libs.json", "web-r3.code3.libs.json", "web-code2", "web-code3", "web-libs"}
    old, other = {"web-r1.code1.libs.json", "web-code1"}, {"api.json", "api-code1"}
    assert unneeded("web", kept | old | other, {"r2", "r3"}) == old
