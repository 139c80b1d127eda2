"""PostgreSQL's major version is a fact of the site: its servers record it, and everything else follows it."""

import re
from contextlib import nullcontext
from dataclasses import replace

import pytest

from colonnade.apply.plan import make_plan
from colonnade.components import discover
from colonnade.design import design
from colonnade.model.app import Database
from colonnade.model.resources import File, Package
from colonnade.model.site import Role
from colonnade.onhost.lib.postgres import RECORD
from colonnade.onhost.steps import choose_backup
from colonnade.onhost.steps import read as agent
from tests.apply.world import applied, read
from tests.sites import FACTS, NAMES, ROOT, VAULT, designed, example, file_of

ON_18 = replace(FACTS, postgres_version="18")
TRACE_OF_17 = re.compile(r"(?i)(?:postgres|pg)[\w-]*[/ _-]?17\b")


def everything(made):
    """Return all that servers get or are asked to run, as text."""
    layout = made.layout
    for server in made.servers.values():
        yield from (file.content for _, file in server.all(File))
        yield from (repr(resource) for _, resources in server.components for resource in resources)
        for component in (component for component in discover().values() if component.on(server.server)):
            for part in (component.probes, component.diagnostics, component.faults, component.drains):
                yield from map(repr, part(layout, server.server))
            yield from component.data_of(layout)


def traces_of_17(made):
    lines = (line for text in everything(made) for line in text.splitlines() if not line.lstrip().startswith("#"))
    return {trace for line in lines for trace in TRACE_OF_17.findall(line)}


@pytest.mark.parametrize("name", NAMES)
def test_a_design_for_another_version_has_no_trace_of_17(name):
    site = example(name)
    site = replace(site, apps=(replace(site.apps[0], database=Database(extensions=("postgis", "plperl"))),))
    made = design(site, VAULT, dict.fromkeys(site.by_name, ON_18))
    assert not traces_of_17(made)
    packages = {package.name for _, package in made.servers[site.with_role(Role.DB)[0].name].all(Package)}
    assert {"postgresql-18", "postgresql-18-postgis-3", "postgresql-plperl-18"} <= packages
    assert {"postgresql-17", "postgresql/17"} <= traces_of_17(designed(name))


def test_no_operation_or_script_spells_out_a_version():
    files = (path for path in (ROOT / "src").rglob("*") if path.suffix in (".py", ".sh", ".j2", ".sql", ".csv"))
    assert not [path for path in files if re.search(r"postgresql[/-](\w+-)?\d\d\b", path.read_text())]


def test_new_servers_get_the_version_that_the_others_record():
    site = example("guestbook")
    made = design(site, VAULT, {**dict.fromkeys(site.by_name, FACTS), site.servers[-1].name: ON_18})
    assert {file_of(made, name, RECORD) for name in site.by_name} == {"18\n"}


def test_a_server_that_was_removed_has_no_say():
    assert design(example("guestbook"), VAULT, {"removed": ON_18}).layout.postgres.version == "17"


def test_a_site_without_a_record_gets_it_and_nothing_restarts():
    world, made = applied("guestbook")
    actual = {
        name: replace(state, files={path: file for path, file in state.files.items() if path != RECORD})
        for name, state in read(world).items()
    }
    changes = make_plan(made, actual).changes
    assert sorted((c.server, c.target, c.stops) for c in changes) == [(name, RECORD, False) for name in sorted(actual)]
    assert file_of(made, "db1", RECORD) == "17\n"


def test_the_agent_reads_the_record(tmp_path, monkeypatch):
    assert agent.POSTGRES_RECORD == RECORD
    monkeypatch.setattr(agent, "POSTGRES_RECORD", str(tmp_path / "record"))
    assert agent.postgres_version() == ""
    (tmp_path / "record").write_text(file_of(designed("guestbook"), "db1", RECORD))
    assert agent.postgres_version() == "17"


def test_a_new_site_gets_the_version_of_its_database_servers_debian():
    site, newer = example("guestbook"), replace(FACTS, debian="14", debian_postgres="42")

    def version(**facts):
        return design(site, VAULT, dict.fromkeys(site.by_name, FACTS) | facts).layout.postgres.version

    assert version(app1=newer) == "17"
    assert version(db1=newer) == "42"
    assert version(db1=newer, app1=ON_18) == "18"


@pytest.mark.parametrize(
    ("backup", "site", "stands_by", "is_usable"),
    [("17", "17", False, True), ("17", "18", True, True), ("17", "18", False, False), ("18", "17", True, False)],
)
def test_only_a_standby_takes_an_older_backup_and_no_site_a_newer(
    tmp_path, monkeypatch, backup, site, stands_by, is_usable
):
    monkeypatch.setattr(choose_backup, "STANDS_BY", str(tmp_path if stands_by else tmp_path / "missing"))
    with nullcontext() if is_usable else pytest.raises(choose_backup.NoBackup, match=f"one of PostgreSQL {backup}"):
        choose_backup.require_usable_version(backup, site)
