"""No test is left out of all runs, and CI takes the areas that the commits call for."""

import re
import runpy
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.area_choice import BUDGET, can_share, choose, touched
from tests.areas import ALWAYS, AREAS, GATE, UPGRADE, Cost
from tests.promises.releases import TAKEN_OVER
from tests.results import Result, append_result, oldest_first, read_results
from tests.sites import ROOT

NOT_QUICK = re.compile(r"\bmark\.(lab|long)\b")


def test_each_test_that_needs_machines_or_minutes_is_in_the_gate_or_in_one_area():
    files = [file for file in (ROOT / "tests").rglob("test_*.py") if NOT_QUICK.search(file.read_text())]
    runs = {"gate": GATE, "upgrade": UPGRADE} | {name: area for name, area in AREAS.items() if not area.case}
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


@pytest.fixture
def expect(monkeypatch):
    """Gives a function that sets the costs of areas."""

    def set_costs(**costs):
        for name, cost in costs.items():
            monkeypatch.setitem(AREAS, name, replace(AREAS[name], cost=Cost(*cost)))

    return set_costs


def test_an_earlier_commit_counts_as_much_as_the_last():
    assert choose(
        [
            ["README.md"],
            sources("components/public_certificates/alerts.py", "components/public_certificates/__init__.py"),
        ],
        0,
    ) == ["certificates"]


def test_the_most_touched_areas_run_as_long_as_they_fit(expect):
    rules, lab = sources("components/prometheus/rules.py"), sources(*(f"lab/{number}.py" for number in range(50)))
    commits = [["tests/lua/proxy.py"]] * 3 + [lab, lab, rules]
    expect(rules=(3, 1), machines=(BUDGET - 2, 1), lua=(3, 1), generated=(BUDGET, 1))
    assert choose(commits, 0) == ["lua", "rules"]
    expect(lua=(99, 1))
    assert choose(commits, 0) == ["lua"]


def test_a_change_of_the_barrier_runs_the_lua_first(expect):
    barrier = sources("components/local_proxy/files/etc/colonnade/endpoints/barrier.lua.j2")
    expect(lua=(1, 1))
    assert choose([barrier], 0)[0] == "lua"


def test_a_library_calls_for_the_areas_of_its_importers():
    areas = set(touched(sources("onhost/lib/etcd.py")))
    assert {"promotion", "failover", "healing"} <= areas
    assert "tutorial" not in areas
    assert touched(sources("onhost/lib/aws.py"))
    assert touched(sources("onhost/lib/deleted.py")) == []


def test_areas_take_turns_where_no_change_calls_for_one():
    others = [[name] for name in AREAS if name not in ALWAYS]
    assert [choose([["README.md"]], turn) for turn in range(len(others))] == others


def git(*words):
    command = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com", *words]
    return subprocess.check_output(command, text=True).strip()


def commit(path, text="\n"):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    with Path(path).open("a") as file:
        file.write(text)
    if text.startswith("#!"):
        Path(path).chmod(0o755)
    git("add", ".")
    git("commit", "-qm", path)
    return git("rev-parse", "HEAD")[:8]


@pytest.fixture
def script(tmp_path, monkeypatch):
    """The functions of scripts/test, in an empty repository."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    monkeypatch.setenv("COLONNADE_TEST_SUFFIX", "test")
    git("init", "-q", "--initial-branch=main")
    return SimpleNamespace(**runpy.run_path(str(ROOT / "scripts/test")))


def test_ci_looks_at_what_origin_lacks_or_else_at_the_last_thirty_commits(script, expect):
    expect(dashboard=(3, 1), rules=(3, 1))
    for path in ("tests/lab/test_dashboard.py", "tests/lua/proxy.py", *["README.md"] * 29):
        commit(path)
    assert script.which("HEAD") == [*ALWAYS, "lua"]
    git("update-ref", "refs/remotes/origin/main", "HEAD")
    assert script.which("HEAD") == [*ALWAYS, "lua"]
    commit("tests/golden/test_rules.py")
    commit("tests/lab/test_dashboard.py")
    commit("README.md")
    assert sorted(script.which("HEAD")) == sorted([*ALWAYS, "dashboard", "rules"])


def test_a_pull_request_runs_the_gate_and_each_touched_area_the_longest_first(script, expect):
    expect(lua=(3, 1), dashboard=(26, 1), rules=(21, 1), slow=(5, 1), **{"ten-servers": (11, 1)})
    base = commit("README.md")
    assert script.jobs(base) == ["gate", "ten-servers", "slow"]
    for path in ("tests/lua/proxy.py", "tests/golden/test_rules.py", "tests/lab/test_dashboard.py"):
        commit(path)
    assert script.jobs(base) == ["gate", "dashboard", "rules", "ten-servers", "slow", "lua"]
    assert set(script.jobs()) == {"gate", *AREAS}
    with pytest.raises(SystemExit, match="no common commit"):
        script.jobs("unfetched")


@pytest.mark.slow
def test_each_format_and_the_newest_release_is_taken_over_in_an_area_of_its_own(script):
    assert [area.case for area in AREAS.values() if area.case] == [commit[:7] for commit in TAKEN_OVER]
    newest = TAKEN_OVER[-1][:7]
    _, *words = script.lab_tests("upgrade", AREAS[f"upgrade-{newest}"])
    listing = [sys.executable, "-m", "pytest", *words, "--collect-only", "--junitxml=", "-p", "no:cacheprovider"]
    assert re.findall(r"<Function \w+\[(\w+)\]>", subprocess.check_output(listing, cwd=ROOT, text=True)) == [newest]


def with_pytest(program):
    """Commits a shell program in the place of pytest, and returns the commit."""
    commit(".gitignore", "/build/\n")
    commit("scripts/setup", "#!/bin/sh\n")
    return commit(".venv/bin/pytest", f"#!/bin/sh\n{program}\n")


def test_each_run_is_recorded_outside_git(script):
    good = with_pytest("test ! -e broken")
    assert script.run_areas(["lua"], Path()) == 0
    bad = commit("broken")
    assert script.run_areas(["lua"], Path()) == 1
    assert [(result.commit[:8], result.passed) for result in read_results()] == [(good, True), (bad, False)]
    assert git("status", "--porcelain") == ""


@pytest.mark.parametrize("program", ["rm new", "touch new", "git commit -qm later --allow-empty"])
def test_a_run_is_not_recorded_if_the_files_were_not_those_of_one_commit(script, program):
    with_pytest(program.replace("git", "git -c user.name=a -c user.email=a@example.com"))
    if program == "rm new":
        Path("new").touch()
    assert script.run_areas(["lua"], Path()) == 0
    assert read_results() == []


def ran(area, ended, passed=True):
    return Result(area, ended, "0" * 40, passed, 1, 1, has_company=False)


def test_the_oldest_areas_run_from_a_copy_as_long_as_they_fit(script, expect):
    with_pytest("test ! -e broken")
    expect(lua=(1, 9), rules=(9, 9), week=(9, 9))
    for area, ended in (("week", "2026-01"), ("rules", "2026-02"), ("lua", "2026-03")):
        append_result(ran(area, ended))
    Path("broken").touch()
    assert script.oldest(5, ["lua", "rules", "week"]) == 0
    assert [result.area for result in read_results()[3:]] == ["week", "lua"]


@pytest.mark.parametrize(
    ("loads", "is_shared"),
    [
        ("2 2.5 2.9", True),
        ("1 1 1 1", False),
        ("5.5 2.5", True),
        ("5.6 2.5", False),
        ("3 3", False),
    ],
)
def test_areas_share_two_cores_if_at_most_one_needs_them(loads, is_shared, expect):
    costs = {name: (1, float(load)) for name, load in zip(("lua", "rules", "try", "week"), loads.split(), strict=False)}
    expect(**costs)
    assert can_share(costs, 2) == is_shared


def test_waiting_areas_run_side_by_side_and_one_that_fails_there_runs_again_alone(script, capfd, expect):
    arrive = "mkdir -p build; touch build/$COLONNADE_TEST_SUFFIX"
    meet = "until [ -e build/test ] && [ -e build/test2 ]; do sleep 0.1; done"
    with_pytest(f'{arrive}; {meet}; [ "$COLONNADE_TEST_SUFFIX" = test ]')
    expect(lua=(9, 0.1), rules=(9, 0.1))
    assert script.run_areas(["lua", "rules"], Path()) == 0
    recorded = sorted((result.area, result.passed, result.has_company) for result in read_results())
    assert recorded == [("lua", True, True), ("rules", False, True), ("rules", True, False)]
    assert "rules passed only alone" in capfd.readouterr().out


def test_areas_that_never_ran_are_the_oldest():
    results = [ran("red", "2025", False), ran("old", "2026-01"), ran("new", "2026-02"), ran("old", "2026-03", False)]
    assert oldest_first(results, ["new", "old", "red", "never"]) == ["never", "red", "old", "new"]


@pytest.mark.parametrize("failing", ["", "unit", "linters", "lab"])
def test_the_gate_fails_if_any_of_its_parts_does(script, monkeypatch, failing):
    commit("Makefile", f"unit linters:\n\t@test $@ != '{failing}'\n")
    with_pytest(f"test lab != '{failing}'")
    monkeypatch.setitem(script.gate.__globals__, "why_no_lab", lambda: None)
    assert script.gate() == bool(failing)
    assert [(result.area, result.passed) for result in read_results()] == [("gate", not failing)]
