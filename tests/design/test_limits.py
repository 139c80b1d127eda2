"""Limits follow the machine, and their sum fits it."""

from __future__ import annotations

import re
from dataclasses import replace
from itertools import combinations, product

import pytest

from colonnade.components.patroni.configuration import restart_settings
from colonnade.components.patroni.tuning import server_parameters
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.sizing import MB
from colonnade.components.valkey.options import ValkeyOptions
from colonnade.design import design
from colonnade.design.limits import STATED, limits
from colonnade.design.memory_budget import budget, fitting_workers, shortage
from colonnade.design.plan_notes import memory_warnings, worker_notes
from colonnade.model.layout import Facts, Layout
from colonnade.model.site import Role, Site
from tests.sites import VAULT, example, file_of, with_options, with_uploads

GIGABYTES = (2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192, 256)
MIXES = [frozenset(roles) for count in range(1, len(Role) + 1) for roles in combinations(Role, count)]
TRIO = example("trio")


def machine(gigabytes: int, cores: int = 2) -> Facts:
    """The kernel keeps up to 6 % for itself."""
    return Facts((gigabytes << 30) * 94 // 100, cores, open_files=1 << 30)


def on(site: Site, facts: Facts) -> Layout:
    return Layout(site, VAULT, dict.fromkeys(site.by_name, facts))


def with_roles(roles: frozenset[Role]) -> Site:
    """Of the first server. The others have all."""
    return replace(TRIO, servers=(replace(TRIO.servers[0], roles=roles), *TRIO.servers[1:]))


def with_app(site: Site, **changes) -> Site:
    return replace(site, apps=(replace(site.apps[0], **changes),))


@pytest.mark.parametrize("gigabytes", GIGABYTES)
def test_the_sum_fits_with_every_mix_of_roles(gigabytes):
    for roles, cores in product(MIXES, (1, 8, 128)):
        layout = on(with_uploads(with_roles(roles)), machine(gigabytes, cores))
        workers = fitting_workers(layout, layout.site.apps[0]).value
        layout = replace(layout, site=with_app(layout.site, workers=workers))
        assert shortage(layout, layout.site.servers[0]) is None, (roles, cores)


@pytest.mark.parametrize("gigabytes", (2, 8, 32, 256))
def test_the_sum_fits_in_the_files_that_a_server_gets(gigabytes):
    facts = machine(gigabytes, gigabytes)
    designed = design(TRIO, VAULT, dict.fromkeys(TRIO.by_name, facts))

    def number(path, name):
        return [int(value) for value in re.findall(rf"\b{name}\W+(\d+)", file_of(designed, "a", path))]

    def postgres(name):
        return number("/etc/patroni/config.yml", name)[0]

    connections = postgres("max_connections")
    database = postgres("shared_buffers") + postgres("maintenance_work_mem") + 3 * postgres("autovacuum_work_mem")
    # Even if all connections sort at once.
    database += connections * postgres("work_mem")
    cache = number("/etc/colonnade/valkey/apps/web/live.conf", "maxmemory")[0]
    assert (database + cache) * MB < facts.memory * 2 // 3

    units = ("haproxy.service.d/50-colonnade.conf", "nginx.service.d/50-colonnade.conf", "colonnade-endpoints.service")
    (files,) = {number(f"/etc/systemd/system/{unit}", "LimitNOFILE")[0] for unit in units}
    redirects, visitors = number("/etc/haproxy/haproxy.cfg", "maxconn")
    assert visitors == {2: 8000, 8: 8000, 32: 8000, 256: 28_000}[gigabytes]
    assert 2 * (redirects + visitors) <= files - 1000
    (each,) = number("/etc/nginx/nginx.conf", "worker_connections")
    assert [each] < number("/etc/nginx/nginx.conf", "worker_rlimit_nofile") == [files]
    assert each * facts.cpus >= 2 * visitors


def values(layout: Layout) -> dict[str, str]:
    return {row.name: row.value for row in limits(layout, layout.site.servers[0])}


def test_a_database_has_less_where_it_shares_its_server():
    mixes = ({Role.DB}, {Role.DB, Role.ETCD, Role.MONITOR}, {Role.DB, Role.CACHE}, {Role.DB, Role.APP}, set(Role))
    buffers = [values(on(with_roles(frozenset(roles)), machine(16)))["shared_buffers"] for roles in mixes]
    assert buffers == ["3,840 MB", "3,840 MB", "2,880 MB", "1,920 MB", "1,280 MB"]


def test_a_balancer_has_the_open_files_that_its_memory_and_its_system_allow():
    sizes = (machine(2), machine(16), machine(256), replace(machine(256), open_files=4096))
    files = [values(on(with_roles(frozenset({Role.LB})), facts))["open files of each proxy"] for facts in sizes]
    assert files == ["20,000", "100,000", "250,000", "4,096"]


def test_a_new_kernel_more_workers_or_a_larger_cache_restart_no_postgresql():
    def settings(site, less=0):
        layout = on(site, Facts((3920 << 20) - less, 2))
        return restart_settings(layout, site.servers[0])

    others = (with_app(TRIO, workers=9, memory="1G"), with_options(TRIO, ValkeyOptions(max_memory="2gb")))
    assert {settings(TRIO, 12 * MB), *map(settings, others)} == {settings(TRIO)}


def test_values_of_the_spec_stay_and_count():
    stated = {"Shared_Buffers": "3GB", "maintenance_work_mem": 262144}
    layout = on(with_options(TRIO, PatroniOptions(settings=stated)), machine(4))
    server = layout.site.servers[0]
    parameters = server_parameters(layout, server)
    assert stated.items() <= parameters.items()
    assert not {"shared_buffers", "autovacuum_work_mem"} & parameters.keys()
    assert ("shared_buffers", "3GB", STATED) in limits(layout, server)
    # 190 connections of 2 MB, 47 with 4 MB of work_mem, and maintenance once and for three autovacuum workers.
    assert budget(layout, server)["PostgreSQL"].value == (3072 + 380 + 188 + 4 * 256) * MB
    assert "4,664 MB of it for PostgreSQL; see `colonnade explain --limits a`" in next(memory_warnings(layout))


def test_a_small_replica_must_hold_the_cache_of_a_large_primary():
    layout = Layout(TRIO, VAULT, {"a": machine(2), "b": machine(32)})
    (warning,) = memory_warnings(layout)
    assert re.match("a has 1,925 MB .* 7,700 MB of it for the cache", warning)


@pytest.mark.parametrize(
    ("facts", "memory", "workers", "reason"),
    [
        (machine(2, 1), None, 2, "the least"),
        (machine(32, 16), None, 8, "half of the 16 cores of a"),
        (machine(8, 64), None, 5, "at 256 MB a worker"),
        (machine(32, 16), "2G", 3, "at 2,048 MB a worker"),
        (machine(4, 16), "2G", 1, "the least"),
        (machine(256, 192), None, 64, "the most"),
    ],
)
def test_workers_follow_the_tightest_of_cores_and_memory(facts, memory, workers, reason):
    layout = on(with_app(TRIO, memory=memory), facts)
    fitting = fitting_workers(layout, layout.site.apps[0])
    assert (fitting.value, reason in fitting.reason) == (workers, True), fitting


def test_workers_with_sessions_stay_within_their_connections():
    site = with_app(TRIO, database=replace(TRIO.apps[0].database, pool="session", connections=30))
    assert fitting_workers(on(site, machine(64, 32)), site.apps[0]).value == 5


def test_plan_mentions_unused_cores_only_where_the_spec_has_no_number():
    large = on(TRIO, machine(32, 16))
    assert ["room for 8" in note.text for note in worker_notes(large, {})] == [True]
    assert not [*worker_notes(large, {"apps.web.workers": "2"}), *worker_notes(on(TRIO, machine(4)), {})]


@pytest.mark.parametrize(("cores", "threads"), [(1, 1), (2, 1), (8, 4), (192, 64)])
def test_the_local_proxy_has_a_thread_for_every_second_core(cores, threads):
    designed = design(TRIO, VAULT, dict.fromkeys(TRIO.by_name, machine(8, cores)))
    assert f"    nbthread {threads}\n" in file_of(designed, "a", "/etc/colonnade/endpoints/haproxy.cfg")
