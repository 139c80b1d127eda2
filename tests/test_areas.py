"""No test is left out of all runs, and CI takes the area that a commit calls for."""

import re
import subprocess
import sys

import pytest

from tests.areas import AREAS, GATE, choose
from tests.sites import ROOT

NOT_QUICK = re.compile(r"\bmark\.(lab|long)\b")


def test_each_test_that_needs_machines_or_minutes_is_in_the_gate_or_in_one_area():
    files = [file for file in (ROOT / "tests").rglob("test_*.py") if NOT_QUICK.search(file.read_text())]
    runs = {"gate": GATE, **AREAS}
    paths = [str(file.relative_to(ROOT)) for file in files]
    homes = {path: [name for name, area in runs.items() if area.has(path)] for path in paths}
    assert len(homes) > len(runs)
    assert {path: names for path, names in homes.items() if len(names) != 1} == {}, "see tests/areas.py"


def test_areas_name_what_exists():
    assert [path for area in (GATE, *AREAS.values()) for path in area.paths if not (ROOT / path).exists()] == []
    sources = [source for area in AREAS.values() for source in area.sources.split()]
    assert [source for source in sources if not any((ROOT / "src/colonnade").glob(f"{source}*"))] == []


@pytest.mark.slow
def test_the_tests_of_all_areas_have_their_fixtures():
    """Without machines, so that a renamed fixture shows in the gate."""
    words = [sys.executable, "-m", "pytest", "--setup-plan", "-p", "no:cacheprovider", "tests/lab"]
    done = subprocess.run(words, cwd=ROOT, text=True, capture_output=True)
    assert done.returncode == 0, re.findall(r"ERROR .*|fixture .* not found", done.stdout)


def test_the_area_with_most_of_the_changed_files_is_chosen():
    changed = [
        "src/colonnade/operations/dumps/sources.py",
        "tests/lab/backups/test_dumps.py",
        "src/colonnade/drill/clock.py",
    ]
    assert {choose(changed, turn) for turn in range(len(AREAS))} == {"copies"}


def test_areas_take_turns_where_no_change_calls_for_one():
    assert [choose(["README.md"], turn) for turn in range(len(AREAS))] == list(AREAS)
