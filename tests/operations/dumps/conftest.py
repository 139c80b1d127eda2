"""Operations on real PostgreSQL servers, without a lab site."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.operations.dumps import copy_data
from colonnade.operations.dumps import dumps as import_export
from colonnade.operations.dumps.room import Room
from colonnade.operations.operator import Operator
from colonnade.remote.fleet import Fleet
from tests.golden.test_accepted import root as root  # the image
from tests.operations.dumps.postgres_on_loopback import APP, SITE, running_databases


@pytest.fixture(scope="module")
def running(root):
    with running_databases(root) as databases:
        yield databases


@pytest.fixture
def databases(running):
    """The app's database is empty, and so is the old server's, which belongs to a user who may replicate."""
    empty = f"DROP DATABASE IF EXISTS {APP.name} WITH (FORCE); CREATE DATABASE {APP.name} OWNER {APP.name}"
    running.old.sql(
        f"SELECT 'CREATE USER {APP.name} REPLICATION' WHERE to_regrole('{APP.name}') IS NULL \\gexec", "postgres"
    )
    running.primary.sql(f"DROP SUBSCRIPTION IF EXISTS colonnade_{APP.name}")
    for postgres in (running.primary, running.old):
        postgres.sql(empty, "postgres")
    running.wait_for_replica()
    return running


@pytest.fixture
def session(databases, monkeypatch):
    """The operations find these databases in place of a site's. `logged` has their lines."""

    def returning(value):
        async def function(*_):
            return value

        return function

    for name in ("open_fleet", "open_operation"):
        monkeypatch.setattr(import_export, name, lambda *_: nullcontext())
    room = Room(Fleet({databases.primary.server.name: databases.primary}), databases.primary.data)
    monkeypatch.setattr(import_export, "room_of", lambda *_: room)
    monkeypatch.setattr(import_export, "find_primary", returning(databases.primary))
    monkeypatch.setattr(import_export, "find_replica", returning(databases.replica))
    monkeypatch.setattr(import_export, "empty_cache", AsyncMock())
    monkeypatch.setattr(import_export, "_migrate", returning(None))
    # The site is copied onto itself.
    monkeypatch.setattr(copy_data, "_original", lambda source, target, app: app)
    logged = []
    return SimpleNamespace(site=SITE, log=logged.append, logged=logged, operator=Operator(log=logged.append))
