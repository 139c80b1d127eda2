"""Each relay listens before a web server uses it, and a drained worker comes back behind its relay."""

import subprocess
from dataclasses import replace

from colonnade.components.local_proxy.api import CONFIG, DRAINED
from colonnade.components.shared.haproxy_admin import LINE
from colonnade.model.plan import PREPARE
from colonnade.upgrade.migrations import due_migrations, plan_with_migrations
from colonnade.version import VERSION
from tests.apply.world import applied, in_order, read
from tests.sites import design_of
from tests.upgrade.conftest import applied_by


def upgrade_changes():
    world, python = applied("trio")
    site, old = python.layout.site, applied_by(read(world), "0.7.0")
    command = design_of(replace(site, apps=(replace(site.apps[0], asgi=None, command="serve"),)))
    assert not due_migrations(site, old)
    assert not due_migrations(command.layout.site, applied_by(read(world), VERSION))
    return in_order(plan_with_migrations(command, old))


def test_all_relays_start_before_the_first_proxy_gets_its_files():
    changes = [change for change in upgrade_changes() if "relay" in change.target or CONFIG in change.target]
    assert [(change.server, change.component) for change in changes[:3]] == [(name, PREPARE) for name in "abc"]
    assert [change.step["op"] for change in changes[3:] if change.server == "b"] == ["task", "task", "files"]


def test_drained_workers_get_the_port_and_tls_of_the_relay_however_often_the_step_runs(tmp_path):
    step = next(c.step for c in upgrade_changes() if (c.server, c.target) == ("a", "relays of drained workers"))
    servers = {"a-1.http": False, "a-b-1b.http": False, "b-1": True}
    lines = (LINE.format(backend="app-web", name=name, weight=1, port=8001, tls=tls) for name, tls in servers.items())
    state = tmp_path / "endpoints"
    state.write_text("\n".join(("1", *lines, "")))
    for _ in range(2):
        subprocess.run(["sh", "-c", step["command"].replace(DRAINED, str(state))], check=True)
        ends = [line.split(maxsplit=18)[-1] for line in state.read_text().splitlines()]
        assert ends == ["1", "8001 - 0 8001 - - 0", "8448 - 1 8001 - - 0", "8001 - 1 0 - - 0"]
