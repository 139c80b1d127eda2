"""Recipes for applications that others wrote: their specs are right, and their releases can be built."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.build import requirements
from colonnade.build.bundle import build
from colonnade.components.app.environment import environment
from colonnade.model.site import Role, Site
from colonnade.spec import load
from tests.sites import ROOT, VAULT, design_of

RECIPES = ROOT / "docs/recipes"
PAGE = RECIPES / "packaged-apps.md"
NAMES = sorted(path.parent.name for path in RECIPES.glob("*/colonnade.toml"))
each_recipe = pytest.mark.parametrize("name", NAMES)


def site(name: str) -> Site:
    return load(RECIPES / name / "colonnade.toml").site


def test_each_of_them_has_a_lab_test() -> None:
    """Also those without a folder, because `init` writes their spec."""
    files = (*ROOT.glob("tests/lab/test_recipes*.py"), ROOT / "tests/lab/placement/test_disk.py")
    tests = "".join(file.read_text() for file in files)
    pages = {page.stem for page in RECIPES.glob("*.md") if page != PAGE}
    assert pages and NAMES
    assert [name for name in (*pages, *NAMES) if f"def test_{name}_" not in tests] == []


@each_recipe
def test_every_role_is_on_three_servers(name: str) -> None:
    assert [server.roles for server in site(name).servers] == [frozenset(Role)] * 3


@each_recipe
def test_nothing_of_the_application_is_here(name: str) -> None:
    """Unchanged but for settings: a spec, what it requires, and at most some lines that load the settings."""
    names = {path.name for path in (RECIPES / name).iterdir()}
    assert "colonnade.toml" in names and names & {"requirements.txt", "poetry.lock"}
    assert all(len(path.read_text().splitlines()) <= 12 for path in (RECIPES / name).glob("*.py"))


@each_recipe
def test_its_own_versions_are_exact(name: str, tmp_path: Path) -> None:
    assert requirements.find(RECIPES / name, tmp_path, "3.13").loose == ()


@each_recipe
def test_its_variables_are_filled_in(name: str) -> None:
    found = site(name)
    vault = replace(VAULT, values=tuple((secret, "s3cret") for app in found.apps for secret in app.secrets))
    variables = environment(design_of(found, vault).layout, found.apps[0])
    assert not [value for _, value in variables if "${" in value]
    assert vault.password(f"postgres/app/{found.apps[0].name}") in dict(variables)["DATABASE_URL"]


@each_recipe
def test_its_page_leads_to_its_spec(name: str) -> None:
    page = PAGE.read_text()
    assert f"]({name}/colonnade.toml)" in page
    assert site(name).domain in page


@pytest.mark.lab
@each_recipe
def test_its_release_can_be_built(name: str, tmp_path: Path) -> None:
    (app,) = site(name).apps
    built = build(app, print, cache=tmp_path / "cache")
    assert app.command or any(requirement.startswith("psycopg") for requirement in built.requirements)
