"""The budget of connections, and which variables lead to a session."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from colonnade.components.app.api import MOUNT_SOCKETS, unit_properties
from colonnade.components.app.environment import environment, overrides
from colonnade.components.pgbouncer import CONFIG
from colonnade.components.shared.postgres.clients import Client
from colonnade.components.shared.postgres.connections import RESERVED, budgets, database_connections
from colonnade.design import lay_out
from colonnade.errors import UserError
from colonnade.model.app import Database
from colonnade.model.container_image import ContainerImage
from colonnade.model.layout import Facts
from colonnade.operations.rehearse.on_copy import confined
from colonnade.spec import load
from tests.sites import VAULT, design_of, example, file_of, with_every_alert, with_uploads
from tests.spec.conftest import ALL, APP, HEAD


def laid_out(gigabytes=2, apps=1, env=(), **database):
    site = with_uploads(example("trio"))
    first = replace(site.apps[0], database=Database(**database), env=env)
    others = [replace(site.apps[0], name=f"other{i}", position=i) for i in range(1, apps)]
    facts = {server.name: Facts(gigabytes << 30, 2) for server in site.servers}
    return lay_out(replace(site, apps=(first, *others)), VAULT, facts)


@pytest.mark.parametrize("gigabytes", [1, 8, 256])
@pytest.mark.parametrize("apps", [1, 7])
@pytest.mark.parametrize("database", [{}, {"pool": "transaction"}, {"connections": 900}])
def test_all_limits_fit_and_pools_leave_room_for_sessions(gigabytes, apps, database):
    layout = laid_out(gigabytes, apps, **database)
    assert sum(budget.limit for budget in budgets(layout).values()) <= database_connections(layout) - RESERVED
    for budget in budgets(layout).values():
        assert 2 <= budget.pool <= budget.limit * 2 / 3 / 6
    assert budgets(layout)["web"].limit == database.get("connections", budgets(layout)["web"].limit)


@pytest.mark.parametrize("limit", range(27, 46))
def test_leases_and_jobs_have_pools_of_their_own_within_the_two_thirds(limit):
    site = with_every_alert()
    app = replace(site.apps[0], database=Database("transaction", connections=limit))
    design = design_of(replace(site, apps=(app,)))
    pools = dict(re.findall(r"^(\S+) = .* dbname=web .*pool_size=(\d+)", file_of(design, "a", CONFIG), re.MULTILINE))
    assert budgets(design.layout)["web"].of_role == limit - 6
    assert 3 * sum(map(int, pools.values())) <= limit * 2 / 3
    urls = [file_of(design, "a", f"/etc/colonnade/apps/web.{name}.env") for name in ("leases", "runs")]
    urls.append(dict(environment(design.layout, app))["DATABASE_URL"])
    assert len({re.search(r":6432/([\w-]+)", url)[1] for url in urls} & pools.keys()) == 3


@pytest.mark.parametrize(
    ("more", "says"),
    [
        ("connections = 10", "at least 18"),
        ("connections = 95\n[postgres]\nsettings = { max_connections = 100 }", "need 110 connections"),
    ],
)
def test_a_limit_that_cannot_be_kept_is_refused(tmp_path, more, says):
    (tmp_path / "colonnade.toml").write_text(f"{HEAD}{ALL}{APP}[apps.web.database]\n{more}\n")
    with pytest.raises(UserError, match=says):
        load(tmp_path / "colonnade.toml")


def test_commands_get_sessions_also_in_variables_that_the_spec_derives():
    layout = laid_out(pool="transaction", env=(("DB_PORT", "${DATABASE_PORT}"), ("OTHER", "x")))
    (app,) = layout.site.apps
    workers = dict(environment(layout, app))
    command = workers | dict(overrides(layout, app, Client.SESSIONS))
    assert (workers["DB_PORT"], command["DB_PORT"]) == ("6432", "6433")
    assert command["DATABASE_URL"] == workers["DATABASE_SESSION_URL"] != workers["DATABASE_URL"]


@pytest.mark.parametrize(
    ("pool", "folder"), [("transaction", "/run/pgbouncer"), ("session", "/run/colonnade-endpoints")]
)
def test_the_socket_goes_with_the_port(pool, folder):
    layout = laid_out(env=(("DB", "${DATABASE_SOCKET_HOST}:${DATABASE_PORT}"),), pool=pool)
    (app,) = layout.site.apps
    places = {client: dict(environment(layout, app, client))["DB"] for client in (None, *Client)}
    assert places[None] == f"{folder}:{6433 if pool == 'session' else 6432}"
    assert places[Client.SESSIONS] == "/run/colonnade-endpoints:6433"
    assert places[Client.MIGRATIONS] == "127.0.0.1:6434"


def test_a_migration_and_a_trial_get_the_port_of_the_cache_in_place_of_its_socket():
    layout = laid_out(env=(("CACHE", "${REDIS_SOCKET_URL}"),))
    (app,) = layout.site.apps
    workers, password = dict(environment(layout, app)), VAULT.password("valkey/web")
    assert workers["CACHE"] == f"unix://web:{password}@/run/colonnade-endpoints/cache-web/valkey.sock?db=0"
    assert dict(environment(layout, app, Client.MIGRATIONS))["CACHE"] == workers["REDIS_URL"]
    assert dict(environment(layout, app, has_socket=False))["CACHE"] == workers["REDIS_URL"]


@pytest.mark.parametrize("reference", ["${DATABASE_SOCKET_HOST}", "${REDIS_SOCKET_URL}", "${DATABASE_DIRECT_URL}"])
def test_an_image_sees_the_sockets_but_not_in_a_rehearsal(reference):
    (app,) = laid_out(env=(("ADDRESS", reference),)).site.apps
    app = replace(app, image=ContainerImage(dockerfile="Dockerfile"))
    assert MOUNT_SOCKETS in unit_properties(app, "current")
    assert MOUNT_SOCKETS not in unit_properties(replace(app, env=()), "current")
    assert [line for line in confined(app, "new") if re.search("pgbouncer|endpoints|postgresql", line)] == [
        "InaccessiblePaths=-/run/pgbouncer",
        "InaccessiblePaths=-/run/colonnade-endpoints",
        "InaccessiblePaths=-/run/postgresql",
    ]


def test_a_primary_that_can_be_fenced_takes_no_app_on_its_unix_socket():
    design = design_of(example("trio"))
    assert "map=proxy" not in file_of(design, "a", "/etc/patroni/config.yml")
    assert ".s.PGSQL.5432" not in file_of(design, "a", "/etc/colonnade/endpoints/haproxy.cfg")


def test_a_database_of_the_specs_own_stays_for_commands():
    layout = laid_out(env=(("DATABASE_URL", "postgresql://elsewhere/db"),))
    assert "DATABASE_URL" not in dict(overrides(layout, layout.site.apps[0], Client.MIGRATIONS))


def test_every_app_gets_the_sockets_that_it_can_reach():
    layout = laid_out(env=())
    (app,) = layout.site.apps
    variables = dict(environment(layout, app))
    assert (variables["DATABASE_SOCKET_HOST"][:5], variables["REDIS_SOCKET_URL"][:5]) == ("/run/", "unix:")
    in_image = dict(environment(layout, replace(app, image=ContainerImage(dockerfile="Dockerfile"))))
    assert (in_image["DATABASE_SOCKET_HOST"], in_image["REDIS_SOCKET_URL"]) == ("127.0.0.1", in_image["REDIS_URL"])
