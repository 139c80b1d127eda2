"""The drills for outages that begin in the app pass with the spec that `init` writes."""

import pytest

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]


@pytest.mark.parametrize("drill", ["workers-hung", "overload"])
def test_the_drill_passes(site, drill):
    site.await_verdict()
    done = site.run("drill", "run", drill, "-e", "lab")
    print(done.stderr, done.stdout)
    assert f"1/1 {drill}" in done.stderr
