"""This version takes over a running site that the last release has set up."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.last_release import LOCK, ROOT, command_of, last_release
from tests.lab.sites import LabSite, copied
from tests.lab.traffic import traffic

# The last release resets what is sent in the moment in which an address moves: one request of each of the two clients,
# while each of three balancers gives its address away and gets it back. Without one, once a release keeps them.
RESETS = 2 * 3 * 2


@pytest.fixture(scope="module")
def trio(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    """With the example as it was then: its spec must still be understood."""
    folder = tmp_path_factory.mktemp("takeover")
    release = last_release(folder / "release")
    site = copied("trio", folder, examples=release / "examples")
    with standing(site, made_by=replace(site, command=command_of(release))):
        yield site


@pytest.mark.lab
@pytest.mark.long
@pytest.mark.timeout(900)
def test_the_site_of_the_last_release_is_taken_over_under_traffic(trio: LabSite) -> None:
    with traffic(trio) as running:
        trio.run("apply", "-e", "lab", "--yes")
        running.await_writes(30)
    failures = [failure for _, failure in running.seen.failures]
    assert all(failure.split()[1].startswith("ClientOSError") for failure in failures), failures
    assert len(failures) <= RESETS, failures
    trio.await_verdict()
    assert "nothing to do" in trio.run("plan", "-e", "lab", "--exit-code").stdout


@pytest.mark.slow
def test_the_last_release_runs_with_its_own_code(tmp_path: Path) -> None:
    """Without machines. Otherwise the test above would compare this version with itself."""
    release = last_release(tmp_path / "release")
    (release / "src/colonnade/version.py").write_text('VERSION = "0.0.7"\n')
    # The same pins, so that it needs no packages of its own.
    shutil.copy(ROOT / LOCK, release / LOCK)
    assert "0.0.7" in subprocess.run([command_of(release), "--version"], capture_output=True, text=True).stdout
