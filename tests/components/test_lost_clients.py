"""When the database ends the session of a client whose server is lost."""

import pytest

from colonnade.onhost.programs.databases.lost_clients import Pings, Stalled, parse_stalled

SILENCE = 10
ADDRESS = "10.0.0.7"
UNANSWERED = Stalled(f"{ADDRESS}:4000", SILENCE, is_unanswered=True)
FULL = UNANSWERED._replace(is_unanswered=False)

CASES = {
    # The connection, whether its server has answered the ping of each second, and whether the session ends.
    "its server is lost": (UNANSWERED, [False], True),
    "silent for less time": (UNANSWERED._replace(silence=9.9), [False], False),
    "its server answers": (UNANSWERED, [True], False),
    "its server answers again": (UNANSWERED, [False] * 20 + [True], False),
    "a client that does not read": (FULL, [True] * 20, False),
    "does not read, and then its server is lost": (FULL, [True] + [False] * 11, True),
    "does not read, and its server misses a few pings": (FULL, [True] + [False] * 10, False),
    "does not read, and its server misses pings twice": (FULL, ([True] + [False] * 8) * 2, False),
    "does not read, behind a firewall that drops pings": (FULL, [False] * 20, False),
}


@pytest.mark.parametrize(("connection", "answers", "is_lost"), CASES.values(), ids=CASES.keys())
def test_a_session_ends_only_if_its_server_is_silent_too(connection, answers, is_lost):
    pings = Pings()
    for second, has_answered in enumerate(answers):
        pings.record({ADDRESS}, {ADDRESS} if has_answered else set(), second)
    assert pings.is_lost(connection, SILENCE, len(answers) - 1) is is_lost


SOCKETS = {
    # What `ss` prints after the addresses, and the silence and `is_unanswered` of a stalled connection.
    "quiet": ("timer:(keepalive,5sec,0) lastsnd:9000 lastack:9000", None),
    "sends": ("timer:(on,200ms,0) lastsnd:4 lastack:999", None),
    "sends again in vain": ("timer:(on,3sec,3) lastsnd:500 lastack:2000", (2, True)),
    "sends again for the second time": ("timer:(on,3sec,2) lastsnd:500 lastack:2000", (2, False)),
    "has not sent since the last answer": ("timer:(on,3sec,3) lastsnd:1000 lastack:2000", (2, False)),
    "its client has no room": ("timer:(persist,3sec,0)", (0, False)),
    "asks for room in vain": ("timer:(persist,3sec,3) lastsnd:9000 lastack:9000", (9, True)),
}


@pytest.mark.parametrize(("details", "stall"), SOCKETS.values(), ids=SOCKETS.keys())
def test_a_connection_is_stalled_while_its_client_takes_no_data(details, stall):
    expected = [Stalled(f"{ADDRESS}:4000", *stall)] if stall else []
    assert parse_stalled([f"0 900 10.0.0.1:5432 {ADDRESS}:4000 {details}"]) == expected


@pytest.mark.parametrize(("peer", "address"), [("[::ffff:10.0.0.7]:4000", ADDRESS), ("[fd00::7]:4000", "fd00::7")])
def test_the_ping_goes_to_the_address_of_the_peer(peer, address):
    assert UNANSWERED._replace(peer=peer).address == address
