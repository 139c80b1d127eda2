"""wait.lua on a site of one server, where health checks are seconds apart."""

from time import sleep

import pytest

from tests.lua.proxy import PRIMARY

pytestmark = pytest.mark.lab
SITE = """
name = "shop"
domain = "shop.example.com"
servers.all = { a = "203.0.113.11" }
"""


def test_a_new_connection_waits_while_postgresql_is_read_only_after_a_crash(proxy):
    assert proxy.pooled(PRIMARY).ask() == "a"
    proxy.members["a"].role = "replica"
    # Patroni's last answer counts for half a second.
    sleep(0.6)
    client = proxy.connect(PRIMARY)
    client.start(user="web")
    assert client.is_waiting()
    proxy.members["a"].role = "primary"
    assert (client.finish_login(), client.ask()) == ("", "a")
