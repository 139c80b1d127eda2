from __future__ import annotations

import pytest

from tests.lab.connections import complete
from tests.lab.standby.pair import with_bucket


@pytest.fixture(scope="module")
def pair(tmp_path_factory, request):
    """Production serves, and knows of no standby yet. A module's `prepare` may change the site's files first."""
    with with_bucket(tmp_path_factory.mktemp("standby") / "site") as pair:
        getattr(request.module, "prepare", lambda spec: None)(pair.lab.spec)
        try:
            pair.lab.lab("up")
            yield pair
        finally:
            complete(pair.lab.connections.close())
            pair.lab.lab("down")
