"""The rule by which `status` must agree with outside visitors."""

import pytest

from tests.lab.visitor_ledger import Visit, disagreements


@pytest.mark.parametrize(
    ("statuses", "verdict", "is_wrong"),
    [
        ([500] * 30, "serving", True),
        ([0, 0, 200] * 9 + [0] * 3, "serving", True),
        ([500] * 30, "down", False),
        ([200] * 30, "down", True),
        ([200] * 30, "serving", False),
        ([200] * 28 + [500] * 2, "serving", False),
        ([500] * 27 + [200] * 3, "serving", False),
        ([500] * 27 + [200] * 3, "down", False),
    ],
)
def test_status_is_wrong_only_against_a_clear_ledger(statuses, verdict, is_wrong):
    visits = [Visit("web", "/", status, second) for second, status in enumerate(statuses)]
    document = {"verdict": verdict, "reasons": [], "visitors": {"web": {"failing": verdict == "down"}}}
    assert bool(list(disagreements(visits, document, 30, 31))) == is_wrong
