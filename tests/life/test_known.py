"""A known fault lets a life go on, hides no other fault, and must not outlive its repair."""

import pytest

from tests.lab.life.known import KNOWN_FAULTS
from tests.lab.life.observer import Violation
from tests.lab.life.runner import Life
from tests.lab.life.shell import LIFE, Shell
from tests.lab.life.steps import parse_steps
from tests.life.played import model_after

STEPS = parse_steps((LIFE / "histories/known_faults.steps").read_text())


@pytest.mark.parametrize("fault", KNOWN_FAULTS, ids=lambda fault: fault.name)
def test_a_known_fault_is_expected_strictly(fault, tmp_path, monkeypatch):
    (step,) = filter(fault.shows_in, STEPS)
    assert step.undoing(model_after()) in STEPS

    def take(*broken):
        def check(*_):
            if broken:
                raise Violation(dict.fromkeys(broken, ("is broken",)))

        monkeypatch.setattr(Life, "_run_and_check", check)
        life = Life(Shell(tmp_path), model_after())
        life.take(step)
        return life.known_faults

    assert take(fault.invariant) == [fault.name]
    with pytest.raises(Violation, match="data: is broken"):
        take(fault.invariant, "data")
    with pytest.raises(Violation, match="did not show"):
        take()
