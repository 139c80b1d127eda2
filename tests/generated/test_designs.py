"""What holds for the design of every valid spec. The same specs are generated in each run."""

import re
from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from colonnade.apply.plan import make_plan
from colonnade.components.app.workers import port
from colonnade.components.shared.concurrency import kept_connections
from colonnade.components.shared.postgres.connections import budgets
from colonnade.design.ports import require_distinct_ports
from colonnade.errors import UserError
from colonnade.model.resources import Directory, File, Program, Unit, User
from tests.apply.world import carry_out, machines, read
from tests.generated import network, provided
from tests.generated.features import FEATURES, ONE_SERVER, STANDBY, choose, pairs
from tests.generated.passages import lines_of
from tests.generated.specs import NAMES, covering_specs, generate, loaded_from
from tests.generated.values import WORDS
from tests.sites import FACTS

ORDERED = ("servers", "access", "rate_limits")
"""The order of these tables has a meaning: the first servers get the placed roles, and the first rule answers."""
SHARES = re.compile(r"/etc/colonnade/valkey/apps/\w+/(live\.conf|memory)|/etc/colonnade/domains/settings\.json")
"""Apps without a size for their cache have equal shares of the site's. No custom domain may be another app's host."""


def full_spec(features, **options):
    """Return a spec with these features, and with all other keys that fit."""
    random = Random(features)
    return generate(random, choose(random, [features.split()]), **options)


def test_the_files_of_servers_with_separate_roles_work_together():
    features = "servers.lb apps.1.asgi apps.1.host apps.1.processes.*.once apps.2.dockerfile apps.2.disk"
    files_work_together(next(full_spec(features, server_counts=(3,)).designs()))


def test_one_server_and_its_standby_have_sound_designs():
    require_sound(
        full_spec(f"{ONE_SERVER} {STANDBY} apps.1.image apps.1.private apps.2.wsgi apps.2.prefix", names=NAMES[:2])
    )


@pytest.mark.long
def test_the_specs_have_every_pair_of_features():
    missing = pairs(FEATURES).difference(*(pairs(generated.features) for generated in covering_specs()))
    assert sorted(missing)[:20] == [], "if `check` refuses a pair, add the reason to NEEDS or EXCLUDES in features.py"


@pytest.mark.long
@pytest.mark.timeout(1500)
def test_each_pair_of_features_has_a_sound_design():
    errors = []
    for generated in covering_specs():
        try:
            require_sound(generated)
        except (AssertionError, UserError) as error:
            error.add_note(str(generated))
            errors.append(error)
    if errors:
        raise ExceptionGroup("specs without a sound design", errors)


@pytest.mark.long
def test_thirty_servers_have_a_sound_design():
    require_sound(full_spec("servers.lb", server_counts=(30,)))


@pytest.mark.long
@pytest.mark.parametrize("name", WORDS)
def test_an_app_with_the_name_of_a_unit_is_refused_or_has_names_of_its_own(name):
    generated = full_spec(ONE_SERVER, names=(name, "other"))
    for app in generated.spec["apps"].values():
        app.pop("stored_as")
    try:
        design = next(loaded_from(generated.spec).designs())
    except UserError as error:
        assert f"/etc/systemd/system/colonnade-{name}" in error.problem
    else:
        claims_are_distinct(design)


def require_sound(generated):
    designs, random = list(generated.designs()), Random(0)
    for design in designs:
        claims_are_distinct(design)
        files_work_together(design)
        plan_against_its_result_is_empty(design)
    order_of_tables_changes_nothing(generated, designs[0], random)
    an_app_changes_nothing_of_another(generated, designs[0], random)


def files_work_together(design):
    lines = {name: lines_of(server) for name, server in design.servers.items()}
    problems = [
        problem for name, server in design.servers.items() for problem in provided.problems(server, lines[name])
    ]
    problems += network.problems(design, lines)
    assert not problems, "\n".join([f"in the design of {design.layout.site.name}:", *problems[:20]])


def claims_are_distinct(design):
    require_distinct_ports(design.layout.site, design.layout.facts)
    for server in design.servers.values():
        paths = [resource.path for kind in (File, Program) for _, resource in server.all(kind)]
        folders = {folder for _, folder in server.all(Directory)}
        units = [unit.name for _, unit in server.all(Unit)]
        accounts = {(component, user) for component, user in server.all(User)}
        names = Counter([*paths, *(f.path for f in folders), *units, *(user.name for _, user in accounts)])
        assert [name for name, count in names.items() if count > 1] == []


def plan_against_its_result_is_empty(design):
    world = machines(design)
    carry_out(make_plan(design, read(world)), world)
    assert make_plan(design, read(world)).changes == ()


def order_of_tables_changes_nothing(generated, design, random):
    def shuffled(value):
        if not isinstance(value, dict):
            return value
        return {key: shuffled(value[key]) for key in random.sample(list(value), len(value))}

    spec = shuffled(generated.spec) | {key: generated.spec[key] for key in ORDERED if key in generated.spec}
    assert changed(design, on_running_site(design, spec)) == set()


def an_app_changes_nothing_of_another(generated, design, random):
    """An app's own resources are the resources that leave with the app. Adding an app is the same change, reversed."""
    # Every app gets the URL of a private app.
    public = [name for name, app in generated.spec["apps"].items() if not app.get("private")]
    if not public or len(generated.spec["apps"]) == 1:
        return
    removed = random.choice(public)
    staying = random.choice([name for name in generated.spec["apps"] if name != removed])
    # Rules of the load balancers name hosts of apps.
    site = {key: value for key, value in generated.spec.items() if key not in ("access", "rate_limits", "redirects")}
    site["apps"] = {**site["apps"], staying: with_its_connections(design.layout, staying, site["apps"][staying])}

    def without(*names):
        apps = {name: app for name, app in site["apps"].items() if name not in names}
        return on_running_site(design, {**site, "apps": apps})

    whole = without()
    own = resources(whole).keys() - resources(without(staying)).keys()
    assert own
    assert {key for key in changed(whole, without(removed)) & own if not SHARES.fullmatch(key[2])} == set()


def with_its_connections(layout, name, table):
    """Return the app's table with a fixed connection limit, if the unit of its workers depends on that limit."""
    (app,) = (app for app in layout.site.apps if app.spec_name == name)
    if not kept_connections(layout, app):
        return table
    return {**table, "database": {**table["database"], "connections": budgets(layout)[app.name].limit}}


def on_running_site(design, spec):
    """Return the design of another spec for the servers on which this design runs."""
    site = design.layout.site
    facts = replace(FACTS, worker_ports={app.name: port(app, 1) for app in site.apps})
    return next(loaded_from(spec, has_standby=bool(site.partner)).designs(facts))


def resources(design):
    return {
        (name, type(resource).__name__, getattr(resource, "path", None) or resource.name): resource
        for name, server in design.servers.items()
        for _, of_component in server.components
        for resource in of_component
    }


def changed(design, other):
    before, after = resources(design), resources(other)
    return {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
