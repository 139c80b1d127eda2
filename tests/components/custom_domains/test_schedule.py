"""Orders follow the CA's answers, and names that fail delay no other."""

from bisect import bisect_right
from dataclasses import dataclass, field

import pytest

from colonnade.onhost.programs.custom_domains.registry import Domain, Registry, SiteNames
from colonnade.onhost.programs.custom_domains.schedule import (
    MOST_LOOKUPS,
    Validity,
    next_lookups,
    next_orders,
    note_certificate,
    note_failure,
    note_order,
)

NOW, HOUR, DAY = 1e9, 3600, 86400
NEW, FIRST = "new.example.org", "shop0.example.org"
# Seconds for an order: it ends in the second round after its start.
STEP = 8


def registry_of(count, **values):
    names = (f"shop{number}.example.org" for number in range(count))
    return Registry({name: Domain("web", NOW - DAY, **{"looked_up_at": NOW, **values}) for name in names})


@dataclass
class Authority:
    """Has the limit of Let's Encrypt: 300 orders at once, and one more in 36 s. Names that it knows are exempt."""

    known: set = field(default_factory=set)
    failures: dict = field(default_factory=dict)
    """By name, the first answers: whether each is a refusal, and its Retry-After."""
    full_at: float = 0
    requests: list = field(default_factory=list)
    signed: dict = field(default_factory=dict)
    """Seconds after the start, by name."""
    spare: list = field(default_factory=list)
    """In each step, whether the account could have placed an order for another name."""

    def wait(self, now):
        return max(0, self.full_at - now - 299 * 36)

    def failure(self, name, now):
        self.requests.append(now)
        if name not in self.known:
            if self.wait(now):
                return False, self.wait(now)
            self.full_at = max(self.full_at, now) + 36
        return self.failures[name].pop(0) if self.failures.get(name) else None

    def play(self, registry, certificates, hours):
        """Plays the leader's rounds, with DNS that is in order."""
        for domain in registry.domains.values():
            domain.looked_up_at = 2 * NOW
        for now in range(int(NOW), int(NOW + hours * HOUR), STEP):
            names = next_orders(registry, certificates, (), now)
            for name in names:
                note_order(registry, name, now)
            for name in names:
                if failure := self.failure(name, now):
                    note_failure(registry, name, "no", failure[0], failure[1] and now + failure[1], now)
                else:
                    certificates[name], self.signed[name] = Validity(now + 90 * DAY, now + 60 * DAY), now - NOW
                    note_certificate(registry.domains[name])
            self.spare.append(not self.wait(now))
        return self


REFUSAL, SILENCE = (True, 0), (False, 0)


def most_within(times, seconds):
    return max(bisect_right(times, start + seconds) - index for index, start in enumerate(times))


def test_after_a_takeover_a_thousand_names_have_their_certificates_within_an_hour():
    registry = registry_of(1000)
    ca = Authority(known=set(registry.domains)).play(registry, {}, 1)
    assert len(ca.signed) == len(ca.requests) == 1000


def test_an_import_takes_what_the_ca_allows_and_mostly_leaves_an_order_for_the_sites_own_names():
    ca = Authority().play(registry_of(1000), {}, 7.2)
    assert len(ca.signed) == 1000 and len(ca.requests) < 1500
    assert sum(ca.spare) > 0.75 * len(ca.spare)


def test_during_an_import_no_lane_starves():
    registry = registry_of(1000)
    ending, refused, *others = registry.domains
    due, broken = others[:20], others[20:30]
    registry.domains[NEW] = Domain("web", NOW)
    for name in (ending, refused, *broken):
        registry.domains[name].ca_problem, registry.domains[name].refusals = "no", 1
    certificates = {ending: Validity(NOW + HOUR, 0), **dict.fromkeys(due, Validity(NOW + 20 * DAY, 0))}
    failures = {NEW: [SILENCE], **{name: [REFUSAL] * 99 for name in broken}}
    # The import has used the CA's burst up.
    ca = Authority(failures=failures, full_at=NOW + 300 * 36).play(registry, certificates, 1)
    assert max(ca.signed.get(name, DAY) for name in (NEW, ending, refused)) < 600
    assert set(due) < ca.signed.keys() and len(ca.signed) > 60


def test_lanes_take_turns_also_if_the_ca_takes_one_order_after_each_pause():
    registry = registry_of(30)
    names = list(registry.domains)
    certificates = dict.fromkeys(names[:15], Validity(NOW + 20 * DAY, 0))
    signed = []
    for now in range(int(NOW), int(NOW) + 2000, 200):
        for domain in registry.domains.values():
            domain.looked_up_at = now
        first, *others = chosen = next_orders(registry, certificates, (), now)
        for name in chosen:
            note_order(registry, name, now)
        for name in others:
            note_failure(registry, name, "too many", False, now + 190, now)
        certificates[first] = Validity(2 * NOW, 2 * NOW)
        signed.append(first in names[:15])
    assert sum(signed) == 5


@pytest.mark.parametrize("failure", [REFUSAL, SILENCE, (False, 30 * HOUR)], ids=["refused", "silent", "limited"])
def test_the_newest_names_may_fail_for_ever_without_holding_up_the_others(failure):
    registry = registry_of(200)
    names = list(registry.domains)
    for name in names[:50]:
        registry.domains[name].listed_at = NOW
    ca = Authority(set(names), {name: [failure] * 999 for name in names[:50]}).play(registry, {}, 1)
    assert ca.signed.keys() == set(names[50:])


def test_a_ca_that_is_down_gets_few_requests_and_then_signs_all():
    registry = registry_of(1000)
    ca = Authority(set(registry.domains), {name: [SILENCE] for name in registry.domains})
    assert most_within(ca.play(registry, {}, 3).requests[:20], 60) <= 16
    assert len(ca.signed) == 1000


def test_a_name_that_the_ca_refuses_fails_fewer_than_five_times_in_an_hour():
    times = Authority(failures={FIRST: [REFUSAL] * 99}).play(registry_of(1), {}, 72).requests
    assert (most_within(times, HOUR), times[-1] - times[-2]) == (4, DAY)


@pytest.mark.parametrize("was_refused", [True, False])
def test_the_pause_that_the_ca_asks_for_is_kept(was_refused):
    registry = registry_of(1)
    note_failure(registry, FIRST, "too many", was_refused, NOW + 500, NOW)
    assert [len(next_orders(registry, {}, (), NOW + seconds)) for seconds in (499, 500)] == [0, 1]


@pytest.mark.parametrize(("asked_for", "pause"), [(0, 900), (2 * HOUR, 2 * HOUR)])
def test_a_name_that_returns_to_the_list_is_ordered_as_soon_as_the_ca_allows(asked_for, pause):
    registry, site_names = registry_of(2, refusals=10, looked_up_at=2 * NOW), SiteNames((), "internal")
    names = list(registry.domains)
    for name in names:
        note_failure(registry, name, "CAA forbids", True, NOW + asked_for, NOW)
    registry.take_list("web", names[1:], site_names, NOW + 15)
    registry.take_list("web", names, site_names, NOW + 30)
    assert [next_orders(registry, {}, (), NOW + seconds) for seconds in (pause - 1, pause)] == [[], [FIRST]]


@pytest.mark.parametrize(
    "values", [{"dns_problem": "no record"}, {"looked_up_at": 0}, {"looked_up_at": NOW - HOUR}, {"missing_since": NOW}]
)
def test_only_a_listed_name_with_fresh_and_good_dns_is_ordered(values):
    assert (len(next_orders(registry_of(1), {}, (), NOW)), next_orders(registry_of(1, **values), {}, (), NOW)) == (
        1,
        [],
    )


def test_slow_retries_leave_room_for_a_new_name():
    registry = registry_of(300, ca_problem="no", refusals=1)
    running = next_orders(registry, {}, (), NOW)
    assert (len(running), next_orders(registry, {}, running, NOW)) == (2, [])
    registry.domains[NEW] = Domain("web", NOW, looked_up_at=NOW)
    assert next_orders(registry, {}, running, NOW) == [NEW]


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
