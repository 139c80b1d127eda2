"""`doctor` finds a SQLite database in uploads. The servers' command runs on a local folder."""

import os
import sqlite3
from contextlib import closing

import pytest

from colonnade.components.uploads.api import uploads_mount
from colonnade.components.uploads.diagnostics import search_command
from colonnade.model.probe import Output
from colonnade.observe.doctor.diagnose import COMMAND_SECONDS, diagnostics_of
from colonnade.observe.doctor.findings import findings_of
from colonnade.onhost.steps.probe import run_commands
from colonnade.spec import load
from tests.sites import design_of

SPEC = """name = "shop"
domain = "shop.example.com"
[servers]
all = { a = "203.0.113.2", b = "203.0.113.3", c = "203.0.113.4" }
[apps.web]
path = "."
wsgi = "shop:app"
uploads = "media"
"""


def create_database(path):
    path.parent.mkdir(parents=True, exist_ok=True)
    with closing(sqlite3.connect(path)) as database:
        database.execute("create table tasks (id)")


@pytest.fixture
def doctor(tmp_path):
    """Returns a function that runs the site's diagnostic on the folder `files`."""
    (tmp_path / "files").mkdir()
    (tmp_path / "colonnade.toml").write_text(SPEC)
    layout = design_of(load(tmp_path / "colonnade.toml").site).layout
    diagnostics = (d for server in layout.site.servers for d in diagnostics_of(layout, server))
    (diagnostic,) = (d for d in diagnostics if d.component == "uploads")
    command = diagnostic.command.replace(uploads_mount(layout.site.apps[0]), str(tmp_path / "files"))
    return lambda: findings_of("a", diagnostic, Output(*run_commands([command], COMMAND_SECONDS)[0]), {}, 0)


def test_only_a_database_that_is_not_deleted_is_reported(tmp_path, doctor):
    (tmp_path / "files/Thumbs.db").write_text("pictures")
    create_database(tmp_path / "files/.trash/2026/old.db")
    assert doctor() == []
    create_database(tmp_path / "files/queue/it's\x1b.SQLite3")
    (finding,) = doctor()
    assert finding.problem.startswith('"queue/it\'s\\x1b.SQLite3" in the uploads of web is a SQLite database')


def test_the_search_ends_by_itself_where_a_listing_never_ends(tmp_path, monkeypatch):
    (tmp_path / "find").write_text("#!/bin/sh\nexec sleep 600\n")
    (tmp_path / "find").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    assert run_commands([search_command(str(tmp_path), seconds=2)], 60) == [(0, "")]
