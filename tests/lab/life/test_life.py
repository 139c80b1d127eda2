"""A short life with a fixed seed. docs/contributing/life.md says how to run long lives."""

from itertools import islice

import pytest

from tests.lab.life.generator import generate
from tests.lab.life.lives import life_in, live

pytestmark = [pytest.mark.lab, pytest.mark.timeout(3000)]
SEED, STEPS = 5355, 7


def test_a_short_life_keeps_all_invariants(tmp_path):
    with life_in(tmp_path) as life:
        live(life, islice(generate(SEED, life.site), STEPS), f"Seed {SEED}")
    assert len(life.steps) == STEPS
