"""Saves the servers of a test at one moment, and puts them back."""

# pathlib would take most of the time of the tests that use this.
# ruff: noqa: PTH102, PTH115, PTH123, PTH211

from __future__ import annotations

import os
import pickle
import re
import shutil
from dataclasses import dataclass, field

from tests.operations.deploy.fleet import World

OF_MACHINE = ("units", "queued", "timers", "checked", "now")
FOLDER = None


@dataclass(frozen=True)
class Snapshot:
    files: dict[str, bytes | str | None]
    """By path: a file's content, a link's target, or FOLDER."""
    memory: bytes
    app: object
    step: str = field(compare=False)

    @property
    def key(self):
        """Equal for two moments from which the same follows."""
        # Sending a release changes nothing that runs.
        kept = {path: own for path, own in self.files.items() if not re.search("/(layers|releases|metrics)/", path)}
        return repr((sorted(kept.items()), pickle.loads(self.memory)))  # noqa: S301


def read_files(folder: str) -> dict[str, bytes | str | None]:
    files = {}
    for entry in os.scandir(folder):
        if entry.is_symlink():
            files[entry.path] = os.readlink(entry)
        elif entry.is_dir():
            files |= {entry.path: FOLDER} | read_files(entry.path)
        elif not entry.name.startswith("lock"):
            with open(entry, "rb") as file:
                files[entry.path] = file.read()
    return files


def _files_of(world: World):
    return read_files(str(next(iter(world.machines.values())).folder.parent))


def save(bench) -> Snapshot:
    world = bench.world
    machines = {name: [_ordered(getattr(own, part)) for part in OF_MACHINE] for name, own in world.machines.items()}
    memory = pickle.dumps((machines, _ordered(world.drained)))
    return Snapshot(_files_of(world), memory, bench.app, f"step {len(world.log)}, after {world.log[-3:]}")


def _ordered(value):
    if isinstance(value, dict):
        return dict(sorted(value.items()))
    return sorted(value) if isinstance(value, set) else value


def restore(bench, snapshot: Snapshot) -> None:
    world, present = bench.world, _files_of(bench.world)
    world.disconnect()
    for path, own in sorted(present.items(), reverse=True):
        if snapshot.files.get(path, ...) != own:
            (shutil.rmtree if own is FOLDER else os.unlink)(path)
    for path, own in sorted(snapshot.files.items()):
        if present.get(path, ...) == own:
            continue
        if own is FOLDER:
            os.mkdir(path)
        elif isinstance(own, str):
            os.symlink(own, path)
        else:
            with open(path, "wb") as file:
                file.write(own)
    machines, world.drained = pickle.loads(snapshot.memory)  # noqa: S301
    for name, values in machines.items():
        for part, value in zip(OF_MACHINE, values, strict=True):
            setattr(world.machines[name], part, set(value) if isinstance(value, list) else value)
    bench.app = snapshot.app
    world.log.clear()
