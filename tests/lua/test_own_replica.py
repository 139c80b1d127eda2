"""own-replica.lua: which replica a new connection of PgBouncer gets, on the server a."""

from collections import Counter

import pytest

from tests.lua.proxy import REPLICAS, until

pytestmark = pytest.mark.lab


@pytest.fixture
def replica(proxy):
    """The proxy's own server a is a replica, and so is c."""
    proxy.members["a"].role, proxy.members["b"].role = "replica", "primary"
    proxy.await_roles()
    return proxy


def one_after_another(proxy, count=4):
    """Return who answers connections of which each is closed before the next. A failed login is a dash."""
    answers = ""
    for _ in range(count):
        client = proxy.connect(REPLICAS)
        client.start(user="web")
        answers += "-" if client.finish_login() else client.ask()
        client.connection.close()
        until(lambda: proxy.connections("replicas") == 0, "the connection has ended")
    return answers


def test_the_own_replica_is_first_and_never_has_two_connections_more_than_another(replica):
    assert one_after_another(replica) == "aaaa"
    assert "".join(replica.pooled(REPLICAS).ask() for _ in range(6)) == "acacac"


def test_the_connections_of_two_apps_are_balanced_together(replica):
    assert [replica.pooled(REPLICAS, user).ask() for user in ("web", "api", "api", "web")] == ["a", "c", "a", "c"]
    assert [login["user"] for login in replica.members["a"].logins] == ["web", "api"]


def test_connections_that_begin_together_are_balanced(replica):
    clients = [replica.connect(REPLICAS) for _ in range(20)]
    for client in clients:
        client.start(user="web")
    answers = Counter(client.finish_login() or client.ask() for client in clients)
    # Each of HAProxy's threads can be between its choice and its connection.
    assert answers.keys() == {"a", "c"} and abs(answers["a"] - answers["c"]) <= 2


def test_on_the_primarys_server_the_replicas_take_turns(proxy):
    assert Counter(one_after_another(proxy)) == {"b": 2, "c": 2}


@pytest.mark.parametrize("state", ["drain", "maint"])
def test_a_drained_own_replica_gets_no_connection(replica, state):
    replica.admin(f"set server replicas/a state {state}")
    assert one_after_another(replica) == "cccc"


def test_a_slow_own_replica_gets_no_connection(replica):
    assert replica.pooled(REPLICAS).ask() == "a"
    replica.members["a"].is_slow = True
    until(lambda: replica.in_rotation() == {"c"}, "a is out of rotation")
    assert [replica.pooled(REPLICAS).ask() for _ in range(3)] == ["c", "c", "c"]


def test_a_connection_that_the_own_replica_refuses_goes_to_another(replica):
    replica.members["a"].crash_postgres()
    assert one_after_another(replica) == "cccc"


def test_an_own_replica_that_restarts_before_a_health_check_notices_is_not_preferred(replica):
    """PgBouncer fails queries until a login succeeds."""
    assert one_after_another(replica, 1) == "a"
    replica.members["a"].is_starting = True
    assert one_after_another(replica) == "c-c-"
