"""Writes what `renew` knows of each certificate into a file for node-exporter, whose folder belongs to root."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from colonnade.onhost.lib.metrics import Sample, write_metrics

PREFIX = "colonnade_public_certificate_"
TIMES = {f"{PREFIX}{kind}_timestamp_seconds": kind for kind in ("start", "end", "renewal")}
HELP = dict.fromkeys((*TIMES, f"{PREFIX}info"), "Of a certificate that visitors see.")


def main(state: str, path: str) -> None:
    with open(state) as file:
        write_metrics(path, samples(json.load(file)), HELP)


def samples(state: dict[str, dict[str, Any]]) -> Iterator[Sample]:
    """Yields the metrics of each name. Its times are 0 where only the site's own CA has signed."""
    for name, known in state.items():
        yield from (Sample(metric, round(known.get(kind, 0)), {"name": name}) for metric, kind in TIMES.items())
        texts = {key: " ".join(known.get(key, "").split()) for key in ("issuer", "error")}
        yield Sample(f"{PREFIX}info", 1, {"name": name, **texts})
