"""Reads how an older release runs the site on this server, as far as a changed default depends on it."""

from __future__ import annotations

from typing import TypedDict

from colonnade.onhost.lib.files import text_or_empty

PROMETHEUS_CONFIG = "/etc/prometheus/prometheus.yml"


class Survey(TypedDict):
    scrapes_every_10_seconds: bool


def survey_server(apps: list[str]) -> Survey:
    """Returns the server's survey. Changes nothing."""
    return {"scrapes_every_10_seconds": "global:\n  scrape_interval: 10s\n" in text_or_empty(PROMETHEUS_CONFIG)}
