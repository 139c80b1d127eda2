"""A life in which one of three servers is reset to an earlier disk."""

import pytest

from tests.lab.life.lives import take_tour
from tests.lab.life.shell import LIFE

pytestmark = [pytest.mark.lab, pytest.mark.timeout(3000)]
TOUR = LIFE / "resets_of_three.steps"


def test_each_step_keeps_all_invariants(tmp_path):
    take_tour(TOUR, tmp_path)
