"""A spec in which two listeners of a server have one port is refused before anything changes."""

import pytest

from colonnade.design.ports import require_distinct_ports
from colonnade.errors import UserError
from tests.sites import NAMES, example
from tests.spec.conftest import ALL, APP, HEAD


def five_apps(workers):
    more = (APP.replace("apps.web", f"apps.app{n}") + f'prefix = "/{n}"\nworkers = {workers}\n' for n in range(2, 6))
    return HEAD + ALL + APP + "".join(more)


@pytest.mark.parametrize("name", NAMES)
def test_the_examples_have_none(name):
    require_distinct_ports(example(name))


@pytest.mark.parametrize("verb", ["check", "plan", "apply"])
def test_both_are_named(steps, verb):
    steps.spec.write_text(five_apps(8))
    with pytest.raises(UserError, match=r"a: port 8407 is needed by a worker of app5 and by keepalived \(standby\)"):
        steps.run(verb)


def test_a_spec_is_not_scaled_into_one(steps):
    steps.spec.write_text(five_apps(4))
    with pytest.raises(UserError, match="port 8407"):
        steps.run("scale", "app5.workers=8", "--yes")
    assert steps.spec.read_text() == five_apps(4)
