"""The size of `drill run --data`."""

from unittest.mock import Mock

import pytest

from colonnade.cli.drill import _data_size
from colonnade.errors import UserError
from tests.sites import example


def test_a_size_is_spelled_as_in_the_spec_or_in_decimal_units():
    target = Mock(site=example("trio"))
    target.layout.size.return_value.database_disk = 10 << 30
    assert [_data_size(text, target) for text in ("2G", "500M", "2GB")] == [2 << 30, 500 << 20, 2 << 30]
    with pytest.raises(UserError, match="the disks have room for 3072M\n"):
        _data_size("4G", target)
