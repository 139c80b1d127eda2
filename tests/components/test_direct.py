"""Who gets the direct path, and what decides where it leads. tests/lab/sessions/test_direct.py has the connections."""

from __future__ import annotations

from dataclasses import replace
from urllib.parse import parse_qsl, urlsplit

import pytest
from lupa.lua54 import LuaRuntime

from colonnade.components.app.environment import environment
from colonnade.components.shared.postgres.clients import Client
from colonnade.model.app import Database
from colonnade.model.resources import File
from tests.sites import VAULT, design_of, designed, example, file_of, without

DIRECT = (("DIRECT", "${DATABASE_DIRECT_URL}"),)


def with_direct_path(site=None, vault=VAULT, **keys):
    site = site or example("trio")
    return design_of(replace(site, apps=(replace(site.apps[0], env=DIRECT, **keys),)), vault)


def variables(design, client=None, **options):
    return dict(environment(design.layout, design.layout.site.apps[0], client, **options))


def options_of(design):
    return dict(parse_qsl(urlsplit(variables(design)["DIRECT"]).query))


def test_the_url_names_no_server_and_ends_with_the_proxy():
    design = with_direct_path()
    options = options_of(design)
    assert (options["host"], options["port"]) == ("direct.db.trio.internal,/run/colonnade-endpoints", "5432,6433")
    assert options["sslmode"] == "verify-full"
    assert file_of(design, "b", "/etc/hosts").count(" direct.db.trio.internal\n") == 3
    assert "PRIVATE KEY" in file_of(design, "b", options["sslkey"])


def test_one_server_uses_the_socket_and_needs_no_steering():
    design = with_direct_path(replace(without(example("trio"), "b", "c"), vips=()))
    assert options_of(design)["host"] == "/run/postgresql,/run/colonnade-endpoints"
    assert "proxy app-web web" in file_of(design, "a", "/etc/patroni/config.yml")
    assert not [
        file.path for _, file in design.servers["a"].all(File) if "steer" in file.path or "tls/direct" in file.path
    ]


def test_only_workers_with_sessions_go_straight():
    design = with_direct_path()
    others = [variables(design, client) for client in (Client.SESSIONS, Client.MIGRATIONS)]
    others += [variables(design, has_socket=False), variables(with_direct_path(database=Database("transaction")))]
    for other in others:
        assert other["DIRECT"] == other["DATABASE_URL"]


def test_without_a_reference_no_app_reaches_postgresql():
    assert "app_to_databases" not in file_of(designed("trio"), "a", "/etc/nftables.conf")
    assert "direct@" not in file_of(designed("trio"), "a", "/etc/patroni/config.yml")


def test_both_keys_are_valid_during_a_rotation_and_only_the_new_key_after_it():
    rotated = replace(VAULT, rotations=(("postgres/app/web", 1),))
    during, after = (with_direct_path(vault=vault) for vault in (replace(rotated, also=VAULT), rotated))
    for design, has_old in ((during, True), (after, False)):
        identities = file_of(design, "a", "/etc/patroni/config.yml")
        assert ("apps direct@web-2 web" in identities, "apps direct@web web" in identities) == (True, has_old)
        assert options_of(design)["user"] == "web"
    assert (
        len({file_of(during, "a", f"/etc/colonnade/tls/direct-web/{u}/server.pem")[-100:] for u in ("web", "web-2")})
        == 2
    )


def test_admission_asks_the_primary_for_the_sessions_that_the_proxy_cannot_see():
    admission = file_of(with_direct_path(asgi=None, wsgi="shop:app"), "a", "/etc/colonnade/endpoints/admission.lua")
    assert 'sessions = { app = "web", role = "web-records", scale = 0.333 }' in admission


@pytest.mark.parametrize(
    ("up", "seconds", "verdict"),
    [
        ({"a": "L7OK"}, 0, "open a"),
        pytest.param({"a": "* L6TOUT"}, 0, "open a", id="Patroni has confirmed its lease late"),
        pytest.param({"a": "INI"}, 0, None, id="the last server is not checked yet"),
        pytest.param({"a": "L7OK", "b": "INI"}, 0, None, id="after a reload"),
        ({}, 24, "hold"),
        ({}, 25, "close"),
    ],
)
def test_the_verdict(up, seconds, verdict):
    lua = LuaRuntime()
    lua.execute("core = { register_task = function() end }")
    lua.execute(file_of(with_direct_path(), "a", "/etc/colonnade/endpoints/steer.lua"))
    servers = lua.table(*(lua.table(name=name, status=status) for name, status in up.items()))
    assert lua.globals().judge_primary(servers, seconds) == verdict
