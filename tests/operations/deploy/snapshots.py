"""Saves the servers of a test at one moment, and puts them back."""

# pathlib would take most of the time of the tests that use this.
# ruff: noqa: PTH102, PTH115, PTH123, PTH211

from __future__ import annotations

import os
import pickle
import re
import shutil
from dataclasses import dataclass, field, replace
from functools import cached_property

from tests.operations.deploy.fleet import World

OF_MACHINE = ("units", "queued", "timers", "checked", "now")
FOLDER = None
NOT_RUNNING = re.compile("/(layers|releases|metrics)/")
# Times of day, and the random name of a command that has ended. They differ in each run, and decide nothing.
ONE_RUN_FILES = re.compile(r"/(history.jsonl|deploy.json|schedules/\w+|(candidate|approved)-\d)$")
OF_ONE_RUN = re.compile(rb'"(at|since)": "[^"]*"|"ended": [0-9.]*|SCHEDULED_SINCE=.*|^[0-9a-f]{16} ')


@dataclass(frozen=True)
class Snapshot:
    files: dict[str, bytes | str | None]
    """By path: a file's content, a link's target, or FOLDER."""
    memory: bytes
    drains: tuple[frozenset, ...]
    """The items of each of the world's `all_drains`."""
    app: object
    step: str = field(compare=False)

    @cached_property
    def servers_key(self):
        """Equal for two moments at which a command takes the same steps."""
        # Sending a release changes nothing that runs.
        kept = {path: own for path, own in self.files.items() if not NOT_RUNNING.search(path)}
        files = [(path, OF_ONE_RUN.sub(b"", own) if ONE_RUN_FILES.search(path) else own) for path, own in kept.items()]
        # A stopped unit behaves as a unit that a boot has forgotten.
        memory = [
            ([item for item in units.items() if item[1] != ["inactive", 0]], rest)
            for units, *rest in pickle.loads(self.memory).values()  # noqa: S301
        ]
        return frozenset(files), repr(memory)

    @property
    def key(self):
        """Equal for two moments from which the same follows."""
        return self.servers_key, frozenset(self.drains)


def joined(snapshots: list[Snapshot]) -> list[Snapshot]:
    """Returns one snapshot for all that differ only in their drains. That snapshot has the drains of each."""
    groups = {}
    for snapshot in snapshots:
        first = groups.setdefault(snapshot.servers_key, snapshot)
        groups[snapshot.servers_key] = replace(first, drains=tuple(dict.fromkeys(first.drains + snapshot.drains)))
    return list(groups.values())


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
    drains = tuple(frozenset(drained.items()) for drained in world.all_drains)
    step = f"step {len(world.log)}, after {world.log[-3:]}"
    return Snapshot(_files_of(world), pickle.dumps(machines), drains, bench.app, step)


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
    world.drained, *world.other_drains = map(dict, snapshot.drains)
    for name, values in pickle.loads(snapshot.memory).items():  # noqa: S301
        for part, value in zip(OF_MACHINE, values, strict=True):
            setattr(world.machines[name], part, set(value) if isinstance(value, list) else value)
    bench.app = snapshot.app
    world.log.clear()
