"""Orders keep within the CA's limits, and names that fail delay no other."""

from bisect import bisect_right

import pytest

from colonnade.components.custom_domains.programs.registry import Domain, Registry
from colonnade.components.custom_domains.programs.schedule import (
    MOST_LOOKUPS,
    Validity,
    next_lookups,
    next_orders,
    note_failure,
    note_order,
)

NOW, HOUR, DAY = 1e9, 3600, 86400
NEW = "new.example.org"


def registry_of(count, **values):
    names = (f"shop{number}.example.org" for number in range(count))
    return Registry({name: Domain("web", NOW - DAY, **{"looked_up_at": NOW, **values}) for name in names})


def times_of_orders(registry, certificates, hours, *, is_refused=False):
    """Plays a round each 20 s, with DNS that is in order and a CA that answers at once."""
    times = []
    for now in range(int(NOW), int(NOW) + hours * HOUR, 20):
        for domain in registry.domains.values():
            domain.looked_up_at = now
        for name in next_orders(registry, certificates, (), now):
            note_order(registry, name, now)
            times.append(now)
            if is_refused:
                note_failure(registry.domains[name], "no", True, 0, now)
            else:
                certificates[name] = Validity(now + 90 * DAY, now + 60 * DAY)
    return times


def most_within(times, seconds):
    return max(bisect_right(times, start + seconds) - index for index, start in enumerate(times))


def test_many_names_get_one_order_each_and_fewer_than_300_in_three_hours():
    times = times_of_orders(registry_of(400), {}, 5)
    assert len(times) == 400
    assert 280 < most_within(times, 3 * HOUR) <= 290


def test_a_name_that_the_ca_refuses_fails_fewer_than_five_times_in_an_hour():
    times = times_of_orders(registry_of(1), {}, 72, is_refused=True)
    assert (most_within(times, HOUR), times[-1] - times[-2]) == (4, DAY)


def test_the_pause_that_the_ca_asks_for_is_kept():
    registry = registry_of(1)
    note_failure(registry.domains["shop0.example.org"], "too many", True, NOW + 500, NOW)
    assert [len(next_orders(registry, {}, (), NOW + seconds)) for seconds in (499, 500)] == [0, 1]


@pytest.mark.parametrize(
    "values", [{"dns_problem": "no record"}, {"looked_up_at": 0}, {"looked_up_at": NOW - HOUR}, {"missing_since": NOW}]
)
def test_only_a_listed_name_with_fresh_and_good_dns_is_ordered(values):
    assert (len(next_orders(registry_of(1), {}, (), NOW)), next_orders(registry_of(1, **values), {}, (), NOW)) == (
        1,
        [],
    )


@pytest.mark.parametrize("is_refused", [True, False], ids=["refusals", "renewals"])
def test_repeated_orders_leave_budget_and_room_for_a_new_name(is_refused):
    registry = registry_of(300, ca_problem="no" if is_refused else "")
    certificates = {} if is_refused else dict.fromkeys(registry.domains, Validity(NOW + 20 * DAY, NOW))
    assert len(times_of_orders(registry, certificates, 1, is_refused=is_refused)) > 80
    now = NOW + HOUR + 45
    running = next_orders(registry, certificates, (), now)
    registry.domains[NEW] = Domain("web", now, looked_up_at=now)
    assert next_orders(registry, certificates, running, now)[0] == NEW


def test_a_certificate_that_is_about_to_expire_comes_before_new_names():
    registry = registry_of(100)
    assert next_orders(registry, {"shop77.example.org": Validity(NOW + HOUR, 0)}, (), NOW)[0] == "shop77.example.org"


def test_silent_name_servers_leave_room_for_the_lookup_of_a_new_name():
    registry = registry_of(999, dns_problem="its DNS fails", looked_up_at=NOW - HOUR)
    running = next_lookups(registry, {}, (), NOW)
    assert (len(running), next_lookups(registry, {}, running, NOW)) == (MOST_LOOKUPS // 2, [])
    registry.domains[NEW] = Domain("web", NOW)
    assert next_lookups(registry, {}, running, NOW) == [NEW]


@pytest.mark.parametrize(
    ("age", "certificate", "pause"), [(0, None, 15), (DAY, None, 300), (DAY, Validity(2 * NOW, 2 * NOW), HOUR)]
)
def test_a_young_name_is_looked_up_most_often(age, certificate, pause):
    registry = Registry({NEW: Domain("web", NOW - age, looked_up_at=NOW)})
    certificates = {NEW: certificate} if certificate else {}
    assert [next_lookups(registry, certificates, (), NOW + seconds) for seconds in (pause - 1, pause)] == [[], [NEW]]
