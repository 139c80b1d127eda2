"""Random drills: each number is one way to lose a primary, the same one every time."""

from __future__ import annotations

from math import exp, log
from random import Random

from colonnade.drill.definition import Drill, FaultStep, TargetRule

# The server crashes, is paused, or is partitioned from some or all of the others.
LOSSES = (
    ("server", "lose"),
    ("server", "pause"),
    ("base", "cut"),
    ("base", "cut-peers"),
    ("base", "cut-databases"),
    ("base", "cut-in"),
    ("base", "cut-out"),
)
# The server works badly, or one of its daemons fails.
PARTIAL = (
    ("base", "lose-packets"),
    ("patroni", "kill-all"),
    ("patroni", "kill-patroni"),
    ("patroni", "freeze-patroni"),
    ("patroni", "freeze"),
    ("patroni", "slow"),
    ("patroni", "stall-disk"),
    ("etcd", "kill"),
    ("etcd", "freeze"),
)
# Seconds, on a logarithmic scale. Two of five faults end within 6 s, during the vote or the promotion, where the order
# of events matters most. One of seven outlasts Patroni's lease of 20 s.
SHORTEST, LONGEST = 2.0, 30.0
# In a third of the runs another database server fails as well, within ten seconds.
SECOND, WITHIN = 1 / 3, 10.0
# Seconds of load before the fault. The series judges no response times, which would need more.
BEFORE = 2.0


def random_failure(number: int) -> Drill:
    """In half of them the primary's server is lost. A second server fails only in part."""
    random = Random(f"failover/{number}")
    steps = [_step(random, random.choice((LOSSES, PARTIAL)), TargetRule.PRIMARY)]
    if random.random() < SECOND:
        steps.append(_step(random, PARTIAL[1:], TargetRule.STANDBY, random.uniform(0, WITHIN)))
    title = ", then ".join(f"{step.component} {step.fault} of the {step.where}" for step in steps)
    return Drill(f"failover-{number}", title, tuple(steps), "primary-lost", before=BEFORE, after=0)


def _step(random: Random, faults: tuple[tuple[str, str], ...], where: TargetRule, after: float = 0.0) -> FaultStep:
    component, fault = random.choice(faults)
    duration = round(exp(random.uniform(log(SHORTEST), log(LONGEST))), 1)
    return FaultStep(component, fault, where, duration, of="patroni", after=round(after, 1))
