"""barrier.lua: no read reaches a server that lacks a commit which was acknowledged before the read."""

import pytest

from tests.lua.proxy import REPLICAS, until

pytestmark = pytest.mark.lab
READS = "consistent"


def on_a_replica(proxy):
    """Return a connection, its replica and the other replica."""
    until(lambda: proxy.in_rotation() == {"b", "c"}, "both replicas are in rotation")
    client = proxy.pooled(REPLICAS)
    name = client.ask()
    (other,) = {"b", "c"} - {name}
    return client, proxy.members[name], proxy.members[other]


def test_a_read_waits_until_its_replica_has_replayed_the_last_commit(proxy):
    client, replica, other = on_a_replica(proxy)
    proxy.members["a"].lsn = other.lsn = 200
    replica.lsn = 199
    client.send("after the commit")
    assert client.is_waiting()
    assert "after the commit" not in replica.queries
    replica.lsn = 200
    assert client.answer() == replica.name


def test_a_read_on_the_own_replica_waits_too(proxy):
    own, primary, other = proxy.members.values()
    own.role, primary.role = "replica", "primary"
    proxy.await_roles()
    until(lambda: proxy.in_rotation() == {"a", "c"}, "both replicas are in rotation")
    client = proxy.pooled(REPLICAS)
    primary.lsn = other.lsn = 200
    client.send("after the commit")
    assert client.is_waiting()
    own.lsn = 200
    assert client.answer() == "a"


def test_a_position_on_an_older_timeline_does_not_count(proxy):
    client, replica, other = on_a_replica(proxy)
    proxy.members["a"].timeline = other.timeline = 2
    replica.lsn = 999
    client.send("after the failover")
    assert client.is_waiting()
    replica.timeline = 2
    assert client.answer() == replica.name


def test_a_replica_that_still_follows_a_deposed_primary_answers_no_read(proxy):
    client, replica, other = on_a_replica(proxy)
    other.timeline, other.lsn, other.role = 2, 200, "primary"
    until(lambda: other.name in proxy.up("primary") or other.name not in proxy.up("replicas"), "the promotion shows")
    proxy.members["a"].knows_position = False
    client.send("after the promotion")
    assert client.is_waiting()
    replica.timeline, replica.lsn = 2, 200
    assert client.answer() == replica.name


def test_a_primary_that_no_replica_confirms_answers_no_read_at_once(proxy):
    client, _ = proxy.session(database="web_replica")
    assert client.ask() == "a"
    proxy.members["b"].knows_position = proxy.members["c"].knows_position = False
    client.send("while another server may be the primary")
    assert client.is_waiting()
    proxy.members["c"].knows_position = True
    assert client.answer() == "a"


def test_a_read_fails_if_its_replica_never_catches_up(proxy):
    client, replica, other = on_a_replica(proxy)
    proxy.members["a"].lsn = other.lsn = 200
    assert client.ask("stale") == ""
    assert "stale" not in replica.queries


def test_a_replica_that_is_behind_gets_no_new_connection(proxy):
    proxy.members["a"].lsn = proxy.members["c"].lsn = 200
    until(lambda: proxy.in_rotation() == {"c"}, "b has left the rotation")
    assert "b" not in {proxy.pooled(REPLICAS).ask() for _ in range(4)}
