"""`db export --table` takes a name, and never a pattern."""

import pytest

from colonnade.errors import UserError
from colonnade.operations.dumps.table_names import TableName, find_table

NAMES = 'public/Order public/order public/User public/a.b* shop/order shop/items old/items shop/say"hi'
TABLES = [TableName(*name.split("/")) for name in NAMES.split()]


@pytest.mark.parametrize(
    ("typed", "pattern"),
    [
        ("Order", '"public"."Order"'),
        ("order", '"public"."order"'),
        ("ORDER", '"public"."order"'),
        ('"User"', '"public"."User"'),
        ('public."User"', '"public"."User"'),
        ("shop.order", '"shop"."order"'),
        ("a.b*", '"public"."a.b*"'),
        ('say"hi', '"shop"."say""hi"'),
    ],
)
def test_a_name_means_one_table(typed: str, pattern: str) -> None:
    assert find_table(typed, TABLES).quoted == pattern


@pytest.mark.parametrize(
    ("typed", "error"),
    [("user", "did you mean public.User"), ("ord*", "no table ord"), ("items", '"shop"."items" or "old"."items"')],
)
def test_any_other_name_is_refused(typed: str, error: str) -> None:
    with pytest.raises(UserError, match=error):
        find_table(typed, TABLES)
