"""A cache that takes long to load."""

from __future__ import annotations

import pytest

from colonnade.components.valkey.instance import ASK
from tests.lab.machines import on
from tests.lab.releases import applied
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# 1 GB, in steps that end long before Sentinel misses an answer.
STEPS, KEYS = 500, 10_000
FILL = f"for i = 1, {KEYS} do redis.call('SET', ARGV[1] .. ':' .. i, string.rep('x', 140)) end"


@pytest.fixture
def large_cache(site: LabSite):
    with applied(site, '[cache]\nmax_memory = "2gb"'):
        yield


@pytest.mark.usefixtures("large_cache")
def test_a_killed_valkey_with_a_gigabyte_is_replaced_and_returns_as_a_replica(site: LabSite):
    former = site.primary("valkey")
    # `ask` gives up after 2 s, which a step can take while three servers rewrite their files.
    step = f'{ASK} web EVAL "{FILL}" 0 $step'
    on(site, former, f"for step in $(seq {STEPS}); do {step} || {{ sleep 5; {step}; }} || exit; done")
    site.await_verdict()
    assert site.primary("valkey") == former
    on(site, former, "systemctl kill --signal=KILL valkey-server@web")
    until(lambda: site.status()["primary"]["valkey"] not in (None, former), "no replica has taken over", 60)
    primary = site.primary("valkey")
    assert int(on(site, primary, f"{ASK} web DBSIZE")) >= STEPS * KEYS
    site.await_verdict(within=300)
    on(site, primary, f"{ASK} web FLUSHALL ASYNC")
