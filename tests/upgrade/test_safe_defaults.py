"""The site of 0.7.0 learns of each safe default that changes it, and is spared those that would harm it."""

from dataclasses import replace

import pytest

from colonnade.model.app import Process
from tests.sites import design_of, example


def kept_lines(upgrade):
    return {change.keep for change in upgrade.defaults}


def test_the_plan_has_the_line_that_keeps_each_old_value(reviewed):
    trio = example("trio")
    processes = (Process("tasks", "work", drain=3600), Process("huey", "run_huey", once=True, stop_signal="SIGINT"))
    upgrade, refusals = reviewed(design=design_of(replace(trio, apps=(replace(trio.apps[0], processes=processes),))))
    assert not refusals
    assert kept_lines(upgrade) >= {
        'pool = "transaction" in [apps.web.database]',
        "limit_requests = false in [apps.web]",
        "watch = 0 in [apps.web]",
        'health = "/" in [apps.web]',
        "restart_after_failover = false in [apps.web]",
        "drain = 30 in [apps.web.processes.tasks]",
        "once = false in [apps.web.processes.huey]",
        'stop_signal = "SIGTERM" in [apps.web.processes.huey]',
        'policy = "volatile-lru" in [apps.web.cache]',
        "egress = [] in [firewall]",
    }


@pytest.mark.parametrize(
    ("survey", "key"),
    [
        ({"pool_clients": {"web": 120}}, "apps.web.database.pool"),
        ({"evicted_keys": {"web": 1}}, "apps.web.cache.policy"),
    ],
)
def test_evidence_of_harm_stops_the_apply_until_the_spec_decides(reviewed, survey, key):
    assert [refusal.where for refusal in reviewed(**survey)[1]] == [key]
    assert not reviewed(values=[key], **survey)[1]


def test_sessions_that_fit_and_a_policy_for_all_apps_stop_nothing(reviewed):
    upgrade, refusals = reviewed(values=["cache.policy"], pool_clients={"web": 20}, evicted_keys={"web": 9})
    assert not refusals and not any("policy" in line for line in kept_lines(upgrade))
