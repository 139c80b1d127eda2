"""A mistaken DELETE: the rows are read back from a copy beside the running database."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from tests.lab.backups.queries import COUNT, ask
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_both_servers_have_a_backup_from_the_start(site: LabSite) -> None:
    listed = site.run("backup", "list", "-e", "lab").stdout
    assert {line.split()[3] for line in listed.splitlines()[1:-1]} == {"a", "b"}
    assert "can be restored to any second since" in listed
    assert site.answered_status()["backups"]["since"]


def test_deleted_rows_are_in_the_copy(site: LabSite) -> None:
    with traffic(site) as running:
        running.await_writes(20)
    before, moment = int(ask(site, COUNT)), datetime.now(UTC)
    ask(site, "DELETE FROM entries")
    site.run("restore", "-e", "lab", "--beside", "--to", moment.isoformat())
    assert ask(site, COUNT) == "0"
    assert int(ask(site, COUNT, "--beside")) == before
    exported = site.run("db", "export", "entries.dump", "-e", "lab", "--beside", "--table", "ENTRIES")
    assert "exports public.entries" in exported.stderr
    refused = site.run("psql", "-e", "lab", "--beside", "--", "-c", "DELETE FROM entries", check=False)
    assert refused.returncode != 0
    site.run("restore", "-e", "lab", "--end-beside")
    assert site.run("psql", "-e", "lab", "--beside", check=False).returncode != 0
    site.await_verdict()


def test_a_backup_is_restored_as_a_test(site: LabSite) -> None:
    assert site.run("backup", "verify", "-e", "lab").stdout.startswith("restored in ")
    assert site.answered_status()["backups"]["verified"]["recovery_seconds"] > 0
