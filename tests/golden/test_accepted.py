"""The real daemons accept the rendered files, and refuse them once they are broken.

Each server's files are put in place by the code that does it on servers, checks included, in a container of the lab's
image that has all daemons and starts none.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from colonnade.apply.plan import make_plan
from colonnade.cli.common.session import Session
from colonnade.cli.lab import packages
from colonnade.lab import image
from colonnade.lab.host import environment
from colonnade.model.resources import Unit
from colonnade.onhost.steps.apply import carry_out
from colonnade.remote.agent import COMMAND, payload
from colonnade.spec import load
from tests.apply.machine import Machine
from tests.sites import EXAMPLES, NAMES, VAULT, designed, example

pytestmark = pytest.mark.lab

# Servers with the same roles differ in names and addresses alone: one stands for all.
SERVERS = list({(name, s.roles): (name, s.name) for name in NAMES for s in example(name).servers}.values())
# What any server has and the image lacks: its network, its id, and the host key of its own sshd.
BEFORE = """ip link add eth0 type bridge && ip addr add {address}/24 dev eth0 && ip link set eth0 up && \\
systemd-id128 new >/etc/machine-id && \\
mkdir -p /run/sshd && ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key"""
RUN = 'for each in /payloads/*; do echo "${each##*/}"; ' + COMMAND + ' <"$each"; done'
# OFFLINE: no systemd runs in there that could reload.
CONTAINER = (
    *("systemd-nspawn", "--quiet", "--volatile=overlay", "--private-network", "--pipe", "--as-pid2", "--register=no"),
    *("--keep-unit", "--resolv-conf=off", "--timezone=off", "--setenv=SYSTEMD_OFFLINE=1"),
)
NONSENSE = "\ncolonnade-nonsense {\n"


@pytest.fixture(scope="module")
def root() -> Path:
    """The image's root folder."""
    if os.geteuid() != 0:
        pytest.skip("the image needs root")
    loaded = load(EXAMPLES / "guestbook" / "colonnade.toml")
    return image.ensure(packages(Session(loaded, VAULT)), print)


@pytest.fixture(scope="module")
def refused() -> set[str]:
    """The files whose check has refused a broken one, on any server."""
    return set()


@pytest.mark.parametrize(("name", "server"), SERVERS)
def test_files_are_accepted_and_broken_ones_are_not(
    root: Path, refused: set[str], tmp_path: Path, name: str, server: str
) -> None:
    good = [dict(step) for step in steps(name, server)]
    broken = [breakage for step in good for breakage in breakages(step, refused)]
    for rank, each in enumerate([good, *([one] for one in broken)]):
        (tmp_path / f"{rank:03}").write_bytes(payload(carry_out, each))
    answers = in_container(root, tmp_path, designed(name).servers[server].server.address)
    assert [a for a in answers["000"] if not a["ok"]] == []
    assert len(answers["000"]) == len(good)
    for rank, step in enumerate(broken, start=1):
        (answer,) = answers[f"{rank:03}"]
        path = step["files"][0]["path"]
        assert answer.get("problem") == f"{path} was not accepted; the old file is kept", path
        refused.add(path)


@pytest.mark.parametrize("name", NAMES)
def test_nothing_that_an_upgrade_restarts_is_upgraded_at_night(root: Path, name: str) -> None:
    """From Debian's own package scripts: which of them restart a unit of ours."""
    design = designed(name)
    units = {unit.name for server in design.servers.values() for c, unit in server.all(Unit) if c != "base"}
    restarted = {package for package, unit in restarts(root) if unit in units}
    assert restarted
    assert {
        package for package in restarted if not any(re.match(word, package) for word in design.layout.manual_upgrades)
    } == set()


def steps(name: str, server: str) -> Iterator[dict[str, Any]]:
    """Of the first apply to a server, those that need no daemon to run."""
    design = designed(name)
    for change in make_plan(design, {server: Machine().actual()}).changes:
        if change.step["op"] in ("user", "directory", "files"):
            yield dict(change.step)


def breakages(step: dict[str, Any], refused: set[str]) -> Iterator[dict[str, Any]]:
    for file in step.get("files", ()):
        if file["check"] and file["path"] not in refused:
            yield {**step, "files": [{**file, "content": file["content"] + NONSENSE}]}


def in_container(root: Path, payloads: Path, address: str) -> dict[str, list[dict[str, Any]]]:
    """The agent's answers to each of the requests in the folder."""
    script = f"{BEFORE.format(address=address)} && {RUN}"
    command = [*CONTAINER, f"--directory={root}", f"--bind-ro={payloads}:/payloads", "/bin/sh", "-c", script]
    done = subprocess.run(command, capture_output=True, text=True, env=environment(), timeout=120)
    assert done.returncode == 0, done.stderr
    blocks = re.split(r"^(\d{3})\n", done.stdout, flags=re.MULTILINE)[1:]
    return {
        rank: [json.loads(line) for line in answers.splitlines()]
        for rank, answers in zip(blocks[::2], blocks[1::2], strict=True)
    }


def restarts(root: Path) -> Iterator[tuple[str, str]]:
    """(package, unit) for each unit that a package's script restarts when it is upgraded."""
    for script in (root / "var/lib/dpkg/info").glob("*.postinst"):
        package = script.stem.partition(":")[0]
        for line in script.read_text(errors="replace").splitlines():
            if "deb-systemd-invoke" in line or "invoke-rc.d" in line:
                yield from ((package, unit) for unit in re.findall(r"[\w@.-]+\.service", line))
                yield from ((package, f"{name}.service") for name in re.findall(r"invoke-rc.d (\S+) ", line))
