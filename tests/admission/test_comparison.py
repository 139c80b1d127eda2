"""The same visitors meet a site with admission and a site without it, in virtual time."""

import random
from collections import Counter

import pytest

from tests.admission.model import ASGI, POOLED, SESSIONS, Site, Traffic, size_of

FRONT = Traffic("/", 2)
IN_TIME = 3
"""Seconds by which a site without admission may delay a request, and still count as healthy."""
HEALTHY = {
    "a call of 30 s, and a gallery": [
        Traffic("/chat", 1, seconds=70, waits=30, spread=0),
        Traffic("/media/NAME", 80, start=50, seconds=1, waits=0.3),
    ],
    "calls that use most connections": [Traffic("/chat", 2.3, seconds=45, waits=30, spread=0)],
    "webhooks": [Traffic("/hooks/github", 30, seconds=10, waits=1)],
    "webhooks of very different lengths": [Traffic("/hooks/github", 40, seconds=20, waits=1, spread=0.9)],
    "closed event streams": [Traffic("/events", 10, waits=300, has_connection=False, is_event_stream=True)],
    "slow slugs": [Traffic("/NAME", 5, seconds=30, waits=5), Traffic("/login", 1)],
    "one path": [Traffic("/graphql", 8, seconds=40, waits=0.2), Traffic("/graphql", 2, seconds=30, waits=10)],
    "300 long polls": [Traffic("/poll", 12, waits=25, spread=0, has_connection=False)],
    "a service that gets very slow": [
        Traffic("/pay", 5, seconds=10, waits=0.2),
        Traffic("/pay", 5, start=10, waits=10),
    ],
    "a busy site": [Traffic("/products/NAME", 55, seconds=30, computes=2 / 70, spread=0.5)],
}


def failures(visits):
    return Counter((visit.traffic.path, visit.status, visit.refusal) for visit in visits if visit.status != 200)


def is_healthy(visits):
    return all(visit.status == 200 and visit.delay < IN_TIME for visit in visits)


@pytest.mark.parametrize("keys", [SESSIONS, ASGI], ids=["wsgi", "asgi"])
@pytest.mark.parametrize("name", HEALTHY)
def test_ordinary_traffic_is_neither_refused_nor_much_delayed(name, keys):
    traffics = [FRONT, *HEALTHY[name]]
    assert is_healthy(Site(size_of(2, keys), is_guarded=False).play(traffics))
    visits = Site(size_of(2, keys)).play(traffics)
    assert failures(visits) == {}
    assert max(visit.delay for visit in visits) < 10
    assert max(visit.delay for visit in visits if visit.traffic == FRONT) < IN_TIME


def random_page(chance, number):
    path = chance.choice(["/page{}", "/page{}/NAME", "/NAME/page{}", "/api/v1/page{}"]).format(number)
    times = {"start": chance.uniform(0, 15), "seconds": chance.uniform(10, 30), "spread": chance.uniform(0, 0.6)}
    waits = chance.choice([0.1, 0.5, 1, 3, 10, 20])
    return chance.choice(
        [
            Traffic(path, chance.uniform(1, 20), **times),
            Traffic(path, chance.uniform(0.2, 0.6) / 0.05, computes=0.05, **times),
            Traffic(path, min(20, chance.uniform(5, 35) / waits), waits=waits, **times),
            Traffic(path, chance.uniform(1, 8), waits=25, spread=0, has_connection=False),
            Traffic(path, chance.uniform(1, 5), waits=200, has_connection=False, is_event_stream=True, **times),
            Traffic(path, chance.uniform(20, 60), start=chance.uniform(0, 30), seconds=1, waits=min(1, waits)),
        ]
    )


def random_site(seed):
    chance = random.Random(seed)
    size = size_of(chance.choice([2, 8, 32]), chance.choice([SESSIONS, POOLED, ASGI]))
    traffics = [FRONT, *(random_page(chance, number) for number in range(chance.randint(1, 4)))]
    stall = (20, 20 + chance.choice([0, 0, 5, 26]))
    return size, traffics, stall


def test_a_random_site_that_is_healthy_without_admission_loses_no_request_with_it():
    compared = 0
    for seed in range(40):
        size, traffics, stall = random_site(seed)
        if is_healthy(Site(size, is_guarded=False).play(traffics, seed)):
            compared += 1
            visits = Site(size, stall=stall).play(traffics, seed)
            assert failures(visits) == {}, f"seed {seed}"
    assert compared >= 30


@pytest.mark.parametrize("path", ["/pay", "/users/NAME/pay"])
@pytest.mark.parametrize("seed", range(5))
def test_a_page_that_hangs_takes_no_other_page_of_a_random_site_with_it(seed, path):
    size, traffics, _ = random_site(seed)
    quick = [traffic for traffic in traffics if traffic.waits == 0]
    hanging = Traffic(path, 10, seconds=90, waits=0.2, hangs=(10, 200), patience=200)
    visits = Site(size).play([hanging, Traffic("/users/NAME/profile", 2, seconds=90), *quick], seed)
    assert is_healthy(visit for visit in visits if visit.traffic != hanging)
    late = [visit for visit in visits if visit.traffic == hanging and visit.sent > 80]
    refused = [visit for visit in late if visit.status == 503 and visit.seconds < 1.2]
    assert len(refused) >= len(late) - 3 > 0
    assert refused[0].refusal.startswith("by=no-answer")
    assert refused[0].refusal.endswith(f"page=GET {path.replace('NAME', '*')}")


def test_without_admission_the_same_page_takes_the_front_page_with_it():
    hanging = Traffic("/pay", 10, waits=0.2, hangs=(10, 200))
    assert ("/", 500, None) in failures(Site(size_of(2), is_guarded=False).play([hanging, FRONT]))


def crowd(path, rate, seconds=20, **times):
    return Traffic(path, 3 * rate, seconds=seconds, patience=5, **times)


def assert_served(visits, rate, since=10, until=20):
    late = [visit for visit in visits if since <= visit.sent < until]
    assert sum(visit.status == 200 and visit.delay < 2 for visit in late) >= 0.8 * rate * (until - since)
    assert sum(visit.status not in (200, 503) for visit in late) < 0.05 * len(late)


@pytest.mark.parametrize(("gigabytes", "keys"), [(0.75, SESSIONS), (8, SESSIONS), (32, POOLED), (8, ASGI)])
@pytest.mark.parametrize(
    ("rate", "times"),
    [
        pytest.param(70, {"computes": 2 / 70}, id="processor"),
        pytest.param(70, {"computes": 2 / 70, "waits": 0.3}, id="processor and waiting"),
        pytest.param(20, {"locks": 1 / 20, "spread": 0.5}, id="lock"),
    ],
)
def test_an_overload_is_served_at_the_rate_of_the_site(gigabytes, keys, rate, times):
    assert_served(Site(size_of(gigabytes, keys)).play([crowd("/products/NAME", rate, **times)]), rate)


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("times", [{"waits": 0.15, "spread": 0.7}, {"waits": 0.3, "spread": 0.5}], ids=str)
def test_an_overload_of_a_page_whose_times_vary_is_refused_before_visitors_give_up(times, seed):
    """Each visitor who gives up costs new handshakes, which take the processor from the pages."""
    calm = Traffic("/", 23, seconds=3, computes=2 / 70, **times)
    visits = Site(size_of(8)).play([calm, crowd("/", 70, 17, start=3, computes=2 / 70, **times)], seed)
    assert_served(visits, 70, since=13)
    assert sum(visit.status == 0 for visit in visits) < 0.02 * len(visits)


@pytest.mark.parametrize("seed", [2, 6, 8, 9])
def test_a_web_server_whose_limit_has_outgrown_a_crowd_still_finds_the_overload(seed):
    """It has no queue. With these seeds it would fill the workers of all web servers for as long as the crowd lasts."""
    visits = Site(size_of(8)).play([crowd("/", 25, 40, computes=2 / 25, waits=0.1, spread=0.5)], seed)
    assert_served(visits, 25, since=30, until=40)


@pytest.mark.parametrize("seed", range(6))
def test_an_overload_without_a_crowd_does_not_stay_collapsed_after_slow_first_answers(seed):
    """A load balancer that is short of processor time lets little more through than the workers can answer."""
    site = Site(size_of(8), cores=0.7, thrashing=150)
    site.at(2, setattr, site, "cores", 2)
    visits = site.play([Traffic("/", 30, computes=2 / 20, waits=0.2, spread=0.7, patience=5)], seed)
    late = [visit for visit in visits if visit.sent >= 35]
    assert sum(visit.status == 200 and visit.seconds < 2 for visit in late) >= 0.4 * 20 * 25
    assert sum(visit.status == 0 for visit in late) < 0.1 * len(late)


def test_no_visitor_of_a_sudden_crowd_gives_up_at_the_web_server_that_notices_the_overload_last():
    sudden = crowd("/", 70, 8, computes=2 / 70, waits=0.15, spread=0.5)
    statuses = {visit.status for seed in range(10) for visit in Site(size_of(8)).play([sudden], seed)}
    assert statuses == {200, 503}


def test_chance_in_the_times_of_a_waiting_page_seldom_looks_like_an_overload():
    """The rules judge a few answers, so they err in about one of a hundred such bursts."""
    burst = Traffic("/hooks", 40, seconds=8, waits=1, spread=0.9)
    harmed = [seed for seed in range(30) if not is_healthy(Site(size_of(8)).play([burst], seed))]
    assert len(harmed) <= 1


def test_without_admission_the_same_overload_stops_the_site():
    visits = Site(size_of(8, POOLED), is_guarded=False).play([crowd("/", 70, computes=2 / 70)])
    assert {visit.status for visit in visits if visit.sent > 10} == {0}


def test_an_overload_of_a_costly_page_is_served_once_enough_answers_have_shown_it():
    visits = Site(size_of(8, POOLED)).play([crowd("/search", 10, 90, computes=0.2)])
    assert_served(visits, 10, since=40, until=90)


def test_a_long_overload_outlasts_a_failover_and_leaves_nothing_behind():
    afterwards = Traffic("/", 35, start=90, seconds=10, computes=2 / 70)
    site = Site(size_of(8, POOLED), stall=(20, 30))
    visits = site.play([crowd("/", 70, 85, computes=2 / 70), afterwards])
    assert_served(visits, 70, since=45, until=85)
    assert is_healthy(visit for visit in visits if visit.traffic == afterwards)
    assert [list(queue.pages) + list(queue.paths.words) for queue in site.queues] == [[]] * 3


def test_a_crawler_and_a_full_page_refuse_no_other_page():
    others = [Traffic("/", 20, seconds=40), Traffic("/chat", 0.5, seconds=40, waits=10)]
    visits = Site(size_of(8)).play([crowd("/search/NAME", 40, 40, computes=0.05), *others])
    assert {path for path, _, _ in failures(visits)} == {"/search/NAME"}
    visits = Site(size_of(2)).play([Traffic("/export/pdf", 20, seconds=40, waits=5), *others])
    assert {(path, refusal.split()[0]) for path, _, refusal in failures(visits)} == {("/export/pdf", "by=connections")}


@pytest.mark.parametrize("seconds", [1, 5, 26])
def test_a_busy_site_loses_no_request_in_a_failover(seconds):
    traffics = [Traffic("/", 30, computes=2 / 70), Traffic("/buy", 15, computes=2 / 70)]
    assert failures(Site(size_of(2), stall=(10, 10 + seconds)).play(traffics)) == {}


def test_a_burst_is_not_refused():
    assert failures(Site(size_of(2)).play([FRONT, Traffic("/news", 700, seconds=1, computes=2 / 70)])) == {}


@pytest.mark.parametrize("visitors", [20, 50])
def test_pages_that_compute_leave_half_of_the_connections_to_the_next_generation(visitors):
    """Threads may keep their connections, and a restart has the old and the new threads at once."""
    site = Site(size_of(2))
    site.play([Traffic("/", 70 + visitors, seconds=20, computes=2 / 70)])
    assert 2 * site.most_connections < site.size.connections
