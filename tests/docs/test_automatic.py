"""docs/automatic.md has every unit, and quotes only what the source logs. Its rows are in scripts/automatic.toml."""

import re
import tomllib
from fnmatch import fnmatch

import pytest

from colonnade.components import discover
from colonnade.model.resources import Unit
from colonnade.onhost.steps import access_lease, candidates
from tests.docs.pages import ROOT
from tests.sites import design_of, with_every_alert

SOURCE = ROOT / "src/colonnade"
TABLE = tomllib.loads((ROOT / "scripts/automatic.toml").read_text())
ROWS = TABLE["acts"]
LISTED = [unit for row in ROWS for unit in row["units"]] + TABLE["passive"]["units"]
KINDS = ("service", "timer", "socket")
TEMPLATES = [path for kind in KINDS for path in SOURCE.glob(f"components/*/files/**/colonnade-*.{kind}.j2")]
# Each file that starts a timer of its own, and those timers.
TIMERS = {
    "onhost/steps/access_lease.py": access_lease.TIMER,
    "onhost/steps/candidates.py": f"{candidates.LEASE_PREFIX}web",
    "onhost/steps/drains.py": "colonnade-back-0123456789ab",
    "onhost/steps/fault_undo.py": "colonnade-undo-1",
    "onhost/programs/pgbackrest/sandbox.py": "colonnade-beside-end colonnade-rehearsal-end",
}


def stem(unit):
    return unit.partition(".")[0]


def designed_units():
    """Returns colonnade's units on a site with most features, named as their templates are."""
    servers = design_of(with_every_alert()).servers.values()
    names = {stem(unit.name) for server in servers for _, unit in server.all(Unit)}
    return {re.sub(r"(?<=@)web$|-web$", "", name) for name in names if name.startswith("colonnade-")}


def all_units():
    return {stem(path.name) for path in TEMPLATES} | designed_units() | set(" ".join(TIMERS.values()).split())


def is_listed(unit):
    # A socket starts the instances of the template with its name.
    return any(fnmatch(name, pattern) for pattern in LISTED for name in (unit, unit.removesuffix("@")))


def is_logged(line, files):
    pattern = ".*".join(map(re.escape, line.split("…")))
    return any(re.search(pattern, path.read_text()) for path in SOURCE.glob(files) if path.is_file())


def test_each_unit_has_a_row():
    assert len(TEMPLATES) > 40
    assert [unit for unit in sorted(all_units()) if not is_listed(unit)] == [], "add it to scripts/automatic.toml"
    assert not is_listed("colonnade-new-watch")


def test_each_timer_that_a_program_starts_is_known():
    programs = [*SOURCE.glob("onhost/steps/*.py"), *SOURCE.glob("onhost/programs/*/*.py")]
    with_timers = [path for path in programs if re.search(r"(start_timer|restart_lease)\(", path.read_text())]
    assert {str(path.relative_to(SOURCE)) for path in with_timers} == {*TIMERS, "onhost/steps/transient.py"}


def test_no_row_names_a_unit_that_is_gone():
    units = all_units()
    own = [pattern for pattern in LISTED if pattern.startswith("colonnade-")]
    assert [pattern for pattern in own if not any(fnmatch(unit, pattern) for unit in units)] == []


def test_a_unit_runs_on_the_role_of_its_row():
    roles = {}
    for component in discover().values():
        for path in SOURCE.glob(f"components/{component.name}/files/**/colonnade-*.service.j2"):
            roles[stem(path.name)] = component.roles
    # A component without roles runs on any server.
    placed = [(unit, row["role"]) for row in ROWS for unit in row["units"] if roles.get(unit)]
    assert len(placed) > 20
    assert [(unit, role) for unit, role in placed if role not in roles[unit]] == []


@pytest.mark.parametrize(("line", "files"), [(line, row["source"]) for row in ROWS for line in row.get("log", ())])
def test_each_log_line_is_in_the_source(line, files):
    assert is_logged(line, files), "if you have changed the line, change it in scripts/automatic.toml too"


def test_a_line_that_was_reworded_is_found():
    assert is_logged("deleted the lease of …, which", "onhost/programs/patroni/failover.py")
    assert not is_logged("deleted the lease of …, that", "onhost/programs/patroni/failover.py")
