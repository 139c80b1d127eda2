"""`[postgres] settings`: what PostgreSQL would refuse is refused with its position."""

from __future__ import annotations

import pytest

from colonnade.components.patroni.configuration import restart_settings
from colonnade.components.patroni.tuning import cluster_parameters, server_parameters
from colonnade.components.shared.postgres.settings import settings
from colonnade.design import lay_out
from colonnade.errors import UserError
from colonnade.model.layout import Facts
from colonnade.spec import load
from tests.sites import VAULT, example

SPEC = """name = "shop"
domain = "shop.example.com"
servers.all = { a = "203.0.113.2", b = "203.0.113.3", c = "203.0.113.4" }
apps.web = { path = ".", asgi = "shop:app" }
[postgres.settings]
"""


def loaded(folder, line):
    (folder / "colonnade.toml").write_text(f"{SPEC}{line}\n")
    return load(folder / "colonnade.toml")


@pytest.mark.parametrize(
    "line",
    [
        'work_mem = "64MB"',
        'work_mem = "1.5 GB"',
        "work_mem = 4096",
        'statement_timeout = "2min"',
        'TimeZone = "Europe/Berlin"',
        "jit = true",
        'jit = "of"',
        "huge_pages = false",
        'wal_level = "hot_standby"',
        'ssl_min_protocol_version = "tlsv1.2"',
        'unix_socket_permissions = "0777"',
        "random_page_cost = 2",
        "log_min_duration_statement = -1",
        '"pg_stat_statements.max" = 10000',
    ],
)
def test_what_postgresql_accepts_is_accepted(tmp_path, line):
    assert not [note for note in loaded(tmp_path, line).notes if "[postgres]" in note.text]


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ('shared_bufers = "1GB"', 'did you mean "shared_buffers"?'),
        ('work_mem = "64mb"', "one of B, kB, MB, GB, TB"),
        ('work_mem = "5s"', "one of B, kB"),
        ('work_mem = "1kB"', "from 64 to"),
        ('shared_buffers = "64kB"', "in units of 8kB"),
        ('max_connections = "many"', "a number from 1 to"),
        ("max_connections = true", "a number from 1 to"),
        ('max_connections = "1e999"', "a number from 1 to"),
        ('jit = "o"', "true or false"),
        ('log_statement = "some"', '"none", "ddl"'),
        ("block_size = 4096", "cannot be changed"),
    ],
)
def test_what_postgresql_would_refuse_is_refused(tmp_path, line, says):
    with pytest.raises(UserError) as refused:
        loaded(tmp_path, line)
    assert refused.value.where.startswith("colonnade.toml:6:") and says in str(refused.value)


@pytest.mark.parametrize("line", ["port = 5433", "max_wal_senders = 2"])
def test_what_patroni_ignores_is_a_warning(tmp_path, line):
    assert [note for note in loaded(tmp_path, line).notes if "has no effect" in note.text]


def parameters(disk):
    site = example("trio")
    layout = lay_out(site, VAULT, dict.fromkeys(site.by_name, Facts(8 << 30, 4, database_disk=disk)))
    return cluster_parameters(layout) | server_parameters(layout, site.servers[0])


@pytest.mark.parametrize("gigabytes", [8, 40, 8000])
def test_limits_follow_the_disk(gigabytes):
    tuned = parameters(gigabytes << 30)
    assert [name for name, value in tuned.items() if "." not in name and not settings()[name].accepts(value)] == []
    megabytes = {name: int(value[:-2]) for name, value in tuned.items() if str(value).endswith("MB")}
    assert 0.14 < megabytes["max_slot_wal_keep_size"] / (gigabytes << 10) <= 0.15
    processes = tuned["max_parallel_workers_per_gather"] + 1
    assert megabytes["temp_file_limit"] * processes <= megabytes["max_slot_wal_keep_size"]
    assert megabytes["wal_keep_size"] == megabytes["max_wal_size"] < megabytes["max_slot_wal_keep_size"]


def test_only_a_setting_that_needs_it_restarts_postgresql(tmp_path):
    def text(line):
        site = loaded(tmp_path, line).site
        return restart_settings(lay_out(site, VAULT, {}), site.servers[0])

    assert text("") == text('work_mem = "64MB"') != text('shared_buffers = "1GB"')
