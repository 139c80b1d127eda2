"""When crowd.lua lets a load balancer close new connections. `bench/run overload` has the real crowd."""

import pytest
from lupa.lua54 import LuaRuntime

from colonnade.components.haproxy import CROWD_LUA
from tests.sites import designed, file_of


def verdicts(queues, rate):
    """Returns for each look, four a second, whether new connections are closed."""
    lua = LuaRuntime()
    lua.execute("core = { register_task = function() end }")
    lua.execute(file_of(designed("trio"), "a", CROWD_LUA))
    judge, state = lua.globals().judge_queue, lua.table()
    return [judge(state, tasks, rate * look / 4, 100 + look / 4)[0] for look, tasks in enumerate(queues)]


@pytest.mark.parametrize(
    ("queues", "rate"),
    [
        pytest.param([0, 5000, 3000, 1000, 0], 0, id="a burst"),
        pytest.param([300] * 40, 10_000, id="a busy load balancer"),
        pytest.param([200] * 40, 400, id="a load test with 200 clients"),
        pytest.param([60] * 40, 0, id="a short queue on a slow server"),
    ],
)
def test_nobody_is_turned_away_without_a_long_wait(queues, rate):
    assert not any(verdicts(queues, rate))


def test_a_crowd_is_turned_away_while_the_queue_is_long_and_is_forgotten_afterwards():
    queues = [700] * 4 + [10, 40] + [0] * 9 + [40]
    assert verdicts(queues, 60) == [False] * 3 + [True, False, True] + [False] * 10
