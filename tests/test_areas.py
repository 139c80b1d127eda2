"""No test is left out of all runs, and CI takes the areas that the commits call for."""

import re
import subprocess
import sys

import pytest

from tests.areas import AREAS, BUDGET, GATE, choose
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
    sources = [source for area in (GATE, *AREAS.values()) for source in area.sources.split()]
    assert [source for source in sources if not any((ROOT / "src/colonnade").glob(f"{source}*"))] == []


def test_each_source_file_belongs_to_an_area_or_to_the_gate():
    files = (file for file in (ROOT / "src/colonnade").rglob("*") if file.is_file() and file.suffix != ".pyc")
    paths = (str(file.relative_to(ROOT)) for file in files)
    runs = (GATE, *AREAS.values())
    assert [path for path in paths if not any(area.covers(path) for area in runs)] == [], "see tests/areas.py"


@pytest.mark.slow
def test_the_tests_of_all_areas_have_their_fixtures():
    """Without machines, so that a renamed fixture shows in the gate."""
    words = [sys.executable, "-m", "pytest", "--setup-plan", "-p", "no:cacheprovider", "tests/lab"]
    done = subprocess.run(words, cwd=ROOT, text=True, capture_output=True)
    assert done.returncode == 0, re.findall(r"ERROR .*|fixture .* not found", done.stdout)


def sources(*names):
    return [f"src/colonnade/{name}" for name in names]


def test_an_earlier_commit_counts_as_much_as_the_last():
    assert choose([["README.md"], sources("components/public_certificates/options.py")], 0)[0] == "certificates"


def test_the_most_touched_areas_run_as_long_as_they_fit():
    rules, lab = sources("components/prometheus/rules.py"), sources(*(f"lab/{number}.py" for number in range(50)))
    commits = [sources("components/alertmanager/api.py")] * 3 + [lab, lab, rules]
    assert AREAS["notifications"].minutes + AREAS["machines"].minutes > BUDGET
    assert choose(commits, 0) == ["notifications", "rules"]


def test_a_change_of_the_barrier_runs_the_lua_first():
    assert choose([sources("components/local_proxy/files/etc/colonnade/endpoints/barrier.lua.j2")], 0)[0] == "lua"


def test_areas_take_turns_where_no_change_calls_for_one():
    assert [choose([["README.md"]], turn) for turn in range(len(AREAS))] == [[name] for name in AREAS]


def test_ci_looks_at_what_origin_lacks_or_else_at_the_last_thirty_commits(tmp_path):
    def git(*words):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.com", *words], cwd=tmp_path, check=True)

    def commit(path):
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        with (tmp_path / path).open("a") as file:
            file.write("\n")
        git("add", ".")
        git("commit", "-qm", path)

    def chosen():
        return subprocess.check_output(
            [sys.executable, ROOT / "scripts/test", "which"], cwd=tmp_path, text=True
        ).split()

    git("init", "-q")
    for path in ("tests/lab/test_dashboard.py", "tests/lua/proxy.py", *["README.md"] * 29):
        commit(path)
    assert chosen() == ["lua"]
    git("update-ref", "refs/remotes/origin/main", "HEAD")
    assert chosen() == ["lua"]
    commit("tests/golden/test_rules.py")
    commit("tests/lab/test_dashboard.py")
    commit("README.md")
    assert chosen() == ["rules", "dashboard"]
