"""Records a command's run on the monitors, so that changes and their effects are on one timeline."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import asynccontextmanager
from time import perf_counter, time

from colonnade.errors import UserError
from colonnade.model.site import Role, Site
from colonnade.model.textfile import Sample, as_text, write_command
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

HELP = {
    "colonnade_verb_end_timestamp_seconds": "When the operator last ran this verb to its end.",
    "colonnade_verb_success": "1 when that run did what it was asked to.",
    "colonnade_verb_duration_seconds": "How long it took.",
}


def run_samples(
    verb: str, success: bool, seconds: float, labels: Mapping[str, str] | None = None
) -> tuple[Sample, ...]:
    """One run, ended just now."""
    pairs = (("verb", verb), *(labels or {}).items())
    names = tuple(HELP)
    values = (round(time(), 3), float(success), round(seconds, 3))
    return tuple(Sample(name, value, pairs) for name, value in zip(names, values, strict=True))


@asynccontextmanager
async def recorded_run(site: Site, fleet: Fleet, verb: str, **labels: str) -> AsyncIterator[None]:
    """Leaves an account of what happens inside, also when it fails."""
    started, success = perf_counter(), False
    try:
        yield
        success = True
    finally:
        name = "-".join((verb, *labels.values()))
        # A monitor that cannot be written to is no failure of the verb: its graph lacks one mark.
        await write_metrics(site, fleet, name, run_samples(verb, success, perf_counter() - started, labels))


async def write_metrics(
    site: Site, fleet: Fleet, name: str, samples: Iterable[Sample], help_of: Mapping[str, str] = HELP
) -> dict[str, UserError]:
    """Writes `NAME.prom` on every monitor that is reached; returns what went wrong, which is no failure of the verb."""
    text = as_text(samples, help_of)

    async def write(remote: Remote) -> None:
        await remote.require(write_command(name), "this run could not be recorded", text.encode(), hint="")

    return (await fleet.run_on(write, fleet.reached(site.with_role(Role.MONITOR))))[1]
