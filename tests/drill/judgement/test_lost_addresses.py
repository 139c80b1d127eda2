"""Which faults excuse the requests to a balancer's own address."""

from dataclasses import replace

import pytest

from colonnade.drill.history import History, Injection, Operation, Result
from colonnade.drill.judgement.lost_addresses import set_apart
from tests.sites import example


@pytest.mark.parametrize(
    ("component", "fault", "is_judged"), [("server", "lose", False), ("app", "hang", True), ("visitors", "flood", True)]
)
def test_a_fault_of_the_whole_app_excuses_no_address(component, fault, is_judged):
    site = replace(example("trio"), vips=())
    (address,) = site.fixed_addresses(site.by_name["a"])
    request = Operation(f"http.get@{address}/1", "http.get", address, 503, 2, 2, 3, Result.FAIL)
    history = History((request,), injections=(Injection("a", component, fault, "", 1, 5),))
    assert bool(set_apart(history, site)[0].operations) == is_judged
