"""What follows from `servers`, `dedicated`, `once` and `disk` in a spec."""

import re
from dataclasses import replace

import pytest

from colonnade.apply.drain.plan import drains_of
from colonnade.apply.plan import make_plan
from colonnade.apply.stored_data.inventory import Inventory
from colonnade.apply.stored_data.notes import data_notes
from colonnade.components import discover
from colonnade.components.shared.postgres.connections import pooling_servers
from colonnade.design.memory_budget import SMALL_WORKER, budget
from colonnade.errors import UserError
from colonnade.model.deploy_key import terms
from colonnade.model.outline import make_outline
from colonnade.model.probe import ProbeFacts, Reading, Status
from colonnade.model.resources import File
from colonnade.observe.placement import placed_tiers, without_holder
from colonnade.operations.delete_data import DiskDeletion
from colonnade.operations.deploy.access.deploy_key import require_same_terms
from colonnade.operations.unused_data import unused_data_findings
from colonnade.spec import load
from colonnade.spec.scaling import Order, without_placements
from colonnade.trial.site import _in_trial
from tests.apply.world import carry_out, machines, read
from tests.sites import design_of, file_of

SPEC = """
name = "shop"
domain = "shop.example.com"
[servers]
all = { a = "10.0.0.1", b = "10.0.0.2", c = "10.0.0.3" }
[servers.app]
w1 = { address = "10.0.0.4", dedicated = true }
w2 = { address = "10.0.0.5", dedicated = true }
[apps.web]
path = "."
wsgi = "shop:app"
processes.mail = "send"
processes.tasks = { command = "work", count = 3, servers = ["w1", "w2"] }
processes.bot = { command = "chat", once = true }
jobs.tidy = { command = "tidy", at = "daily", servers = ["w1"] }
[apps.search]
path = "."
command = "search"
private = true
servers = ["w2"]
disk = "data"
"""


@pytest.fixture
def site_with(tmp_path):
    def site_with(old="", new=""):
        assert old in SPEC
        (tmp_path / "colonnade.toml").write_text(SPEC.replace(old, new, 1))
        return load(tmp_path / "colonnade.toml").site

    return site_with


@pytest.mark.parametrize(
    ("old", "new", "problem"),
    [
        ('["w1", "w2"]', '["w1", "w3"]', 'no app server is called "w3"'),
        ('["w1", "w2"]', '["w1", "w1"]', "listed twice"),
        ('["w1", "w2"]', "[]", "processes.tasks.servers"),
        ("once = true", "once = true, count = 2", "has no effect with once"),
        ("private = true", 'host = "search.example.com"', "visitors must not depend on it"),
        ('servers = ["w2"]', "", "the server of the disk is not set"),
        ('servers = ["w2"]', 'servers = ["w1", "w2"]', "is not replicated"),
        ('disk = "data"', "", "only an app with a disk"),
        ('disk = "data"', 'disk = "data"\nworkers = 2', "has one worker"),
        ('disk = "data"', 'disk = "../data"', "not a folder inside the app"),
        ('disk = "data"', 'disk = "/data"', "outside of the app"),
        ('disk = "data"', 'disk = "data"\nuploads = "data/media"', "overlaps"),
        ('disk = "data"', 'disk = "data"\nprocesses.x = { command = "x", servers = ["a"] }', "on the disk's server"),
        ("[servers.app]", "[servers.web]", "only an app server can be"),
    ],
)
def test_check_refuses(site_with, old, new, problem):
    with pytest.raises(UserError, match=re.escape(problem)):
        site_with(old, new)


def test_each_server_has_the_units_probes_and_memory_of_what_it_runs(site_with):
    design = design_of(site_with())
    layout, by_name = design.layout, design.layout.site.by_name

    def watched(server):
        units = (unit for unit, component in layout.monitored_units[server].items() if component in ("app", "disks"))
        return {re.sub(r"^colonnade-|(@\d)?\.service$", "", unit) for unit in units}

    assert watched("a") == {"web", "web-mail", "web-bot"}
    assert watched("w2") == {"web-tasks", "search", "disk-of-search"}
    timers = [name for name, own in design.servers.items() for _, file in own.all(File) if "tidy.timer" in file.path]
    assert timers == ["w1"]
    memory = {name: part.value // SMALL_WORKER for name, part in budget(layout, by_name["w2"]).items()}
    assert (memory["app web"], memory["app search"]) == (3, 1)
    assert [pooling_servers(layout.site, name) for name in ("web", "search")] == [5, 1]


def test_visitors_reach_no_dedicated_server_and_no_tier_counts_on_one(site_with):
    design = design_of(site_with())
    config, site = file_of(design, "a", "/etc/colonnade/endpoints/haproxy.cfg"), design.layout.site
    backends = dict(re.findall(r"(?ms)^backend ((?:app|any)-\w+)\n(.*?)\n\n", config))
    for name, servers in (("app-web", {"a", "b", "c"}), ("any-web", {"a", "b", "c"}), ("app-search", {"w2"})):
        assert set(re.findall(r"(?m)^ +server (\w+)-", backends[name])) == servers
    assert drains_of(design.layout, site.by_name["w2"]) == ()
    (tier,) = (size for size in make_outline(site, discover().values()).tiers if size.tier == "app")
    assert (tier.members, tier.needed) == (("a", "b", "c"), 1)


def test_check_warns_of_what_one_loss_stops(site_with):
    warnings = [note.text for note in design_of(site_with()).notes if note.severity == "warning"]
    assert warnings == [
        "the disk of search is neither replicated nor backed up: it is on w2 alone",
        "web.tidy does not survive the loss of w1: it has no server elsewhere",
    ]


def test_status_counts_the_servers_that_can_run_a_process(site_with):
    bot = Reading("app", "colonnade-web-bot@1.service", Status.OK, facts=ProbeFacts(lease_of="web.bot"))
    readings = {
        "a": (bot,),
        "w1": (
            Reading("app", "colonnade-web-tasks@1.service", Status.OK),
            Reading("app", "colonnade-web-tidy.timer", Status.DEGRADED),
        ),
        "w2": (Reading("app", "colonnade-web-tasks@1.service", Status.UNKNOWN),),
    }
    tiers = {tier.name: (tier.alive, tier.total) for tier in placed_tiers(site_with(), readings)}
    assert tiers == {"web.bot": (1, 3), "web.tasks": (1, 2), "web.tidy": (1, 1), "search.disk": (0, 1)}
    assert len(list(without_holder(readings))) == 1
    assert not list(without_holder({"a": (replace(bot, facts=replace(bot.facts, holds_lease=True)),)}))


def test_scale_takes_a_server_out_of_each_list_but_refuses_the_last(site_with):
    site = site_with('servers = ["w2"]', 'servers = ["w1"]')
    assert 'count = 3, servers = ["w1"] }' in without_placements(SPEC, Order(removes=(("app", "w2"),)), site)
    with pytest.raises(UserError, match=r"apps\.web\.jobs\.tidy\.servers would have no server left"):
        without_placements(SPEC, Order(removes=(("app", "w1"),)), site_with())


def test_a_deploy_key_refuses_a_checkout_without_the_applied_placement(site_with):
    site = site_with()
    hello = {"terms": terms(site, site.apps[0])}
    require_same_terms(site, site.apps[0], "a", hello)
    plain = replace(site, servers=tuple(replace(server, dedicated=False) for server in site.servers))
    app = replace(site.apps[0], processes=tuple(replace(p, servers=(), once=False) for p in site.apps[0].processes))
    with pytest.raises(UserError, match="servers, dedicated or once"):
        require_same_terms(plain, app, "a", hello)


def test_a_disk_that_its_app_leaves_is_named_and_can_be_deleted_once_it_is_unmounted(site_with):
    site, moved = site_with(), site_with('servers = ["w2"]', 'servers = ["w1"]')
    world = machines(design_of(site))

    def applied(site):
        design = design_of(site)
        for name, machine in world.items():
            machine.design = design.servers[name]
        carry_out(make_plan(design, read(world)), world)
        return Inventory(read(world))

    inventory, stays = applied(site), "the disk, in /srv/colonnade-disks/search on w2"
    assert not list(data_notes(site, inventory))
    without_disk = site_with('servers = ["w2"]\ndisk = "data"', "")
    for other, command in ((moved, "--disk"), (without_disk, "--disk"), (replace(site, apps=site.apps[:1]), "search")):
        (note,) = data_notes(other, inventory)
        assert stays in map(str, note.stays) and note.delete.endswith(command)
    with pytest.raises(UserError, match="w2 still mounts"):
        DiskDeletion(moved, "search").require_data(inventory)
    inventory = applied(moved)
    assert [*map(str, DiskDeletion(moved, "search").require_data(inventory))] == [stays]
    assert [stays in finding.problem for finding in unused_data_findings(moved, inventory)] == [True]
    assert "the disk that w2 has" in next(data_notes(site, inventory)).text


def test_a_trial_runs_everything_on_its_one_server(site_with):
    web, search = map(_in_trial, site_with().apps)
    assert not any(program.servers for program in (*web.processes, *web.jobs))
    assert (search.servers, search.workers) == (("try",), 1)
