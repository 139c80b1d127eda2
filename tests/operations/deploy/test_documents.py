"""What an older and a newer colonnade have left of their deploys."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from colonnade.errors import UserError
from tests.operations.deploy.bench import Bench

pytestmark = pytest.mark.slow

NEWER = {"version": 9, "written_by": "1.4"}


def change_documents(bench: Bench, pattern: str, change: Callable[[dict[str, Any]], dict[str, Any]]) -> int:
    """How many files were changed."""
    files: list[Path] = [file for machine in bench.world.machines.values() for file in machine.root.glob(pattern)]
    for file in files:
        lines = [json.dumps(change(json.loads(line))) for line in file.read_text().splitlines()]
        file.write_text("".join(f"{line}\n" for line in lines))
    return len(files)


def without_stamp(document: dict[str, Any]) -> dict[str, Any]:
    assert document.pop("version") and document.pop("written_by")
    return document


def leave_unfinished(bench: Bench) -> None:
    bench.deploy()
    bench.write(main="2")
    steps = 1
    while bench.killed_after(steps, bench.deploy) and not all(
        (machine.root / "deploy.json").exists() for machine in bench.world.machines.values()
    ):
        steps += 1


DOCUMENTS = ("deploy.json", "releases/*/release.json", "history.jsonl")


def test_an_older_colonnades_deploy_is_finished(bench: Bench) -> None:
    leave_unfinished(bench)
    assert all(change_documents(bench, pattern, without_stamp) for pattern in DOCUMENTS)
    assert bench.world.serving(bench.deploy())


def test_new_fields_are_ignored(bench: Bench) -> None:
    leave_unfinished(bench)
    for pattern in DOCUMENTS:
        change_documents(bench, pattern, lambda document: {**document, "region": "north"})
    assert bench.world.serving(bench.deploy())


@pytest.mark.parametrize("pattern", DOCUMENTS)
def test_a_newer_colonnades_deploy_is_left_alone(bench: Bench, pattern: str) -> None:
    leave_unfinished(bench)
    change_documents(bench, pattern, lambda document: {**document, **NEWER})
    bench.world.log.clear()
    for work in (bench.deploy, bench.rollback):
        with pytest.raises(UserError, match=r"was written by colonnade 1\.4: upgrade"):
            work()
    assert {step.partition(": ")[2] for step in bench.world.log} == {"survey"}
