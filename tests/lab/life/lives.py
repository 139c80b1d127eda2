"""Begins and ends a life, and says how to repeat a life that has failed."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.life.model import Site
from tests.lab.life.observer import Violation
from tests.lab.life.runner import SAVED, Life
from tests.lab.life.shell import LIFE, Shell
from tests.lab.life.step import Step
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


def live(life: Life, steps: Iterable[Step], origin: str) -> None:
    """Take the steps. A Violation gets a note with their origin, such as the seed, and their shell commands."""
    try:
        for step in steps:
            life.take(step)
    except Violation as violation:
        folder, without = life.shell.folder, ",".join(sorted(life.site.without))
        violation.add_note(f"\nThe commands of this life, with LIFE={LIFE}:\n{(folder / 'life.sh').read_text()}")
        violation.add_note(f"{origin} failed at step {life.steps[-1]}. Their output is in {folder}/life.log.")
        options = f" --without {without}" if without else ""
        violation.add_note(f"To repeat it: python -m tests.lab.life replay {folder}/life.steps{options}")
        raise
