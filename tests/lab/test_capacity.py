"""The drill `capacity` on three servers with a quota, whose app is bound by the processor.

They must get their quota: beside another lab the drill names this computer as the limit, and records no rates.
"""

from __future__ import annotations

import asyncio
import json
import re
import shutil
from collections.abc import Iterator
from dataclasses import replace

import pytest

from colonnade.cli.drill import drill_target
from colonnade.cli.lab import spec_of
from colonnade.components.slo.api import CAPACITY
from colonnade.drill.capacity.offer import Offer
from colonnade.drill.capacity.ramp import Limits
from colonnade.drill.capacity.run import _marked_as_drill, measure_capacity
from colonnade.drill.preconditions import require_healthy_site
from colonnade.lab import quota
from colonnade.observe.doctor.diagnose import diagnose
from colonnade.remote.fleet import open_fleet
from tests.lab.conftest import standing
from tests.lab.observing.looking import query
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
# The three leave most of a core to the load.
CORES = 0.4
# Seconds of processor time for a page. On a slow computer idle daemons take much of the quota, and with a cheaper
# page Patroni or HAProxy would use more than the app.
WORK = 0.02
SERVERS = 'all = { a = "10.0.0.11", b = "10.0.0.12", c = "10.0.0.13" }'


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = tmp_path_factory.mktemp("capacity") / "app"
    spec = shutil.copytree(ROOT / "bench/app", folder, ignore=shutil.ignore_patterns(".*", "*.age")) / "colonnade.toml"
    spec.write_text('vip = "10.0.0.20"\n' + re.sub(r"^all = .*", SERVERS, spec.read_text(), flags=re.M))
    pages = folder / "pages.py"
    pages.write_text(f"{pages.read_text()}\nWORK = {WORK}\n")
    renamed(spec)
    with standing(LabSite(spec)) as site:
        site.lab("up", "--cores", str(CORES))
        site.await_verdict()
        yield site


def test_it_names_the_app_and_carries_less_after_a_crash(site: LabSite) -> None:
    done = site.run("drill", "run", "capacity", "-e", "lab", "-o", "json", check=False, timeout=1000)
    print(done.stderr)
    capacity = json.loads(done.stdout)["capacity"]
    assert done.returncode == 0, capacity["answer"]
    whole, reduced = capacity["all_servers"], capacity["one_lost"]
    assert 0 < reduced["rate"] < whole["rate"]
    assert (whole["bottleneck"]["tier"], whole["bottleneck"]["scale"]) == ("app", "colonnade scale all=4")
    assert quota.cores_of(spec_of(site.session).named(reduced["without"])) == CORES
    assert site.status()["verdict"] == "serving"


async def hold_as_drill(site, rate):
    """Holds the rate for a whole minute of the clock, which is what doctor looks at.

    A ramp is near the capacity only for seconds, and the crashed monitor can lose its samples of that time.
    """
    target, never_broken = drill_target(site.session), Limits(latency=5, slow=1, failed=1)
    async with open_fleet(target.site.servers, target.site.access) as fleet, _marked_as_drill(target):
        await Offer(target, fleet, never_broken, seed=1).step(rate, 120)


def test_doctor_warns_of_such_a_peak_unless_it_was_the_drills(site: LabSite, monkeypatch: pytest.MonkeyPatch) -> None:
    measured = f'{CAPACITY}{{lost="1"}}'
    until(lambda: all(query(site, measured, monitor) for monitor in "abc"), "a monitor lacks the drill's rate", 60)
    asyncio.run(hold_as_drill(site, query(site, measured, "a")[0].value))
    findings = site.run("doctor", "-e", "lab", check=False).stdout
    assert "week's peak" not in findings and "capacity: cannot be checked" not in findings

    async def problems() -> list[str]:
        async with open_fleet(site.session.site.servers, site.session.site.access) as fleet:
            return [finding.problem for finding in await diagnose(site.session.layout(), fleet)]

    # Without the drill's mark its requests are those of visitors.
    monkeypatch.setattr("colonnade.components.slo.capacity.LOADED_UNTIL", "no_such_metric")
    assert re.search(r"the week's peak of \d+ .* with one server lost", "\n".join(asyncio.run(problems())))


def test_in_production_the_server_is_drained_and_comes_back(site: LabSite, monkeypatch: pytest.MonkeyPatch) -> None:
    # Rough figures are enough here.
    monkeypatch.setattr("colonnade.drill.capacity.run.STEP", 3.0)
    monkeypatch.setattr("colonnade.drill.capacity.ramp.PRECISION", 2.0)
    session, lines = site.session, list[str]()
    target = replace(drill_target(session), lab=None)
    capacity = asyncio.run(measure_capacity(target, session.loaded.listed, 1, lines.append, require_healthy_site))
    print(*lines, capacity.sentence, sep="\n")
    assert capacity.reduced and capacity.reduced.rate and not capacity.error
    assert f"{capacity.reduced.without}: it is drained" in lines
    assert site.status()["verdict"] == "serving"
