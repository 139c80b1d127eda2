"""Plays steps on the model alone."""

from tests.lab.life.generator import possible
from tests.lab.life.model import Site
from tests.lab.life.steps import parse_steps


def model_after(*lines):
    """Return the model of a new site after these steps, which must all be possible."""
    site, steps = Site(), parse_steps("\n".join(["0 create", *lines]))
    assert possible(steps, site) == steps
    for step in steps:
        site = step.result(site)
    return site
