from dataclasses import replace
from datetime import date

import pytest

from colonnade.design import design
from colonnade.operations.old_systems import find_old_systems
from tests.sites import FACTS, VAULT, example

NEXT = replace(FACTS, debian="14", postgres_version="19")


@pytest.mark.parametrize(
    ("facts", "today", "expected"),
    [
        (FACTS, date(2027, 8, 9), []),
        (FACTS, date(2027, 8, 10), ["Debian 13 ends in 2028-08"]),
        (FACTS, date(2028, 11, 8), ["PostgreSQL 17 ends in 2029-11", "Debian 13 has ended in 2028-08"]),
        (NEXT, date(2030, 11, 7), []),
        (NEXT, date(2030, 11, 8), ["PostgreSQL 19 ends in 2031-11"]),
    ],
)
def test_doctor_warns_a_year_before_the_support_ends(facts, today, expected):
    site = example("trio")
    findings = find_old_systems(design(site, VAULT, dict.fromkeys(site.by_name, facts)).layout, today)
    assert [finding.problem.removeprefix("the regular support of ") for finding in findings] == expected
