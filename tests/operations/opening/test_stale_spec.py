"""Two operators with clones of one repository, and the history that their site keeps."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from dataclasses import asdict
from pathlib import Path

import pytest

from colonnade.model import spec_history
from colonnade.model.spec_history import all_finished, applied_values
from colonnade.operations.opening.last_apply import newest_history
from colonnade.operations.opening.stale_spec import stale_spec_error, undone_changes, with_this_apply
from colonnade.spec import load
from tests.spec.conftest import ALL, APP, HEAD

pytestmark = pytest.mark.slow

WORKERS = "apps.web.workers"


class Team:
    def __init__(self, folder: Path) -> None:
        self.folder, self.history, self.clock = folder, (), 1_800_000_000
        self.git("", "init", "--initial-branch=main", "ada")
        self.commit("ada", "workers = 2")
        self.clone("bob")
        self.apply("ada")

    def git(self, who: str, *words: str) -> None:
        self.clock += 60
        identity = ("-c", "user.name=x", "-c", "user.email=x@example.com")
        variables = {**os.environ, "GIT_COMMITTER_DATE": f"{self.clock} +0000"}
        subprocess.run(
            ["git", *identity, *words], cwd=self.folder / who, env=variables, check=True, capture_output=True
        )

    def clone(self, who: str, *options: str) -> None:
        self.git("", "clone", *options, f"file://{self.folder}/ada", who)

    def spec(self, who: str) -> Path:
        return self.folder / who / "colonnade.toml"

    def write(self, who: str, keys: str) -> None:
        self.spec(who).write_text(f"{HEAD}{ALL}{APP}{keys}\n")

    def commit(self, who: str, keys: str, *options: str) -> None:
        self.write(who, keys)
        self.git(who, "add", ".")
        self.git(who, "commit", "-m", keys, *options)

    def apply(self, who: str, environment: str | None = None) -> None:
        history = all_finished(with_this_apply(load(self.spec(who), environment), self.history))
        self.history = newest_history([None, json.loads(json.dumps({"history": [asdict(it) for it in history]}))])

    def undone(self, who: str, environment: str | None = None) -> list[str]:
        return [change.key for change in undone_changes(load(self.spec(who), environment), self.history)]


@pytest.fixture
def team(tmp_path: Path) -> Team:
    return Team(tmp_path)


def test_a_checkout_that_is_behind_is_stopped_until_it_pulls(team: Team) -> None:
    team.commit("ada", 'workers = 4\nenv = { MODE = "open"}')
    team.apply("ada")
    error = str(stale_spec_error(load(team.spec("bob")), team.history))
    assert f"from commit {team.history[-1].commit[:7]}; this spec" in error and f"{WORKERS}: 4 → 2" in error
    assert "env.MODE: (hidden" in error and "open" not in repr(team.history)
    team.git("bob", "pull")
    assert team.undone("bob") == []
    # Now it is a decision.
    team.write("bob", "workers = 2")
    assert team.undone("bob") == []


def test_own_changes_are_not_listed_and_a_conflict_is(team: Team) -> None:
    team.commit("ada", "workers = 4")
    team.apply("ada")
    team.commit("bob", 'workers = 3\nhealth = "/up"')
    assert team.undone("bob") == [WORKERS]


def test_an_uncommitted_change_stops_colleagues_until_they_have_it(team: Team) -> None:
    team.write("ada", "workers = 4")
    team.apply("ada")
    assert "uncommitted" in str(team.history[-1])
    team.write("ada", "workers = 2")
    assert (team.undone("ada"), team.undone("bob")) == ([], [WORKERS])
    team.commit("ada", "workers = 4")
    team.git("bob", "pull")
    team.write("bob", "workers = 2")
    assert team.undone("bob") == []


def test_a_rewritten_commit_counts_by_its_content(team: Team) -> None:
    team.commit("ada", "workers = 4")
    team.apply("ada")
    team.commit("bob", "workers = 4 # squashed")
    team.commit("bob", "workers = 2")
    assert team.undone("bob") == []


def test_a_commit_of_a_spec_in_utf_16_counts_by_its_content(team: Team) -> None:
    team.commit("ada", "workers = 4")
    team.apply("ada")
    team.write("bob", "workers = 4")
    team.spec("bob").write_text(team.spec("bob").read_text(), encoding="utf-16")
    team.git("bob", "commit", "--all", "--message=From PowerShell")
    team.commit("bob", "workers = 2")
    assert team.undone("bob") == []


def test_a_revert_is_a_change_too(team: Team) -> None:
    team.commit("ada", "workers = 4")
    team.apply("ada")
    team.git("bob", "pull")
    team.commit("ada", "workers = 2")
    team.apply("ada")
    assert team.undone("bob") == [WORKERS]


def test_an_old_commit_in_the_same_folder_is_stopped_and_an_amended_one_is_not(team: Team) -> None:
    """As when CI runs an old job again."""
    team.commit("ada", "workers = 4")
    team.apply("ada")
    team.commit("ada", "workers = 5", "--amend")
    assert team.undone("ada") == []
    team.git("ada", "checkout", "HEAD~")
    assert team.undone("ada") == [WORKERS]


@pytest.mark.parametrize("has_git", [True, False])
def test_without_a_history_only_a_step_back_is_stopped(team: Team, has_git: bool) -> None:
    team.commit("ada", "workers = 4")
    team.apply("ada")
    team.commit("ada", "workers = 6")
    team.clone("ci", "--depth=1")
    if not has_git:
        shutil.rmtree(team.folder / "ci/.git")
    assert team.undone("ci") == []
    team.write("ci", "workers = 2")
    assert team.undone("ci") == [WORKERS]


def test_an_overlay_is_part_of_the_spec(team: Team) -> None:
    for who, workers in (("ada", 1), ("bob", 2)):
        team.spec(who).with_suffix(".staging.toml").write_text(f"apps.web.workers = {workers}\n")
        team.commit(who, "workers = 2")
    team.apply("ada", "staging")
    assert team.history[-1].committed
    assert team.undone("bob", "staging") == [WORKERS]


def test_the_history_has_a_limit_and_the_whole_spec(team: Team, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spec_history, "KEPT", 2)
    for keys in ("workers = 3", "workers = 3", "", 'health = "/up"'):
        team.write("ada", keys)
        team.apply("ada")
    assert [applied.number for applied in team.history] == [3, 4]
    assert applied_values(team.history) == load(team.spec("ada")).values


def test_a_server_that_missed_an_apply_does_not_count(team: Team) -> None:
    older = {"history": [asdict(applied) for applied in team.history]}
    team.write("ada", "workers = 3")
    team.apply("ada")
    newer = {"history": [asdict(applied) for applied in team.history]}
    assert newest_history([older, newer, {"spec": "of a release"}]) == team.history
