"""When a flood passes."""

import pytest

from colonnade.drill.capacity.ramp import Step
from colonnade.drill.checker.overload import check
from colonnade.drill.judgement.verdict import Verdict


@pytest.mark.parametrize(
    ("answered", "broken", "generator", "verdict"),
    [
        (90, "errors", "", Verdict.PASS),
        (10, "latency", "", Verdict.FAIL),
        (300, "", "", Verdict.UNKNOWN),
        (90, "latency", "the load generator was late", Verdict.UNKNOWN),
    ],
)
def test_an_overloaded_site_must_go_on_answering(answered, broken, generator, verdict):
    assert check(100, Step(300, answered, 1, 2, broken, generator=generator)).verdict is verdict
