"""The idle threads of two generations of Django workers leave connections for the requests in flight."""

from __future__ import annotations

from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from colonnade.components.shared.concurrency import kept_connections
from colonnade.components.shared.postgres.connections import budgets
from colonnade.onhost.programs.app.colonnade_connections import LAST_HOST, IdleConnections
from tests.sites import design_of, example


class Connections(dict):
    """django.db.connections of one thread, which makes a wrapper when it is first asked for one."""

    def __iter__(self):
        return iter(["default"])

    def __missing__(self, alias):
        return self.setdefault(alias, MagicMock(connection=None))


def wrapper(**changes):
    usual = {"connection": "open", "vendor": "postgresql", "in_atomic_block": False, "allow_thread_sharing": False}
    return MagicMock(**usual | {"settings_dict": {"HOST": LAST_HOST}} | changes)


def test_the_next_request_gets_the_kept_connection_and_a_further_connection_is_closed():
    connections, kept, surplus = Connections(), wrapper(), wrapper()
    idle = IdleConnections(connections, 1)
    for connections["default"] in (kept, surplus):
        idle.take_back()
        assert connections["default"].connection is None
    assert (kept.close.called, surplus.close.called) == (False, True)
    idle.lend()
    assert connections["default"] is kept
    assert kept.inc_thread_sharing.called and kept.close_if_unusable_or_obsolete.called


@pytest.mark.parametrize("changes", [{"connection": None}, {"vendor": "sqlite"}, {"in_atomic_block": True}])
def test_only_an_open_connection_to_postgresql_without_a_transaction_leaves_its_thread(changes):
    connections = Connections(default=wrapper(**changes))
    before = connections["default"]
    IdleConnections(connections, 1).take_back()
    assert connections["default"] is before


@pytest.mark.parametrize(("host", "is_closed"), [("direct.db.trio.internal", False), (LAST_HOST, True)])
def test_a_connection_that_the_proxy_has_held_returns_to_the_direct_path(host, is_closed):
    hosts = {"HOST": f"direct.db.trio.internal,{LAST_HOST}"}
    used = wrapper(settings_dict=hosts, connection=MagicMock(closed=False, info=MagicMock(host=host)))
    IdleConnections(Connections(default=used), 1).take_back()
    assert used.close.called == is_closed


def with_app(**keys):
    site = example("trio")
    app = replace(site.apps[0], asgi=None, wsgi="shop:app")
    return design_of(replace(site, apps=(replace(app, **keys),)))


def test_two_generations_keep_at_most_two_thirds_of_the_connections():
    design = with_app()
    app = design.layout.site.apps[0]
    kept = kept_connections(design.layout, app)
    assert 1 < kept <= budgets(design.layout)[app.name].limit / 3 / (3 * app.workers)


@pytest.mark.parametrize("keys", [{"limit_requests": False}, {"concurrency": 8}])
def test_an_app_whose_threads_colonnade_has_not_chosen_keeps_all_connections(keys):
    layout = with_app(**keys).layout
    assert kept_connections(layout, layout.site.apps[0]) is None
