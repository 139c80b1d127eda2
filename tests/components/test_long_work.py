"""Which queries and idle transactions of workers end, and which go on."""

import pytest

from colonnade.onhost.programs.app.abandoned_requests import Waiting, find_abandoned, update_late
from colonnade.onhost.programs.app.watched_worker import LEAST_UPLOAD, has_worked, waited_seconds
from colonnade.onhost.programs.databases.long_work import Connection, describe_end, find_harmful, is_runaway

TIMEOUT = 60
WORKER = "colonnade-web@1"
FULL = "the app has no connection left of 2"
BLOCKS = "it has blocked another query for 31 s"


def query(seconds, unit=WORKER, **facts):
    return Connection(1, unit, "active", seconds, **facts)


def transaction(seconds, unit=WORKER, **facts):
    return Connection(1, unit, "idle in transaction", seconds, **facts)


def unused(seconds, **facts):
    return Connection(1, WORKER, "idle", seconds, **facts)


BUSY = query(1.9)._replace(pid=2)
HARM = {
    # The judged connection, another connection of the app, the app's limit, and the reason to end the first.
    "a thread's query": (query(3600), BUSY, 3, None),
    "a stream's transaction": (transaction(3600), BUSY, 3, None),
    "an app without a limit": (transaction(3600), BUSY, -1, None),
    "a transaction that blocks": (transaction(61, blocks_for=31), BUSY, 3, BLOCKS),
    "a query that blocks": (query(61, blocks_for=31), BUSY, 3, BLOCKS),
    "a wait that can end in time": (transaction(61, blocks_for=30), BUSY, 3, None),
    "a blocker whose request can end in time": (transaction(60, blocks_for=31), BUSY, 3, None),
    "the second in a queue for a lock": (query(61, blocks_for=31, is_blocked=True), BUSY, 3, None),
    "a session that holds an advisory lock": (unused(3600, blocks_for=31), BUSY, 3, None),
    "a process that blocks": (transaction(61, "colonnade-web-mail@1", blocks_for=31), BUSY, 2, None),
    "a client without a name": (transaction(61, "", blocks_for=31), BUSY, 2, None),
    "an overdue transaction at the limit": (transaction(61), BUSY, 2, FULL),
    "a failed transaction at the limit": (Connection(1, WORKER, "idle in transaction (aborted)", 61), BUSY, 2, FULL),
    "an overdue query at the limit": (query(61), BUSY, 2, FULL),
    "a download at the limit": (query(61, is_transfer=True), BUSY, 2, None),
    "an unused connection at the limit": (unused(3600), transaction(5), 2, None),
    "a call to another service at the limit": (transaction(60), BUSY, 2, None),
    "a quick leak that has stopped the app": (transaction(10.1), transaction(2), 2, FULL),
    "a quick leak beside a busy process": (transaction(11), query(0, "colonnade-web-mail@1"), 2, FULL),
    "a quick leak beside a free connection": (transaction(11), unused(30), 2, None),
    "a quick leak below the limit": (transaction(11), transaction(2), 3, None),
    "a young transaction in a standstill": (transaction(10), transaction(2), 2, None),
    "a slow query in a standstill": (query(11), transaction(2), 2, None),
}


@pytest.mark.parametrize(("judged", "other", "limit", "reason"), HARM.values(), ids=HARM.keys())
def test_only_what_harms_another_ends(judged, other, limit, reason):
    assert find_harmful("web", [judged, other], limit, TIMEOUT) == ({judged: reason} if reason else {})


RUNAWAYS = {
    # The connection, the age of the abandoned request, and whether the query ends.
    "began with the request": (query(61), 61, True),
    "began as the visitor left": (query(61), 121, True),
    "a thread from before the request": (query(62), 61, False),
    "a thread from after the visitor": (query(61), 122, False),
    "can belong to a request that is in time": (query(60), 100, False),
    "of another worker": (query(61, "colonnade-web@1b"), 61, False),
    "of that worker on another server": (query(61, is_from_here=False), 61, False),
    "a download": (query(61, is_transfer=True), 61, False),
    "an idle transaction": (transaction(61), 61, False),
}


@pytest.mark.parametrize(("connection", "request_age", "ends"), RUNAWAYS.values(), ids=RUNAWAYS.keys())
def test_a_query_ends_with_its_abandoned_request(connection, request_age, ends):
    assert is_runaway(connection, WORKER, request_age, TIMEOUT) is ends


REPORT = Waiting(0, "GET /report")
CONNECTION = Waiting(0, client="10.0.0.1:4000")
LOOKS = {
    # The request, the last moment at which it waits, the moment of the question, the clients then, and the answer.
    "still runs": (REPORT, 62, 62, (), True),
    "dropped when its visitor left": (REPORT, 57.5, 62, (), True),
    "answered in time": (REPORT, 57, 62, (), False),
    "its visitor still waits": (REPORT, 60, 60, (), False),
    "its last query can become overdue": (REPORT, 130, 130, (), True),
    "hangs for hours": (REPORT, 131, 131, (), False),
    "the proxy has closed its connection": (CONNECTION, 59, 62, (), True),
    "a quiet WebSocket": (CONNECTION, 62, 62, (CONNECTION.client,), False),
}


@pytest.mark.parametrize(("waiting", "seen", "now", "clients", "is_abandoned"), LOOKS.values(), ids=LOOKS.keys())
def test_a_request_is_abandoned_when_it_has_had_no_answer_in_time(waiting, seen, now, clients, is_abandoned):
    late = update_late(update_late([], [waiting], seen, TIMEOUT), [], now, TIMEOUT)
    assert find_abandoned(late, clients, now, TIMEOUT) == [waiting] * is_abandoned


def test_two_looks_at_a_connection_are_one_request():
    again = CONNECTION._replace(began=0.01)
    assert update_late([REPORT, CONNECTION], [REPORT, again], 59, TIMEOUT) == [REPORT, again]


@pytest.mark.parametrize(("age", "is_late"), [(0.9, False), (1, True)])
def test_a_short_timeout_does_not_make_every_request_late(age, is_late):
    assert bool(update_late([], [REPORT], age, 2)) is is_late


@pytest.mark.parametrize(
    ("counts", "seconds"),
    [
        ({"bytes_received": 90, "lastrcv": 5000, "lastsnd": 5000}, 5),
        ({"bytes_received": 90, "bytes_sent": 10, "lastrcv": 5000, "lastsnd": 7000}, 5),
        ({"bytes_received": 90, "bytes_sent": 10, "lastrcv": 5000, "lastsnd": 5000}, 0),
        ({"lastrcv": 5000, "lastsnd": 5000}, 0),
    ],
    ids=["first request", "later request", "answered", "no request"],
)
def test_a_client_waits_if_it_has_sent_the_last_data(counts, seconds):
    assert waited_seconds(counts) == seconds


@pytest.mark.parametrize(
    ("after", "verdict"),
    [
        pytest.param({"old": (500, 90)}, False, id="nothing has moved"),
        pytest.param({"old": (501, 90)}, True, id="an answer"),
        pytest.param({"old": (500, 90 + LEAST_UPLOAD)}, False, id="what the server reads while the app hangs"),
        pytest.param({"old": (500, 91 + LEAST_UPLOAD)}, True, id="an upload"),
        pytest.param({"new": (3000, 500)}, False, id="the handshake of a new connection"),
    ],
)
def test_a_worker_has_worked_if_it_has_answered_or_read_an_upload(after, verdict):
    assert has_worked({"old": (500, 90)}, after) is verdict


def test_the_log_says_what_has_ended_and_why():
    assert describe_end(query(61.2), FULL) == f"colonnade has ended a query after 61 s (PostgreSQL's PID 1): {FULL}"
    assert "ended an idle transaction after" in describe_end(transaction(61), FULL)
