"""`doctor` and the alerts warn of what threatens many customers, and not of one customer's problem."""

import pytest

from colonnade.onhost.programs.custom_domains.dangers import Danger, dangers_of
from colonnade.onhost.programs.custom_domains.registry import DNS_FAILS, Registry, SiteNames
from colonnade.onhost.programs.custom_domains.schedule import Validity

NOW, DAY = 1e9, 86400
SITE = SiteNames((), "internal")
NAMES = [f"shop{number}.example.org" for number in range(1000)]


def listed(names=NAMES):
    registry = Registry()
    registry.take_list("web", names, SITE, NOW - DAY)
    return registry


def signed(days_ago):
    start = NOW - days_ago * DAY
    return Validity(start + 90 * DAY, start + 60 * DAY, start=start)


@pytest.mark.parametrize(
    ("before", "after", "leaving"),
    [(NAMES, [], 1000), (NAMES, NAMES[:700], 300), (NAMES, NAMES[1:], 0), (NAMES[:1], [], 0)],
)
def test_names_that_leave_in_bulk_are_a_danger_until_they_return(before, after, leaving):
    registry = listed(before)
    for seconds in (0, 15, DAY - 15):
        registry.take_list("web", after, SITE, NOW + seconds)
        assert dangers_of(registry, "web", {}, NOW + seconds)["leaving"] == Danger(leaving, leaving and NOW + DAY)
    registry.take_list("web", before, SITE, NOW + DAY - 1)
    assert dangers_of(registry, "web", {}, NOW + DAY - 1)["leaving"] == Danger()


@pytest.mark.parametrize(
    "symptom", [{}, {"ca_problem": "no answer"}, {"dns_problem": DNS_FAILS}, {"ca_problem": "timeout", "refusals": 3}]
)
def test_renewals_that_have_stopped_are_a_danger_three_weeks_before_the_first_expiry(symptom):
    registry, certificates = listed(), {name: signed(number * 0.06) for number, name in enumerate(NAMES)}
    for domain in registry.domains.values():
        vars(domain).update(symptom)
    dangers = [dangers_of(registry, "web", certificates, NOW + days * DAY)["unrenewed"] for days in (7, 8, 100)]
    first_expiry = certificates[NAMES[-1]].end
    assert dangers == [Danger(), Danger(8, first_expiry), Danger(1000, first_expiry)]


@pytest.mark.parametrize(
    ("symptom", "late", "last_signed"),
    [
        ({"refusals": 9}, 1, 50),
        ({"refusals": 9}, 20, 1),
        ({"dns_problem": DNS_FAILS}, 20, 1),
        ({"dns_problem": "its A record leads elsewhere"}, 20, 50),
        ({"dns_problem": "it has no DNS record"}, 20, 50),
    ],
)
def test_customers_own_problems_are_no_danger(symptom, late, last_signed):
    registry = listed()
    certificates = dict.fromkeys(NAMES, signed(last_signed)) | dict.fromkeys(NAMES[:late], signed(80))
    for name in NAMES[:late]:
        vars(registry.domains[name]).update(symptom)
    assert dangers_of(registry, "web", certificates, NOW)["unrenewed"] == Danger()


def test_two_refused_renewals_are_a_danger_of_their_own_app_also_behind_a_name_without_certificate():
    registry, certificates = listed(NAMES[:3]), dict.fromkeys(NAMES[1:3], signed(80))
    for name in certificates:
        registry.domains[name].refusals = 9
    assert dangers_of(registry, "web", certificates, NOW)["unrenewed"] == Danger(2, signed(80).end)
    registry.take_list("api", [], SITE, NOW)
    assert dangers_of(registry, "api", certificates, NOW)["unrenewed"] == Danger()
