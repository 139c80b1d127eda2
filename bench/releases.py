"""The example `trio` as this version sets it up, and as earlier ones do with their own code. Each gets new machines."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from tests.lab.connections import complete
from tests.lab.sites import COMMAND, LabSite, copied
from tests.promises.releases import check_out, command_of, git

from colonnade import lab
from colonnade.cli.lab import spec_of

REFERENCE, OURS = "994b366", "now"
# This release refuses a site of one server.
NEEDS_THREE = "074ad82"
EARLIER = f"{NEEDS_THREE} {REFERENCE}"


def versions(servers: int = 3, default: str = EARLIER) -> tuple[str, ...]:
    """Returns the commits to compare on a site of so many servers, and this version last."""
    commits = os.environ.get("COMMITS", default).split()
    return (*(commit for commit in commits if servers >= 3 or not commit.startswith(NEEDS_THREE)), OURS)


def why_not(default: str = EARLIER) -> str:
    """Returns what this computer lacks to compare the versions, or nothing."""
    commits = versions(default=default)[:-1]
    if os.geteuid() != 0 or any(git("cat-file", "-e", commit).returncode for commit in commits):
        return f"needs root, and a clone that has {' and '.join(commits)}"
    return ""


@contextmanager
def deployed_by(version: str, servers: int, label: str = "") -> Iterator[LabSite]:
    """Yields a site that the version has just deployed. Fails unless the site serves before and after."""
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as name:
        folder = Path(name)
        command = COMMAND if version == OURS else command_of(check_out(version, folder / "release"))
        with machines_for(folder, servers, label) as made:
            site = replace(made, command=command)
            site.run("apply", "-e", "lab", "--yes")
            site.run("deploy", "-e", "lab")
            site.await_verdict()
            # An open login would count as work of the site.
            complete(site.connections.close())
            yield site
            site.await_verdict(within=0)


@contextmanager
def machines_for(folder: Path, servers: int, label: str = "") -> Iterator[LabSite]:
    """Yields a copy of the example in the folder, with running machines on which nothing is applied.

    `label` is added to the site's name, so that several sites can run at once.
    """
    # The machines are this version's, so that all versions share one image. Its state files go to a copy.
    site, twin = copied("trio", folder / "site"), copied("trio", folder / "twin")
    text = re.sub(r'^(name = "[\w-]+)', rf"\g<1>{label}", site.spec.read_text(), flags=re.M)
    if servers == 1:
        text = re.sub(r", b = .* }", " }", re.sub(r"^vip = .*", "", text, flags=re.M))
    for spec in (site.spec, twin.spec):
        spec.write_text(text)
    try:
        lab.up(replace(spec_of(twin.session), state=site.state), lambda line: None)
        yield site
    finally:
        complete(site.connections.close())
        twin.lab("down")
