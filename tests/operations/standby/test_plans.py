"""What an apply does on a site that stands by, and what it refuses."""

import pytest

from colonnade.apply.plan import make_plan
from colonnade.apply.standby import require_partner_known, require_same_servers
from colonnade.errors import UserError
from colonnade.model.plan import PREPARE
from colonnade.model.resources import File
from colonnade.onhost.lib.standby_paths import STANDS_BY
from tests.apply.world import carry_out, machines, read
from tests.operations.standby.pairs import designed, write_pair
from tests.sites import without

NEED_A_PRIMARY = {"cluster configuration", "roles and databases", "first backup", "size of web's uploads"}


@pytest.fixture(scope="module")
def spec(tmp_path_factory):
    return write_pair(tmp_path_factory.mktemp("pair"))


def applied(design, stands_by=False):
    world = machines(design)
    carry_out(make_plan(design, read(world), stands_by), world)
    return world


def test_a_blank_standby_is_marked_before_anything_starts(spec):
    design = designed(spec, "standby")
    plan = make_plan(design, read(machines(design)), stands_by=True)
    assert (plan.changes[0].target, plan.changes[0].component, plan.phases[0]) == (STANDS_BY, PREPARE, (PREPARE,))
    assert next(c.step for c in plan.changes if c.target == "patroni.service")["conditional"]


def test_tasks_that_need_a_primary_wait_for_the_takeover(spec):
    design = designed(spec, "standby")
    world = applied(design, stands_by=True)
    assert not make_plan(design, read(world), stands_by=True).changes
    assert {change.target for change in make_plan(design, read(world)).changes} == NEED_A_PRIMARY


def test_a_new_partner_restarts_nothing_that_serves(tmp_path):
    spec = write_pair(tmp_path)
    paired = designed(spec)
    (tmp_path / "colonnade.standby.toml").unlink()
    world = applied(designed(spec))
    for name, machine in world.items():
        machine.design = paired.servers[name]
    changes = make_plan(paired, read(world)).changes
    assert {change.component for change in changes if change.stops} == {"exporters"}


def test_everything_that_could_write_has_the_condition(spec):
    files = {file.path for _, file in designed(spec).servers["a"].all(File)}
    units = ("patroni", "colonnade-web@", "colonnade-web-bot@", "colonnade-web-tick", "colonnade-uploads-web")
    assert {f"/etc/systemd/system/{unit}.service.d/60-stands-by.conf" for unit in (*units, "colonnade-backup")} <= files


def test_a_checkout_without_the_overlay_does_not_remove_the_fence(tmp_path):
    spec = write_pair(tmp_path)
    actual = read(applied(designed(spec)))
    (tmp_path / "colonnade.standby.toml").unlink()
    site = designed(spec).layout.site
    with pytest.raises(UserError, match="has a partner that this checkout does not know"):
        require_partner_known(site, actual, stands_by=False, overwrite=False)
    with pytest.raises(UserError, match="stands by for a partner that this checkout does not know"):
        require_partner_known(site, actual, stands_by=True, overwrite=True)
    require_partner_known(site, actual, stands_by=False, overwrite=True)


def test_the_servers_of_a_standby_do_not_change(spec):
    design = designed(spec)
    actual, site = read(applied(design, stands_by=True)), design.layout.site
    require_same_servers(site, actual)
    with pytest.raises(UserError, match="its servers and their roles cannot change"):
        require_same_servers(without(site, "c"), actual)
