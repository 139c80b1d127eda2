"""The queue of tasks, against a stand-in for Valkey that forgets, refuses and hangs up."""

import asyncio
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

from colonnade.drill.checker.ledger import TASKS, check
from colonnade.drill.clock import Clock
from colonnade.drill.history import History
from colonnade.drill.sql.relay import PORT
from colonnade.drill.workload import tasks
from colonnade.drill.workload.context import Context

ANSWERS = {"a-2": b"-NOREPLICAS Not enough good replicas\r\n", "a-3": b""}


async def play(folder, queue, operations):
    enough, up = asyncio.Event(), asyncio.Event()

    async def serve(commands, answers):
        while words := (await commands.readline()).decode().split():
            answer = ANSWERS.get(words[-1], b":1\r\n")
            if words[0] == "DEL":
                queue.clear()
            elif words[0] == "LRANGE":
                answer = "".join([f"*{len(queue)}\r\n", *(f"${len(task)}\r\n{task}\r\n" for task in queue)]).encode()
            elif words[0] == "RPUSH" and words[-1] not in ("a-2", "a-4"):
                queue.append(words[-1])
            if words[-1] == "a-5":
                enough.set()
            if not answer:
                break
            answers.write(answer)
        answers.close()

    up.set()
    route = SimpleNamespace(server="a", user="web", password="secret", relay=SimpleNamespace(up=up, folder=folder))
    server = await asyncio.start_unix_server(serve, folder / f".s.PGSQL.{PORT}")
    async with server, tasks.queued_tasks(Context(None, Clock(), operations.append, 7), [route]) as copies:
        await enough.wait()
    return copies


def test_a_task_that_was_acknowledged_and_is_missing_is_lost(monkeypatch):
    monkeypatch.setattr(tasks, "PAUSE", 0.001)
    queue, operations = ["of an earlier drill"], []
    with TemporaryDirectory() as folder:
        copies = asyncio.run(play(Path(folder), queue, operations))
    assert [operation.result for operation in operations[:5]] == ["ok", "fail", "unknown", "ok", "ok"]
    counts = check(History(tuple(operations)), copies, TASKS).counts
    assert [counts[name] for name in ("lost", "phantom", "unexpected", "unknown_there")] == [1, 0, 0, 1]
    assert queue == []
