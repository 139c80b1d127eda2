"""`restore --from-nothing` migrates only a database that is older than the bucket's release."""

import asyncio
from contextlib import nullcontext
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock

import pytest

from colonnade.operations.deploy import deploy
from colonnade.operations.operator import Operator
from colonnade.operations.restore import saved_releases

SAVED_AT = 1000


@pytest.mark.parametrize("is_live", [False, True])
@pytest.mark.parametrize(("last_commit", "migrations"), [(SAVED_AT - 10, 1), (SAVED_AT + 10, 0)])
def test_only_an_older_database_is_migrated(bench, monkeypatch, is_live, last_commit, migrations):
    bundle, machine = bench.built(), bench.world.machines["app1"]
    bench.write_settings()
    if is_live:
        bench.ship(bundle)
    machine.migrations = 0
    for module in (deploy, saved_releases):
        monkeypatch.setattr(module, "open_apps", lambda *_, **__: nullcontext([bench.release]))
    monkeypatch.setattr(deploy, "recorded_run", lambda *_, **__: nullcontext(SimpleNamespace()))
    monkeypatch.setattr(deploy, "save_in_bucket", AsyncMock())
    monkeypatch.setattr(saved_releases, "open_fleet", lambda *_: nullcontext(bench.world.fleet))
    monkeypatch.setattr(saved_releases.ReleaseStore, "load", AsyncMock(return_value=bundle))
    monkeypatch.setattr(saved_releases, "read_saved_at", AsyncMock(return_value=SAVED_AT))
    session = SimpleNamespace(site=MagicMock(apps=[bench.app]), log=print, operator=Operator(log=print))
    asyncio.run(saved_releases.deploy_saved(session, "app1", datetime.fromtimestamp(last_commit, UTC), print))
    assert bench.world.serving(bundle.release)
    assert machine.migrations == migrations
