"""The check before a promotion, one call at a time, in the same way as program.py runs the program."""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import cache

from colonnade.onhost.lib.etcd import Key
from colonnade.onhost.programs.patroni import before_promotion
from tests.failover_model.program import Call, Waiting

PROMOTE, REFUSE = Call("promote"), Call("refuse")
QUORUM_MODE = Key(json.dumps({"synchronous_mode": "quorum"}))


@cache
def next_step(server: str, answers: tuple[str, ...], members: tuple[str, ...]) -> Call:
    """Return PROMOTE, REFUSE, or the call that comes after these answers: `keys`, or `position` of a member.

    One attempt is enough: the next one would be the same as a first attempt at a later moment.
    """
    cluster = Answers(server, iter(answers))
    try:
        objection = before_promotion.count_votes(cluster, {name: name for name in members})
    except Waiting as waiting:
        return waiting.call
    except OSError:
        return REFUSE
    return REFUSE if objection else PROMOTE


class Answers:
    """What the check asks etcd and Patroni. An empty answer is none. No disk is reset here: see elections.py."""

    def __init__(self, server: str, given: Iterator[str]) -> None:
        self.server, self.url, self.given = server, server, given

    def patroni_keys(self, revision: int = 0) -> dict[str, Key]:
        if revision:
            return {}  # In the model no operator forces a failover.
        leader, sync = json.loads(self._answer(Call("keys")))
        return {"leader": Key(leader, 1, 1), "sync": Key(sync), "config": QUORUM_MODE, "status": Key("{}")}

    def ask(self, url: str, seconds: int) -> dict:
        commits = int(self._answer(Call("position", (url.removesuffix("/patroni"),))))
        return {"timeline": 1, "xlog": {"received_location": 1 + commits}}

    def _answer(self, call: Call) -> str:
        answer = next(self.given, None)
        if answer is None:
            raise Waiting(call)
        if not answer:
            raise OSError("no answer")
        return answer
