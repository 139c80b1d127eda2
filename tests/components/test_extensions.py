"""What the keys of an app's database do to the database servers."""

from __future__ import annotations

from dataclasses import replace

from colonnade.apply.database_notes import differences
from colonnade.components.shared.postgres.extensions import LIBRARIES, PRELOAD, extensions, with_preloading
from colonnade.model.app import Database
from colonnade.model.resources import Package
from colonnade.model.site import Role, Site
from tests.sites import design_of, example, file_of


def site_with(*names: str, locale: str | None = None) -> Site:
    site = example("guestbook")
    return replace(site, apps=(replace(site.apps[0], database=Database(extensions=names, locale=locale)),))


def test_the_table_has_all_that_is_required_or_preloaded() -> None:
    required = {name for extension in extensions().values() for name in extension.requires}
    assert required | set(LIBRARIES) <= set(extensions())


def test_database_servers_get_the_packages_also_of_what_is_required() -> None:
    for server in design_of(site_with("h3_postgis")).servers.values():
        packages = {package.name for _, package in server.all(Package)}
        assert ({"postgresql-17-h3", "postgresql-17-postgis-3"} <= packages) == (Role.DB in server.server.roles)


def test_only_a_library_to_preload_restarts_postgresql_in_whatever_order() -> None:
    def settings(*names: str) -> str:
        return file_of(design_of(site_with(*names)), "db1", "/etc/colonnade/patroni/restart-settings")

    assert settings() == settings("vector") != settings("pgaudit", "pg_cron") == settings("pg_cron", "pgaudit")


def test_libraries_and_settings_of_the_spec_are_kept() -> None:
    own = {"Shared_Preload_Libraries": "auto_explain, pg_cron", "cron.use_background_workers": "off"}
    assert with_preloading(site_with("pg_cron"), own) == {
        PRELOAD: "auto_explain,pg_cron,pg_stat_statements",
        "cron.database_name": "web",
        "cron.use_background_workers": "off",
    }


def test_a_database_that_differs_from_the_spec_is_reported() -> None:
    app = site_with("postgis_raster", locale="de").apps[0]
    assert not list(differences(app, "de", ["plpgsql", "citext", "bloom", "postgis", "built_by_hand"]))
    order, package = differences(app, None, ["vector"])
    assert "sorts text by code point" in order and package.startswith("vector and its data stay")
