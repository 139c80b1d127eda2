"""Extensions and a locale come to a running site, and go through what operators do with a database."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.lab.backups.queries import COUNT, ask
from tests.lab.database import roles, sql
from tests.lab.releases import applied, rewritten
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
NAMES = '["vector", "postgis_topology", "pg_cron"]'
SORTED = "SELECT string_agg(x, ' ' ORDER BY x) FROM unnest(ARRAY['Zoe', 'adam', 'Émile', 'bob']) AS x"
NEAREST = "SELECT name FROM places ORDER BY embedding <-> '[1,1]' LIMIT 1"
PLACES = """
CREATE EXTENSION IF NOT EXISTS vector;
CREATE EXTENSION IF NOT EXISTS postgis;
INSERT INTO spatial_ref_sys (srid, auth_name) VALUES (990001, 'own');
CREATE TABLE places (name text, embedding vector(2), position geography);
CREATE INDEX ON places USING hnsw (embedding vector_l2_ops);
INSERT INTO places VALUES ('far', '[9,9]', 'POINT(9 9)'), ('near', '[1,2]', 'POINT(1 2)');
SELECT topology.CreateTopology('roads', 4326)"""


@pytest.fixture(scope="module", autouse=True)
def extended(site: LabSite) -> Iterator[None]:
    with applied(site, f'[apps.web.database]\nextensions = {NAMES}\nlocale = "C"\npool = "transaction"'):
        site.await_verdict()
        ask(site, PLACES)
        yield


def test_every_database_server_has_them(site: LabSite) -> None:
    for server in roles(site):
        assert sql(site, server, "SHOW shared_preload_libraries") == "pg_stat_statements,pg_cron"
        assert sql(site, server, "SELECT count(*) > 0 FROM pg_stat_statements") == "t"
        assert sql(site, server, r"\c web", NEAREST, "SELECT max(ST_X(position::geometry)) FROM places") == "near\n9"
    assert ask(site, "SELECT count(*) > 0 FROM pg_stat_statements") == "t"


def test_a_database_keeps_its_order_until_an_import_replaces_it_with_all_that_extensions_have(site: LabSite) -> None:
    assert ask(site, SORTED) == "adam bob Émile Zoe"
    assert "sorts text by en-US and keeps that order" in site.run("plan", "-e", "lab").stderr
    count = ask(site, COUNT)
    ask(site, "SELECT cron.schedule('0 3 * * *', 'VACUUM')")
    site.run("db", "export", "places.dump", "-e", "lab")
    imported = site.run("db", "import", "places.dump", "-e", "lab", "--yes").stderr
    assert "will sort by code point" in imported and "jobs of pg_cron" in imported
    assert [ask(site, question) for question in (SORTED, NEAREST, COUNT)] == ["Zoe adam bob Émile", "near", count]
    assert ask(site, "SELECT auth_name FROM spatial_ref_sys WHERE srid = 990001") == "own"
    assert ask(site, "SELECT name FROM topology.topology") == "roads"
    assert ask(site, "SELECT count(*) FROM cron.job") == "0"
    assert "keeps that order" not in site.run("plan", "-e", "lab").stderr
    site.await_verdict()


def test_a_restore_of_the_app_brings_back_all_that_extensions_have(site: LabSite) -> None:
    ask(site, "SELECT cron.schedule('nightly', '0 3 * * *', 'VACUUM')")
    own_rows = "SELECT auth_name, name FROM spatial_ref_sys, topology.topology WHERE spatial_ref_sys.srid = 990001"
    questions = (SORTED, NEAREST, own_rows, "TABLE cron.job")
    then = [ask(site, question) for question in questions]
    moment = ask(site, "SELECT clock_timestamp()")
    ask(site, "DELETE FROM places; SELECT cron.unschedule('nightly')")
    site.run("restore", "-e", "lab", "--app", "web", "--to", moment, "--yes")
    assert [ask(site, question) for question in questions] == then
    ask(site, "SELECT cron.schedule('0 4 * * *', 'ANALYZE')")


def test_a_backup_with_them_is_verified(site: LabSite) -> None:
    site.run("backup", "now", "-e", "lab")
    site.run("backup", "verify", "-e", "lab")


def test_patch_updates_them(site: LabSite) -> None:
    ask(site, "CREATE EXTENSION citext VERSION '1.4'")
    assert "extension citext in web updated" in site.run("patch", "-e", "lab", "--watch", "0", timeout=1100).stderr
    assert ask(site, "SELECT count(*) FROM pg_available_extensions WHERE installed_version <> default_version") == "0"


def test_a_name_that_is_removed_drops_no_data(site: LabSite) -> None:
    with rewritten(site.spec, site.spec.read_text().replace('"vector", ', "")):
        assert "vector and its data stay" in site.run("apply", "-e", "lab", "--yes").stderr
        assert ask(site, NEAREST) == "near"
