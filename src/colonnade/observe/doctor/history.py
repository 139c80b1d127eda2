"""What the monitors' Prometheus has kept of the last days."""

from __future__ import annotations

from collections.abc import Sequence

from colonnade.model.diagnostic import Histories, Series
from colonnade.model.layout import Layout
from colonnade.model.site import Role
from colonnade.observe.prometheus import curl, query, samples
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

# As long as Prometheus keeps anything. Sixty points show a trend.
SPAN, STEP = "15d", "6h"


async def read_histories(layout: Layout, fleet: Fleet, queries: Sequence[str]) -> Histories | None:
    """From the first monitor that answers; None if none does."""
    # The steps of a range are at fixed hours. Until the first has passed, only the second question has an answer.
    paths = [query(text) for promql in queries for text in (f"({promql})[{SPAN}:{STEP}]", promql)]

    async def run(remote: Remote) -> Histories:
        _, output, _ = await remote.run(curl(layout, remote.server, paths))
        return parse(queries, output.decode(errors="replace"))

    for monitor in layout.site.with_role(Role.MONITOR):
        if monitor.name in fleet.remotes:
            answers, _ = await fleet.run_on(run, [monitor.name])
            if histories := answers.get(monitor.name):
                return histories
    return None


def parse(queries: Sequence[str], text: str) -> dict[str, tuple[Series, ...]]:
    """From two lines for each question: the last days, and now."""
    lines = [samples(line) for line in text.split("\n")]
    return {
        promql: tuple(Series(sample.labels, sample.values) for sample in (*past, *now))
        for promql, past, now in zip(queries, lines[::2], lines[1::2], strict=False)
        if past is not None and now is not None
    }
