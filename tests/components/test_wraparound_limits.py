"""WraparoundNear stays quiet until autovacuum should have frozen the rows."""

from dataclasses import replace

import pytest

from colonnade.components.databases.alerts import LAST_ID, wraparound_limits
from colonnade.components.shared.postgres.options import PatroniOptions
from tests.sites import designed, example, with_options


@pytest.mark.parametrize("age", [600_000_000, "2000000000"])
def test_the_limits_lie_between_a_raised_freeze_age_and_the_last_id(age):
    site = with_options(example("trio"), PatroniOptions(settings={"autovacuum_freeze_max_age": age}))
    warning, critical = wraparound_limits(replace(designed("trio").layout, site=site))
    assert int(age) < warning < critical < LAST_ID
