import asyncio
from dataclasses import replace

import pytest

from colonnade.upgrade import review
from tests.apply.fleet import fleet_of
from tests.apply.world import applied, read

NOTHING_OLD = {
    "scrapes_every_10_seconds": False,
    "older_apps": {},
    "pool_clients": {},
    "evicted_keys": {},
    "unfinished": [],
}


def applied_by(actual, version):
    record = {"last_apply": {"colonnade": version, "spec": "digest"}} if version else {}
    return {name: replace(server, manifest={**server.manifest, **record}) for name, server in actual.items()}


@pytest.fixture
def reviewed(monkeypatch):
    """Reviews the upgrade of a site in memory. `survey` is what the server `a` reports."""

    def reviewed(version="0.7.0", values=(), design=None, **survey):
        async def ask(remote, step, apps):
            return {**NOTHING_OLD, **(survey if remote.server.name == "a" else {})}

        monkeypatch.setattr(review, "ask", ask)
        world, trio = applied("trio")
        design, actual = design or trio, applied_by(read(world), version)
        return asyncio.run(review.review_upgrade(design.layout, dict.fromkeys(values, ""), fleet_of(design), actual))

    return reviewed
