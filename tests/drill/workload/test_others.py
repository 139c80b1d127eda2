"""Shapes of operations, as the checkers read them."""

from __future__ import annotations

import json
from itertools import count
from random import Random
from typing import Any

from colonnade.drill.history import Operation, Result
from colonnade.drill.workload import append, primaries
from colonnade.drill.workload.append import AT_ONCE, Keys
from tests.drill.sql.fakes import FakeConnection, FakeRoute, empty
from tests.drill.sql.test_classify import GONE, said
from tests.drill.workload.scene import play, seconds


def ok(operations: list[Operation]) -> list[Operation]:
    return [operation for operation in operations if operation.result is Result.OK]


async def lost_at_commit(connection: FakeConnection, query: str, args: tuple[object, ...]) -> Any:
    if query == "COMMIT":
        raise GONE
    return await lists(connection, query, args)


async def lists(connection: FakeConnection, query: str, args: tuple[object, ...]) -> Any:
    return [41, 42] if query == append.READ else await empty(connection, query, args)


def test_the_same_seed_draws_the_same_transactions() -> None:
    def some(seed: int) -> list[Any]:
        keys, elements, random = Keys("list", append.USES), count(1), Random(seed)
        return [append.random_transaction(random, keys, elements) for _ in range(200)]

    assert some(1) == some(1)
    assert some(1) != some(2)
    sizes = {len(steps) for steps in some(1)}
    assert sizes == {1, 2, 3, 4}
    elements = [step[2] for steps in some(1) for step in steps if step[0] == "append"]
    assert elements == sorted(set(elements))


def test_keys_are_few_at_a_time_and_retire() -> None:
    keys, random = Keys("k", 50), Random(3)
    drawn = [keys.draw(random) for _ in range(1000)]
    assert len(set(drawn[:50])) == AT_ONCE
    assert max(drawn.count(key) for key in set(drawn)) < 100
    assert "k-0" not in drawn[60:]


def test_a_transaction_tells_what_it_appended_and_what_it_read() -> None:
    operations = play(append.run, [FakeRoute("app1", lists)], seconds(0.3))
    steps = [step for operation in ok(operations) for step in operation.value]
    assert {step[0] for step in steps} == {"append", "r"}
    assert all(step[2] == [41, 42] for step in steps if step[0] == "r")
    assert all(isinstance(step[2], int) for step in steps if step[0] == "append")
    assert json.loads(json.dumps(operations[0].value)) == operations[0].value


def test_a_transaction_of_unknown_result_tells_only_what_it_appended() -> None:
    operations = play(append.run, [FakeRoute("app1", lost_at_commit)], seconds(0.3))
    assert {operation.result for operation in operations} == {Result.UNKNOWN}
    assert {step[0] for operation in operations for step in operation.value} == {"append"}


def test_each_database_server_is_tried_and_a_standby_refuses() -> None:
    async def standby(connection: FakeConnection, query: str, args: tuple[object, ...]) -> Any:
        raise said("25006", "cannot execute INSERT in a read-only transaction")

    async def primary(connection: FakeConnection, query: str, args: tuple[object, ...]) -> Any:
        return [{"timeline": 3}]

    operations = play(primaries.run, [FakeRoute("db1", primary), FakeRoute("db2", standby)], seconds(0.3), rate=20)
    assert {(operation.key, operation.result, operation.value) for operation in operations} == {
        ("db1", Result.OK, 3),
        ("db2", Result.FAIL, None),
    }
    assert len(operations) < 20
