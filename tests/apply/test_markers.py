"""Blank servers learn that the site has had a database, and a full apply ends a recovery."""

from __future__ import annotations

import pytest

from colonnade.apply.plan import make_plan
from colonnade.apply.preconditions import require_database_known
from colonnade.errors import UserError
from colonnade.model.recovery import HAS_DATABASE, LOST
from tests.apply.machine import Machine
from tests.apply.world import applied, in_order, machines, read
from tests.sites import designed


def comes_before_etcd(design, world, server):
    targets = [change.target for change in in_order(make_plan(design, read(world))) if change.server == server]
    return targets.index(HAS_DATABASE) < targets.index("etcd.service")


def test_only_a_new_site_may_start_a_new_etcd():
    world, design = applied("trio")
    assert not comes_before_etcd(design, machines(design), "b")
    assert comes_before_etcd(design, {**world, "b": Machine(design.servers["b"])}, "b")


def test_blank_servers_wait_for_the_one_that_may_have_the_database():
    design = designed("trio")
    blank = machines(design)
    require_database_known(design, read(blank))
    del blank["a"]
    with pytest.raises(UserError, match="a: cannot be reached and may have the site's database"):
        require_database_known(design, read(blank))
    require_database_known(design, read({**blank, "b": applied("trio")[0]["b"]}))


def test_a_recovery_ends_only_with_all_servers():
    world, design = applied("trio")
    world["a"].markers |= {LOST}
    assert [(change.action, change.target) for change in make_plan(design, read(world)).changes] == [("remove", LOST)]
    del world["c"]
    assert not make_plan(design, read(world)).changes
