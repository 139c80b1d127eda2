"""Prometheus' configuration: every listener with a metrics path is a target."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import Any
from urllib.parse import parse_qs, urlsplit

from colonnade.components.shared.rendering import as_yaml
from colonnade.model.layout import Certificate, Layout, Listener
from colonnade.model.rules import SCRAPE_SECONDS
from colonnade.model.site import Role

RULES_DIRECTORY = "/etc/prometheus/rules"

EVALUATION, TIMEOUT = "10s", "5s"
# `top` and the capacity drill find peaks in the gauges of these jobs: requests in progress, and waiting queries.
PEAK_JOBS, PEAK_INTERVAL = ("endpoints/metrics", "exporters/pgbouncer"), "10s"
# Internals of the Go daemons, which cannot be asked for fewer metrics. No alert and no page uses them.
DROPPED = "(go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket"
# Rules and the dashboard read these names. An app's metric with such a name gets a prefix, so it steers none of them.
SITE_METRICS = (
    "(alertmanager|colonnade|etcd|haproxy|juicefs|nginx|node|patroni|pg|pgbouncer|prometheus|redis|scrape|ALERTS)_.*"
    "|up|ALERTS|.*:.*"
)
# For each worker: a label with unbounded values must not take the monitors' memory.
APP_SCRAPES = {
    "sample_limit": 10_000,
    "body_size_limit": "10MB",
    "metric_relabel_configs": [
        {
            "source_labels": ["__name__"],
            "regex": f"({SITE_METRICS})",
            "target_label": "__name__",
            "replacement": "app_${1}",
        }
    ],
}


@lru_cache(maxsize=16)
def configuration(layout: Layout) -> str:
    """Returns the part of Prometheus' configuration that is the same on every monitor."""
    certificate = layout.certificate("monitor", layout.with_role(Role.MONITOR)[0])
    tree = {
        "global": {
            "scrape_interval": f"{SCRAPE_SECONDS}s",
            "scrape_timeout": TIMEOUT,
            "evaluation_interval": EVALUATION,
            # No label tells the monitors apart: what both see is one alert.
            "external_labels": {"site": layout.site.name},
        },
        "alerting": {"alertmanagers": alertmanagers(layout, certificate)},
        "rule_files": [f"{RULES_DIRECTORY}/*.yml"],
        "scrape_configs": scrape_configs(layout, certificate),
    }
    return as_yaml(tree)


def job(component: str, name: str) -> str:
    """Returns the value of the label `job`, such as `patroni/rest`."""
    return f"{component}/{name}"


def client(certificate: Certificate, listener: Listener) -> dict[str, str]:
    """Returns the TLS settings for scraping a listener.

    A monitor shows its certificate only where it is asked for one: Patroni answers readers without any, and ends the
    connection of a client whose certificate it does not trust.
    """
    files = {"ca_file": certificate.ca_path}
    if certificate.authority in listener.clients:
        files |= {"cert_file": certificate.certificate_path, "key_file": certificate.key_path}
    return files | {"min_version": "TLS13"}


def scrape_configs(layout: Layout, certificate: Certificate) -> list[dict[str, Any]]:
    """Returns one scrape job for each component and listener that has metrics."""
    listeners: dict[str, list[Listener]] = {}
    for listener in layout.listeners:
        if listener.metrics is not None:
            listeners.setdefault(job(listener.component, listener.name), []).append(listener)
    return [_scrape_config(layout, name, listeners[name], certificate) for name in sorted(listeners)]


def _scrape_config(layout: Layout, name: str, listeners: list[Listener], certificate: Certificate) -> dict[str, Any]:
    path = urlsplit(listeners[0].metrics or "")
    config: dict[str, Any] = {
        "job_name": name,
        "scheme": "https",
        "metrics_path": path.path,
        "tls_config": client(certificate, listeners[0]),
        "static_configs": [target for listener in listeners for target in _targets(layout, listener)],
        "metric_relabel_configs": [{"source_labels": ["__name__"], "regex": DROPPED, "action": "drop"}],
    }
    if name in PEAK_JOBS:
        config["scrape_interval"] = PEAK_INTERVAL
    if layout.site.has_one_server:
        # No answer leaves the server.
        config["enable_compression"] = False
    if listeners[0].workers:
        config |= APP_SCRAPES
    if path.query:
        config["params"] = parse_qs(path.query)
    return config


def _targets(layout: Layout, listener: Listener) -> Iterator[dict[str, Any]]:
    """Yields the listener's scrape target, or one target for each daemon or worker whose metrics it serves."""
    # By name: the hosts file has it, and so has the certificate.
    roles = ", ".join(sorted(layout.site.by_name[listener.server].roles))
    labels = {"server": listener.server, "component": listener.component, "roles": roles}
    targets = [f"{listener.server}:{listener.port}"]
    if not (listener.daemons or listener.workers):
        yield {"targets": targets, "labels": labels}
    for app, target in listener.daemons:
        yield {"targets": targets, "labels": {**labels, "app": app, "__param_target": target}}
    for app, worker in listener.workers:
        worker_labels = {"app": app, "worker": worker, "__param_target": f"{app}.{worker}"}
        yield {"targets": targets, "labels": labels | worker_labels}


def alertmanagers(layout: Layout, certificate: Certificate) -> list[dict[str, Any]]:
    """Returns Prometheus' list of Alertmanagers.

    Each receives every alert, and they agree on which of them sends it.
    """
    listeners = layout.listeners_of("alertmanager", "web")
    names = [f"{listener.server}:{listener.port}" for listener in listeners]
    tls = client(certificate, listeners[0])
    return [{"scheme": "https", "tls_config": tls, "static_configs": [{"targets": names}]}]
