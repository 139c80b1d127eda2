"""Begins and ends a life, and says how to repeat a life that has failed."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.life.generator import closing_steps
from tests.lab.life.model import Site
from tests.lab.life.observer import Violation
from tests.lab.life.runner import SAVED, Life
from tests.lab.life.shell import Shell
from tests.lab.life.step import Step
from tests.lab.life.steps import parse_steps
from tests.lab.podman import INSTALL, build_base, podman
from tests.lab.sites import COMMAND

BASE_IMAGE = "localhost/colonnade-test-life"


@contextmanager
def life_in(folder: Path, without: Iterable[str] = (), colonnade: str = COMMAND, keep: bool = False) -> Iterator[Life]:
    """Yield a new life, or the life that was kept in this folder. Afterwards its lab is deleted, unless it is kept."""
    life = Life.resume(folder) if (folder / SAVED).exists() else Life(Shell(folder), Site(frozenset(without)))
    life.shell.install(colonnade)
    (folder / "empty").mkdir(exist_ok=True)
    with podman(folder):
        build_base(BASE_IMAGE, folder / "empty", f"{INSTALL} python3 python3-psycopg2")
    try:
        with podman(folder, mounted=()):
            yield life
    finally:
        if not keep:
            life.shell.run("colonnade lab down", is_step=False)
            (folder / SAVED).unlink(missing_ok=True)


def live(life: Life, steps: Iterable[Step], origin: str, *, go_on: bool = False) -> None:
    """Take the steps, and raise a Violation that says how to repeat them. With `go_on`, it names each failed step."""
    failed = dict[str, list[str]]()
    for step in steps:
        try:
            life.take(step)
        except Violation as violation:
            failed[str(step)] = [f"\n{violation}"]
            if not (go_on and life.shell.addresses):
                break
    if failed:
        folder, without = life.shell.folder, ",".join(sorted(life.site.without))
        options = f" --without {without}" if without else ""
        failure = Violation(failed)
        failure.add_note(f"\n{origin} has failed. {folder} has its commands in life.sh, and their output in life.log.")
        failure.add_note(f"To repeat it: python -m tests.lab.life replay {folder}/life.steps{options}")
        raise failure


def with_last_restore(life: Life, steps: Iterable[Step]) -> Iterator[Step]:
    """Yield the steps, and then a restore of the newest backup, whose data is compared with the ledger."""
    undoing = None
    for step in steps:
        undoing = step.undoing(life.site)
        yield step
    if life.steps:
        yield from [undoing] if undoing else []
        yield from closing_steps(life.site, life.steps[-1].number + 1)


def take_tour(file: Path, folder: Path) -> None:
    with life_in(folder) as life:
        live(life, with_last_restore(life, parse_steps(file.read_text())), file.name, go_on=True)
