"""login.lua: an app's password opens its own role and database, and nothing else."""

import pytest

from tests.lua.members import CANCEL, message
from tests.lua.proxy import SESSIONS

pytestmark = pytest.mark.lab


def logins(proxy):
    return [(member.name, login) for member in proxy.members.values() for login in member.logins]


def test_a_session_gets_the_apps_role_and_database_and_keeps_its_other_parameters(proxy):
    client, error = proxy.session("api", application_name="migrate")
    assert (error, client.ask()) == ("", "a")
    assert logins(proxy) == [("a", {"user": "api", "database": "api", "application_name": "migrate"})]


def test_the_name_for_replicas_leads_to_the_same_database_on_a_replica(proxy):
    client, _ = proxy.session(database="web_replica")
    assert logins(proxy) == [(client.ask(), {"user": "web", "database": "web"})]
    assert client.ask() in ("b", "c")


def test_the_apps_password_opens_its_own_reserve_role(proxy):
    assert proxy.session(user="web-reserve")[0].ask() == "a"
    assert "C28P01" in proxy.session("api", user="web-reserve")[1]
    assert logins(proxy) == [("a", {"user": "web-reserve", "database": "web"})]


def test_no_other_login_reaches_postgresql(proxy):
    assert "C28P01" in proxy.session(password="wrong")[1]
    assert "C28P01" in proxy.session(password="")[1]
    assert "C28P01" in proxy.session("api", user="web")[1]
    assert "C28P01" in proxy.session(user="postgres")[1]
    assert 'this app has "web"' in proxy.session(database="api")[1]
    assert 'this app has "web"' in proxy.session(database="api_replica")[1]
    assert logins(proxy) == []


def test_the_error_for_too_many_connections_names_the_key(proxy):
    proxy.members["a"].is_full = True
    assert "raise connections in [apps.web.database]" in proxy.session()[1]


def test_a_cancel_reaches_every_member_before_the_connection_closes(proxy):
    client = proxy.connect(SESSIONS)
    client.connection.sendall(message(b"", CANCEL + b"pid-key!"))
    assert client.answer() == ""
    assert [member.cancels for member in proxy.members.values()] == [[b"pid-key!"]] * 3
