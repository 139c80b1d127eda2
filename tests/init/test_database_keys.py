"""What `init` writes for the app's database and queue."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import NODE, compose, django, initialised

POOLED = "DATABASES = {'default': {'DISABLE_SERVER_SIDE_CURSORS': True}}"
RAILS = NODE | {"Gemfile": 'gem "rails"\n', "config/database.yml": "production:\n  adapter: postgresql\n"}
POOLED_RAILS = RAILS | {"config/database.yml": "advisory_locks: false\nprepared_statements: false\n"}
PRISMA = NODE | {
    "prisma/schema.prisma": "model A {}",
    "prisma/migrations/1/migration.sql": 'CREATE EXTENSION "vector";',
}


@pytest.mark.parametrize(
    ("files", "pool"),
    [
        (django(), "session"),
        (django(POOLED), "transaction"),
        (django(POOLED) | {"wiki/locks.py": "run('SELECT pg_advisory_lock(1)')"}, "session"),
        (RAILS, "session"),
        (POOLED_RAILS, "transaction"),
        (POOLED_RAILS | {"Gemfile": 'gem "rails"\ngem "good_job"\n'}, "session"),
    ],
)
def test_a_transaction_pool_only_for_a_project_that_has_one(tmp_path: Path, files: dict[str, str], pool: str) -> None:
    result = initialised(tmp_path, files)
    assert result.app["database"] == {"pool": pool, "locale": "en-US"}
    assert not {"advisory_locks", "pg_advisory_lock", "good_job"} & set(result.risks)


@pytest.mark.parametrize(
    ("files", "names"),
    [
        (django() | {"wiki/migrations/a.py": "CreateExtension('citext'), VectorExtension()"}, ["vector"]),
        (django("DATABASES = {'default': config('postgis://localhost/wiki')}"), ["postgis"]),
        (compose(db={"image": "pgvector/pgvector:pg17"}), ["vector"]),
        (compose(db={"image": "timescale/timescaledb:latest-pg17"}), ["timescaledb"]),
        (RAILS | {"db/schema.rb": 'enable_extension "pg_stat_statements"\nenable_extension "bloom"'}, ["bloom"]),
        (PRISMA, ["vector"]),
        (NODE | {"schema.sql": "CREATE EXTENSION hstore;\nCREATE TABLE t (name CITEXT, tags hstore);"}, ["citext"]),
        (NODE | {"README.md": "First run `CREATE EXTENSION pg_trgm;`"}, ["pg_trgm"]),
        (
            NODE | {"docker/init.sql": "CREATE EXTENSION unaccent;", "1.sql": "CREATE EXTENSION bloom;"},
            ["bloom", "unaccent"],
        ),
    ],
)
def test_extensions_that_the_app_cannot_create(tmp_path: Path, files: dict[str, str], names: list[str]) -> None:
    assert initialised(tmp_path, files).app["database"]["extensions"] == names


@pytest.mark.parametrize(
    ("files", "cache"),
    [
        (django("INSTALLED_APPS = ['django_rq']"), {"queue": True}),
        (RAILS | {"Gemfile": 'gem "rails"\ngem "sidekiq"\n'}, {"queue": True}),
        (NODE | {"package.json": '{"dependencies": {"bullmq": "5"}}'}, {"queue": True}),
        (django("INSTALLED_APPS = ['background_task']"), None),
    ],
)
def test_a_queue_in_valkey(tmp_path: Path, files: dict[str, str], cache: dict[str, bool] | None) -> None:
    assert initialised(tmp_path, files).app.get("cache") == cache
