"""One read through the read barrier, among commits, replication and failovers: docs/design/connections.md.

The model takes for granted what the one in cluster.py shows: a promoted replica has every acknowledged commit, and the
former primary gets no more commits acknowledged. That primary may answer for any time afterwards, and its replicas may
go on following it. Any server may stay silent, and any answer may be late.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from colonnade.components.shared.postgres.options import confirming_servers


class Barrier(NamedTuple):
    """The conditions of barrier.lua. A test turns one off to see what it is for."""

    asks_anew: bool = True
    """Only answers to questions that were sent after the read arrived count."""
    waits_for_replay: bool = True
    compares_timelines: bool = True
    spared_confirmations: int = 0


class Server(NamedTuple):
    is_primary: bool = False
    timeline: int = 1
    wal: tuple[int, ...] = ()
    """Commits, by number. Its length is the LSN."""
    replayed: int = 0


class Position(NamedTuple):
    is_primary: bool
    timeline: int
    lsn: int


class World(NamedTuple):
    servers: tuple[Server, ...]
    answers: tuple[Position | None, ...]
    commits_left: int
    failovers_left: int
    acknowledged: frozenset[int] = frozenset()
    expected: frozenset[int] | None = None
    """What was acknowledged when the read arrived; None before that."""
    target: Position | None = None

    def with_server(self, number: int, server: Server) -> World:
        return self._replace(servers=_replaced(self.servers, number, server))


Event = tuple[str, World]


def world_of(servers: int, commits: int = 2, failovers: int = 1) -> World:
    return World((Server(is_primary=True), *[Server()] * (servers - 1)), (None,) * servers, commits, failovers)


def events(barrier: Barrier, world: World) -> Iterator[Event]:
    if world.expected is None:
        yield "the read arrives", world._replace(expected=world.acknowledged)
    for number, server in enumerate(world.servers):
        if world.expected is not None or not barrier.asks_anew:
            yield f"db{number} answers", _answered(barrier, world, number, server)
        yield from _primary(world, number, server) if server.is_primary else _replica(world, number, server)
        yield from _following(world, number, server)


def is_stale(barrier: Barrier, world: World) -> bool:
    """Whether the barrier would pass the read on to a server that lacks a commit."""
    if world.expected is None or world.target is None:
        return False
    timeline, lsn = world.target.timeline, world.target.lsn
    agreeing = [
        (server, answer)
        for server, answer in zip(world.servers, world.answers, strict=True)
        if answer and (answer.timeline == timeline or not barrier.compares_timelines)
    ]
    confirmations = sum(answer.timeline == timeline for _, answer in agreeing)
    if confirmations < confirming_servers(len(world.servers)) - barrier.spared_confirmations:
        return False
    return any(answer.lsn >= lsn and world.expected - set(server.wal[: server.replayed]) for server, answer in agreeing)


def _answered(barrier: Barrier, world: World, number: int, server: Server) -> World:
    lsn = server.replayed if barrier.waits_for_replay else len(server.wal)
    answer = Position(server.is_primary, server.timeline, lsn)
    is_target = answer.is_primary and (world.target is None or answer.timeline > world.target.timeline)
    return world._replace(
        answers=_replaced(world.answers, number, answer), target=answer if is_target else world.target
    )


def _primary(world: World, number: int, server: Server) -> Iterator[Event]:
    if world.commits_left:
        written = server._replace(wal=(*server.wal, world.commits_left), replayed=server.replayed + 1)
        less = world._replace(commits_left=world.commits_left - 1)
        yield f"a client commits on db{number}", less.with_server(number, written)
    if server.timeline == _newest(world):
        copies = [other.wal for other in world.servers if other.timeline == server.timeline and not other.is_primary]
        # With two servers Patroni is not strict: the primary commits alone.
        safe = server.wal if len(world.servers) == 2 else max(copies, key=len, default=())
        yield f"db{number} acknowledges", world._replace(acknowledged=world.acknowledged | set(safe))


def _replica(world: World, number: int, server: Server) -> Iterator[Event]:
    yield f"db{number} replays", world.with_server(number, server._replace(replayed=len(server.wal)))
    if world.failovers_left and world.acknowledged <= set(server.wal):
        promoted = Server(True, _newest(world) + 1, server.wal, len(server.wal))
        less = world._replace(failovers_left=world.failovers_left - 1)
        yield f"db{number} is promoted", less.with_server(number, promoted)


def _following(world: World, number: int, server: Server) -> Iterator[Event]:
    for source, primary in enumerate(world.servers):
        if not primary.is_primary or source == number or primary.timeline < server.timeline:
            continue
        if not server.is_primary and primary.wal[: len(server.wal)] == server.wal:
            wal = primary.wal[: len(server.wal) + 1]
            streaming = server._replace(timeline=primary.timeline, wal=wal)
            yield f"db{number} streams from db{source}", world.with_server(number, streaming)
        else:
            common = tuple(commit for commit in server.wal if commit in primary.wal)
            rewound = Server(False, primary.timeline, common, len(common))
            yield f"db{number} rewinds to db{source}", world.with_server(number, rewound)


def _newest(world: World) -> int:
    return max(server.timeline for server in world.servers)


def _replaced(items: tuple, number: int, item: object) -> tuple:
    return (*items[:number], item, *items[number + 1 :])
