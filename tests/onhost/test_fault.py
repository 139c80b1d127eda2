"""A fault is made only with its undoing armed, and undone once, by whichever comes first."""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from colonnade.onhost.lib import transient_units
from colonnade.onhost.steps import fault
from colonnade.onhost.steps import fault_undo as undoing
from tests.onhost.systemd import Systemd

SERVICE = "colonnade-undo-one.service"


@dataclass(frozen=True)
class Host:
    """The agent in this process; `broken` is there while the fault is in force."""

    folder: Path
    systemd: Systemd

    @property
    def broken(self) -> Path:
        return self.folder / "broken"

    @property
    def reverted(self) -> int:
        """How often the undoing has run."""
        log = self.folder / "reverted"
        return len(log.read_text()) if log.exists() else 0

    def inject(self, **changes: Any) -> dict[str, Any]:
        request = {"needs": "true", "inject": f"touch {self.broken}", "undo": self.undoing, "within": 9.5, "delay": 0}
        return last(fault.inject_fault("one", **request | changes))

    @property
    def undoing(self) -> str:
        return f"rm -f {self.broken}; printf x >>{self.folder}/reverted"

    def undo(self) -> dict[str, Any]:
        return last(fault.undo_fault("one", self.undoing))


def last(answers: Iterator[Any]) -> dict[str, Any]:
    (_, nothing), (now, result) = answers
    assert nothing is None
    return {"now": now, **result}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    host = Host(tmp_path, Systemd())
    for module in (fault, undoing):
        monkeypatch.setattr(module, "FOLDER", str(tmp_path / "faults"))
    monkeypatch.setattr(undoing, "run", host.systemd.run)
    monkeypatch.setattr(transient_units, "run", host.systemd.run)
    return host


def left(host: Host) -> list[str]:
    return sorted(path.name for path in (host.folder / "faults").iterdir() if path.suffix != ".lock")


def test_the_undoing_is_armed_when_the_fault_is_made(host: Host) -> None:
    before = time.monotonic()
    answer = host.inject(inject=f"[ -s {host.folder}/faults/one.undo ] && touch {host.broken}")
    assert answer["made"]
    assert before < answer["at"] < answer["now"]
    assert host.broken.exists()
    assert host.systemd.timers == {SERVICE: "9.5s"}


def test_what_cannot_be_made_here_is_not_and_says_why(host: Host) -> None:
    answer = host.inject(needs="echo no memory controller; false")
    assert (answer["made"], answer["reason"]) == (False, "no memory controller")
    assert not host.broken.exists()
    assert not host.systemd.timers


def test_without_its_undoing_nothing_is_broken(host: Host) -> None:
    host.systemd.refuses = True
    answer = host.inject()
    assert (answer["made"], "revert timer" in answer["reason"]) == (False, True)
    assert not host.broken.exists()
    assert left(host) == []


def test_a_fault_that_fails_halfway_is_undone_at_once(host: Host) -> None:
    answer = host.inject(inject=f"touch {host.broken}; echo half; exit 3")
    assert (answer["made"], answer["reason"]) == (False, "half")
    assert not host.broken.exists()
    assert not host.systemd.timers


def test_what_fails_and_cannot_be_undone_stays_armed(host: Host) -> None:
    host.inject(undo="false", inject="false")
    assert host.systemd.timers


def test_a_fault_in_force_is_not_made_again(host: Host) -> None:
    host.inject()
    answer = host.inject(inject=f"touch {host.folder}/again")
    assert answer["reason"] == "it is already injected and not yet reverted"
    assert not (host.folder / "again").exists()
    assert host.systemd.timers


def test_undoing_disarms_and_says_when(host: Host) -> None:
    made = host.inject()
    answer = host.undo()
    assert answer["undone"]
    assert not answer["itself"]
    assert answer["injected"]["at"] == made["at"]
    assert made["at"] < answer["at"] < answer["now"]
    assert (host.broken.exists(), host.reverted, host.systemd.timers, left(host)) == (False, 1, {}, [])


def test_after_its_time_it_has_undone_itself(host: Host) -> None:
    host.inject()
    host.systemd.elapse(SERVICE)
    elapsed = time.monotonic()
    answer = host.undo()
    assert (answer["undone"], answer["itself"], host.reverted) == (True, True, 1)
    assert answer["at"] < elapsed
    assert host.inject()["made"]


def test_undoing_twice_or_what_nobody_knows_of_is_fine(host: Host) -> None:
    host.inject()
    host.undo()
    assert host.undo()["undone"]
    assert not host.broken.exists()


def test_an_undoing_that_fails_is_said_and_stays_armed(host: Host) -> None:
    host.inject(undo="false", inject="true")
    answer = host.undo()
    assert (answer["undone"], answer["reason"]) == (False, f"Job for {SERVICE} failed")
    assert host.systemd.timers


def test_what_a_killed_drill_left_is_found_and_undone(host: Host) -> None:
    host.inject()
    assert fault.undo_all_faults()["one"]["undone"]
    assert (host.broken.exists(), left(host)) == (False, [])
    assert fault.undo_all_faults() == {}
