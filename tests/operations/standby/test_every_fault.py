"""Each kind of takeover with each fault at each of its requests: some thousand takeovers without machines."""

import pytest

from tests.operations.standby.faults import FAILURES, KINDS, LOSSES, moments, run_with

pytestmark = pytest.mark.long


@pytest.mark.parametrize("fault", [*FAILURES, *LOSSES])
@pytest.mark.parametrize("kind", KINDS)
def test_one_site_serves_in_the_end(new_world, kind, fault):
    for moment in moments(new_world, kind):
        run_with(new_world, kind, fault, moment)
