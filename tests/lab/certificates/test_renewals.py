"""Certificates are renewed under load."""

from __future__ import annotations

import pytest

from tests.lab.certificates.visits import (
    LIFETIME,
    NAMES,
    TENANT,
    await_true,
    visitors,
)
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]
# Two years of certificates that are valid for 90 days, and renewed after 60.
RENEWALS = 12


def test_the_renewals_of_two_years_fail_no_connection(fast: LabSite) -> None:
    with visitors(fast, *NAMES, TENANT) as visits:
        await_true(lambda: all(len(seen.serials) > RENEWALS for seen in visits.values()), RENEWALS * LIFETIME)
    assert [seen.failures for seen in visits.values()] == [[], [], []]
