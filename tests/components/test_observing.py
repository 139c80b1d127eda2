"""Slow queries, the apps' metrics and forwarding: what the spec refuses, and what each server gets."""

from __future__ import annotations

from dataclasses import replace

import pytest
import yaml

from colonnade.components.forwarding.options import ForwardOptions
from colonnade.components.patroni.tuning import with_slow_queries
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.errors import UserError
from colonnade.model.resources import File, Package
from colonnade.spec import load
from tests.sites import VAULT, design_of, designed, example, file_of, with_options

SPEC = """name = "shop"
domain = "shop.example.com"
servers.all = { a = "203.0.113.11" }
[apps.web]
path = "."
command = "serve"
"""
URL = 'url = "https://metrics.example.com:8428/write"'


def test_slow_queries_restart_no_postgresql():
    site = with_options(example("trio"), PatroniOptions(settings={"auto_explain.log_min_duration": -1}))
    for design in (designed("trio"), design_of(site)):
        assert "auto_explain" not in file_of(design, "a", "/etc/colonnade/patroni/restart-settings")
    assert "auto_explain.log_min_duration: -1" in file_of(design_of(site), "a", "/etc/patroni/config.yml")


def test_libraries_and_values_of_the_spec_stay():
    assert with_slow_queries({"Session_Preload_Libraries": "age", "Auto_Explain.log_min_duration": "5s"}) == {
        "session_preload_libraries": "age,auto_explain",
        "auto_explain.log_parameter_max_length": 0,
        "log_recovery_conflict_waits": "on",
        "Auto_Explain.log_min_duration": "5s",
    }


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ('metrics = "/"', "a path below /"),
        ('metrics = "/metrics?a=b"', "without a query"),
        ('metrics = "/a/../b"', "a path below /"),
        ('prefix = "/api/v1"\nmetrics = "/API"', "would close all of /api/v1"),
        ('[forward.metrics]\nurl = "http://metrics.example.com/"', "https://"),
        ('[forward.metrics]\nurl = "https://ada:secret@metrics.example.com/"', "without a login"),
        (f'[forward.metrics]\n{URL}\nuser = "ada"', "both user and password"),
        (f'[forward.metrics]\n{URL}\nuser = "ada"\npassword = "A"\ntoken = "B"', "not both"),
        (f'[forward.metrics]\n{URL}\nca = "missing.pem"', 'cannot read "missing.pem"'),
        ('[forward.logs]\nhost = "logs.example.com"', "a host and a port"),
        ('[forward.logs]\nhost = "logs.example.com:0"', "a host and a port"),
    ],
)
def test_the_spec_is_refused(tmp_path, text, problem):
    (tmp_path / "colonnade.toml").write_text(SPEC + text)
    with pytest.raises(UserError, match=problem):
        load(tmp_path / "colonnade.toml")


def test_a_site_without_the_keys_gets_nothing():
    for server in designed("guestbook").servers.values():
        assert not [
            name for name, resources in server.components if resources and name in ("forwarding", "app_metrics")
        ]
    assert "remote_write" not in file_of(designed("guestbook"), "mon1", "/etc/prometheus/prometheus.yml")


@pytest.mark.parametrize(
    ("headers", "problem"),
    [
        ({"headers": {"Content-Type": "text/plain"}}, "sets the header content-type itself"),
        ({"secret_headers": {"Authorization": "KEY"}}, "sets the header authorization itself"),
        ({"headers": {"X-Key": "a"}, "secret_headers": {"x-key": "KEY"}}, "defined twice"),
        ({"headers": {"X-Key": "a\nb"}}, "expected text"),
    ],
)
def test_a_header_that_prometheus_would_refuse(headers, problem):
    with pytest.raises(ValueError, match=problem):
        ForwardOptions.model_validate({"metrics": {"url": "https://metrics.example.com/write", **headers}})


def test_monitors_send_metrics_under_their_names_and_all_servers_send_logs():
    metrics = {"url": "https://metrics.example.com:8428/write", "token": "TOKEN", "monitor_label": "__replica__"}
    options = ForwardOptions.model_validate({"metrics": metrics, "logs": {"host": "logs.example.com:6514"}})
    site = with_options(example("guestbook"), options)
    design = design_of(site, replace(VAULT, values=(("TOKEN", "s3cret"),)))
    for name, server in design.servers.items():
        is_monitor, firewall = "monitor" in server.server.roles, file_of(design, name, "/etc/nftables.conf")
        assert "tcp dport 6514 accept" in firewall
        assert ("tcp dport 8428 accept" in firewall) == is_monitor
        assert Package("rsyslog") in [package for _, package in server.all(Package)]
        assert [file.secret for _, file in server.all(File) if "s3cret" in file.content] == (
            [True] if is_monitor else []
        )
        if is_monitor:
            (write,) = yaml.safe_load(file_of(design, name, "/etc/prometheus/prometheus.yml"))["remote_write"]
            assert write["write_relabel_configs"] == [{"target_label": "__replica__", "replacement": name}]
