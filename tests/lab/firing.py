"""Which alerts fire, as a monitor's own Prometheus has them."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from contextlib import contextmanager
from time import monotonic

from tests.lab.bench import Bench
from tests.lab.machines import on
from tests.lab.sites import LabSite

RULES, RELOAD = "/etc/prometheus/rules/colonnade.yml", "systemctl reload prometheus"
ASK = (
    "cd /etc/colonnade/tls/monitor && curl -s --cacert ca.crt --cert server.crt --key server.key "
    '"https://$(hostname):9090/api/v1/alerts"'
)


async def firing(bench: Bench, monitor: str) -> set[str]:
    """Their names; of those that look at several windows of time with the window: ErrorBudgetBurns:1h."""
    answer = json.loads(await bench.run(monitor, ASK))
    labels = [each["labels"] for each in answer["data"]["alerts"] if each["state"] == "firing"]
    return {":".join(label[key] for key in ("alertname", "window") if key in label) for label in labels}


async def fired(bench: Bench, monitor: str, alerts: set[str], within: float) -> None:
    """All of them have, at one time or another."""
    began, seen = monotonic(), set[str]()
    while lacking := alerts - seen:
        assert monotonic() - began < within, f"not fired: {sorted(lacking)}; fired: {sorted(seen)}"
        for alert in await firing(bench, monitor) - seen:
            print(f"{alert}: after {monotonic() - began:.0f} s")
            seen.add(alert)
        await asyncio.sleep(2)


async def over(bench: Bench, monitor: str, alerts: set[str], within: float) -> None:
    """None of them fires any more."""
    began = monotonic()
    while left := await firing(bench, monitor) & alerts:
        assert monotonic() - began < within, f"still firing: {sorted(left)}"
        await asyncio.sleep(2)
    print(f"over after {monotonic() - began:.0f} s")


@contextmanager
def impatient(site: LabSite, monitor: str) -> Iterator[None]:
    """Its alerts wait 30 s at most, and look back 90 s instead of five minutes. tests/rules has the real times."""
    edits = r"s/ for: [1-9][0-9]*m$/ for: 30s/; s/interval: (1m|20s)$/interval: 10s/; s/(\[|offset )5m/\190s/g"
    on(site, monitor, f"sed -E -i.real '{edits}' {RULES} && ! cmp -s {RULES} {RULES}.real && {RELOAD}")
    try:
        yield
    finally:
        on(site, monitor, f"mv {RULES}.real {RULES} && {RELOAD}")
