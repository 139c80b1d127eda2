"""Chooses the steps of a life from a seed, and shortens a list of steps that fails."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from random import Random

from tests.lab.life.model import Site
from tests.lab.life.step import Step
from tests.lab.life.steps import STEPS
from tests.lab.life.steps.old_copies import KillOld
from tests.lab.life.steps.releases import BESIDE_DETACHED
from tests.lab.life.steps.spec import Create
from tests.lab.life.steps.team import SHARED

INTERRUPTED_SHARE = 0.25
# Each seed prefers other steps, so that some lives repeat what is rare in most.
PREFERENCES = (0.4, 1, 2.5)


def choices(entry: type[Step], site: Site, number: int) -> list[dict]:
    """Return the arguments with which this kind of step can be the next step."""
    if (site.down and not entry.while_down) or not (site.apps or entry is Create):
        return []
    if site.detached and entry.name not in BESIDE_DETACHED:
        return []
    if bool(site.old_copies) != (entry is KillOld):
        return []
    return [] if site.is_single and entry.needs_three else list(entry.choices(site, number))


def colleague_can_take(entry: type[Step], site: Site) -> bool:
    return site.has_colleague and entry.name in SHARED


def generate(seed: int, site: Site, number: int = 0) -> Iterator[Step]:
    """Yield steps without end, from this state of the site on. The same seed gives the same steps."""
    random, step = Random(seed), None
    weights = {entry: entry.weight * random.choice(PREFERENCES) for entry in STEPS.values()}
    while True:
        step = step or _choose(random, weights, site, number)
        yield step
        site, number, step = step.result(site), number + 1, step.undoing(site)


def _choose(random: Random, weights: dict[type[Step], float], site: Site, number: int) -> Step:
    entries = [entry for entry in weights if entry.name not in site.without and choices(entry, site, number)]
    (entry,) = random.choices(entries, [weights[entry] for entry in entries])
    arguments = random.choice(choices(entry, site, number))
    is_interrupted = random.random() < INTERRUPTED_SHARE and "interrupt" not in site.without
    seconds = round(random.uniform(0.1, 1) * entry.seconds, 1)
    by_colleague = colleague_can_take(entry, site) and random.random() < 0.5
    return entry(number, **arguments, interrupt=seconds if is_interrupted else 0.0, by_colleague=by_colleague)


def closing_steps(site: Site, number: int) -> Iterator[Step]:
    """Yield the steps that make the site whole, and then restore its newest backup to the end of the last step."""
    for entry in (STEPS[name] for name in ("kill-old", "stop-detached", "start", "undrain")):
        for arguments in choices(entry, site, number)[:1]:
            step = entry(number, **arguments)
            yield step
            site, number = step.result(site), number + 1
    if site.moments and "restore" not in site.without:
        yield STEPS["restore"](number, to=max(site.moments))


def possible(steps: Iterable[Step], site: Site) -> list[Step]:
    """Return the steps without those that cannot happen, such as a rollback to a version that was never deployed."""
    kept = []
    for step in steps:
        has_operator = not step.by_colleague or colleague_can_take(type(step), site)
        if has_operator and step.arguments in choices(type(step), site, step.number):
            kept.append(step)
            site = step.result(site)
    return kept


def shorten(steps: list[Step], site: Site, still_fails: Callable[[list[Step]], bool]) -> list[Step]:
    """Return a list that still fails, and from which no single step can be left out. The last step has failed.

    A try costs minutes. So this first tries to leave out everything between the first and the last step, then
    halves, then quarters, and so on.
    """
    size, tried = len(steps) - 2, []
    while size >= 1:
        for start in range(1, len(steps) - 1, size):
            shorter = possible(steps[:start] + steps[min(start + size, len(steps) - 1) :], site)
            if shorter[-1] == steps[-1] and shorter not in tried:
                tried.append(shorter)
                if still_fails(shorter):
                    steps, size = shorter, min(size, len(shorter) - 2)
                    break
        else:
            size //= 2
    return steps
