from __future__ import annotations

import pytest

from tests.golden.test_accepted import root  # noqa: F401 - a fixture
from tests.operations.recover.container import container


@pytest.fixture
def server(root):  # noqa: F811
    with container(root) as running:
        yield running
