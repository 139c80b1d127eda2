"""Replays the lists of steps with which lives have found faults."""

import pytest

from tests.lab.life.lives import life_in, live
from tests.lab.life.shell import LIFE
from tests.lab.life.steps import parse_steps

pytestmark = [pytest.mark.lab, pytest.mark.timeout(3000)]


@pytest.mark.parametrize("file", sorted((LIFE / "histories").glob("*.steps")), ids=lambda file: file.stem)
def test_a_history_keeps_all_invariants(file, tmp_path):
    steps = parse_steps(file.read_text())
    with life_in(tmp_path) as life:
        live(life, steps, file.name)
    assert life.steps == steps
