"""What a trial takes from the spec, which servers it refuses, and how it counts facts."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.cli.output.trial import as_document, fact_text, summary
from colonnade.errors import UserError
from colonnade.model.resources import File, Unit
from colonnade.model.site import Access, Server
from colonnade.operations.operator import Operator
from colonnade.spec import load
from colonnade.spec.secrets.store import set_secret
from colonnade.trial.changes import stamps
from colonnade.trial.facts.fact import Fact
from colonnade.trial.report import Report
from colonnade.trial.server import Target, require_unused
from colonnade.trial.site import NAME, ROLES, trial_design, without_programs
from colonnade.trial.trial import only_trial
from tests.promises.specs import SERVERS, SITE, write_project

TARGET = Target(Server(NAME, "192.0.2.11", ROLES), Access())
APP = {
    "path": ".",
    "wsgi": "shop:app",
    "workers": 8,
    "secrets": ["TOKEN", "CHOSEN"],
    "uploads": {"path": "media", "bucket": "https://media.example.com", "access_key": "ID", "secret_key": "KEY"},
    "jobs": {"cleanup": {"command": "true", "at": "daily"}},
}


@pytest.fixture
def spec(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    return write_project({**SITE, "servers": SERVERS, "apps": {"web": APP}}, tmp_path)


def session_of(spec):
    return TARGET.session(load(spec, "lab"), Operator())


def test_secrets_are_made_up_unless_the_lab_has_them(spec):
    set_secret(load(spec), "TOKEN", "of production")
    set_secret(load(spec, "lab"), "CHOSEN", "of the lab")
    vault = session_of(spec).vault
    assert len(bytes.fromhex(vault.value("TOKEN"))) == 32
    assert vault.value("CHOSEN") == "of the lab"
    assert session_of(spec).vault.values == vault.values


def test_the_server_has_no_monitoring_no_backups_no_bucket_and_starts_nothing_of_the_app(spec):
    design = trial_design(without_programs(session_of(spec)).known_design()).servers[NAME]
    units = " ".join(unit.name for _, unit in design.all(Unit))
    assert [word for word in ("prometheus", "backup", "colonnade-web", "cleanup") if word in units] == []
    assert [word for word in ("patroni", "valkey", "nginx", "haproxy", "uploads") if word not in units] == []
    assert not any("media.example.com" in file.content for _, file in design.all(File))


def test_a_changed_variable_needs_no_apply(spec):
    before = without_programs(session_of(spec)).site
    spec.with_name("colonnade.lab.toml").write_text('[apps.web]\nmigrate = "true"\nenv = { A = "1" }\n')
    assert session_of(spec).site.apps[0].env
    assert without_programs(session_of(spec)).site == before


@pytest.mark.parametrize(
    ("has_site", "mark", "problem"),
    [(True, "", "has a site"), (True, "other", "another folder"), (False, "other", "another folder")],
)
def test_a_server_in_use_is_refused(has_site, mark, problem):
    with pytest.raises(UserError, match=problem):
        require_unused("host", {"addresses": [], "has_site": has_site, "mark": mark}, "own")


@pytest.mark.parametrize(
    ("name", "is_change"),
    [("src/a.py", True), ("requirements.txt", True), ("colonnade.lab.toml", True), ("src/try.log", False)],
)
def test_which_files_begin_a_round(spec, name, is_change):
    spec.with_name("src").mkdir()
    loaded = load(spec, "lab")
    loaded = replace(
        loaded, site=replace(loaded.site, apps=(replace(loaded.site.apps[0], path=spec.with_name("src")),))
    )
    before = stamps(loaded)
    (spec.parent / name).write_text("# changed\n")
    assert (stamps(loaded) != before) == is_change


def test_a_folder_has_one_trial_at_a_time(spec):
    loaded = load(spec, "lab")
    with only_trial(loaded), pytest.raises(UserError, match="runs already"), only_trial(loaded):
        pass


def test_a_fact_is_printed_once_and_counts_until_its_program_restarts():
    lines = []
    report = Report(lambda entry, is_new: lines.append(fact_text(entry, is_new)), round=1)
    fact, note = Fact("port", "3000", "it listens", "port = 3000"), Fact("connection", "a:443", "it connects")
    for seen in (fact, fact, note):
        report.add("web", "worker", seen)
    report.close("web", ["process mail"])
    assert [entry.fact for entry in report.open] == [fact]
    report.close("web", ["worker"])
    assert [entry["current"] for entry in as_document(report, "log")["facts"]] == [False, False]
    assert summary(report, "log").splitlines()[-1].startswith("not seen: a login, an upload")
    report.add("web", "worker", fact)
    assert lines == ["web: it listens\n  try: port = 3000", "note: web: it connects", "again: web: it listens"]
