"""A rotation begins only on a site that has no other change pending."""

import asyncio
from dataclasses import replace

import pytest

from colonnade.design import design
from colonnade.errors import UserError
from colonnade.operations.rotate import rotate
from colonnade.operations.session import load_session
from colonnade.operations.site_state import SiteState
from tests.apply.fleet import fleet_of
from tests.apply.world import applied, read


def test_the_revision_of_an_unshare_is_no_pending_change(steps):
    (machines, before), session = applied("pair"), load_session(steps.spec, None)
    layout = before.layout

    def begin(**changes):
        after = design(layout.site, replace(layout.vault, **changes), layout.facts)
        state = SiteState(fleet_of(after), after, read(machines), {}, after, (), "")
        assert state.plan().changes
        steps.around(rotate, "read_site_state", state)
        asyncio.run(rotate._require_nothing_pending(session))

    begin(revision=7)
    with pytest.raises(UserError, match="other changes are pending"):
        begin(revision=7, site_key=b"x" * 32)
