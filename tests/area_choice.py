"""Chooses the areas that a change calls for."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from functools import cache

import grimp

from tests.areas import ALWAYS, AREAS

BUDGET = 10
"""Minutes that .ci/run spends on touched areas, on two cores. The gate and the areas that always run take about 40."""
BUSY, SHARED = 1.5, 4
"""Load for each core: from which on an area needs the processors, and up to which areas run side by side."""
LANES = 3
LIBRARIES = ("colonnade.onhost.lib.", "colonnade.components.shared.")
"""A fault in these modules shows in the areas of the modules that import them."""


@cache
def _import_graph() -> grimp.ImportGraph:
    return grimp.build_graph("colonnade", cache_dir=None)


def with_importers(paths: Iterable[str]) -> set[str]:
    """Returns the paths, and the files that import a library among them, also through other libraries."""
    affected = set(paths)
    unvisited = list(affected)
    while unvisited:
        importers = _importers_of_library(unvisited.pop())
        unvisited += importers - affected
        affected |= importers
    return affected


def _importers_of_library(path: str) -> set[str]:
    module = path.removeprefix("src/").removesuffix(".py").replace("/", ".")
    if not module.startswith(LIBRARIES) or module not in _import_graph().modules:
        return set()
    return {_path_of(importer) for importer in _import_graph().find_modules_that_directly_import(module)}


def _path_of(module: str) -> str:
    stem = "src/" + module.replace(".", "/")
    return f"{stem}/__init__.py" if _import_graph().find_children(module) else f"{stem}.py"


def touched(paths: Iterable[str]) -> list[str]:
    """Returns every area that a change of these paths calls for."""
    affected = with_importers(paths)
    return [name for name, area in AREAS.items() if any(map(area.covers, affected))]


def longest_first(names: Iterable[str]) -> list[str]:
    """Sorts areas so that a limited number of runners ends soonest."""
    return sorted(names, key=lambda name: -AREAS[name].cost.minutes)


def expected_minutes(name: str) -> int:
    """An area that takes longer than the budget counts as the whole budget: CI can still choose it, alone."""
    return min(AREAS[name].cost.minutes, BUDGET)


def can_share(names: Collection[str], cores: int) -> bool:
    """Returns whether these areas may run side by side, by the load that each has alone."""
    if len(names) > LANES or any(AREAS[name].alone for name in names):
        return False
    loads = [AREAS[name].cost.load / cores for name in names]
    return sum(loads) <= SHARED and sum(load >= BUSY for load in loads) <= 1


def next_area(waiting: Iterable[str], running: Collection[str], cores: int) -> str | None:
    """Returns the first waiting area that may start beside the running areas."""
    return next((name for name in waiting if not running or can_share([*running, name], cores)), None)


def choose(commits: Sequence[Collection[str]], turn: int) -> list[str]:
    """Returns the most touched areas that fit into the budget together. Each commit is the paths that it changed.

    If no commit touches any area, the areas take turns. The areas that always run are not among them.
    """
    affected = [with_importers(paths) for paths in commits]
    candidates = [name for name in AREAS if name not in ALWAYS]
    touches = {name: [sum(map(AREAS[name].covers, paths)) for paths in affected] for name in candidates}

    def rank(name: str) -> tuple[int, int, float]:
        """Commits count before files, or one move of many files would decide. Of equal areas the shorter is first."""
        return -sum(map(bool, touches[name])), -sum(touches[name]), expected_minutes(name)

    chosen, left = list[str](), float(BUDGET)
    for name in sorted((name for name in candidates if any(touches[name])), key=rank):
        if expected_minutes(name) <= left:
            chosen.append(name)
            left -= expected_minutes(name)
    return chosen or [candidates[turn % len(candidates)]]
