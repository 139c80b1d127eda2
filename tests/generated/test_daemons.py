"""The daemons' own checkers accept the files of generated specs, which together have every pair of optional keys."""

import re
import subprocess

import pytest

from colonnade.apply.plan import make_plan
from colonnade.lab.host import environment
from colonnade.model.resources import File, Program, Unit
from colonnade.onhost.steps.apply import carry_out
from colonnade.remote.agent import COMMAND, payload
from tests.apply.machine import Machine
from tests.generated.features import APPS, KEYS, pairs
from tests.generated.specs import covering_specs
from tests.golden.running_server import container
from tests.golden.test_accepted import BEFORE
from tests.golden.test_accepted import root as root  # the image

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]

OWN_SERVICE = re.compile(r"/etc/(systemd/system|colonnade/apps/\w+\.units)/[^/]+\.service")


def specs_with_all_pairs_of_keys():
    """Return few of the covering specs. A checker sees one file, so it is enough that any app has a key."""
    specs, chosen = covering_specs(), []
    left = [(pairs({key.replace(*APPS[::-1]) for key in spec.features.intersection(KEYS)}), spec) for spec in specs]
    while left:
        covered, spec = max(left, key=lambda entry: len(entry[0]))
        chosen.append(spec)
        left = [(own - covered, other) for own, other in left if own - covered]
    return chosen


def test_the_daemons_accept_the_files_of_each_spec(root, tmp_path_factory):
    for spec in specs_with_all_pairs_of_keys():
        design = next(spec.designs())
        # Servers with the same roles differ in names and addresses alone.
        for server in {server.server.roles: server for server in design.servers.values()}.values():
            lines = refusals(root, design, server, tmp_path_factory.mktemp("server"))
            assert not lines, "\n".join([*lines, str(spec)])


def for_container(file):
    """Leave out what the container cannot do: it has no rsyslog, no room for disks, and no servers to route by."""
    if file["path"].startswith(("/etc/colonnade/nat/", "/etc/systemd/system/colonnade-disk-of-")):
        return {**file, "prepare": None}
    return {**file, "check": None} if "rsyslogd" in (file["check"] or "") else file


def refusals(root, design, server, folder):
    """Put a server's files in place as `apply` does, checks included. Return what the checks and systemd refuse."""
    changes = make_plan(design, {server.server.name: Machine().actual()}).changes
    steps = [dict(change.step) for change in changes if change.step["op"] in ("user", "directory", "files")]
    for step in steps:
        step["files"] = [for_container(file) for file in step.get("files", ())]
    (folder / "steps").write_bytes(payload(carry_out, steps))
    units = " ".join(unit.name for _, unit in server.all(Unit) if unit.running)
    services = " ".join(file.path for _, file in server.all(File) if OWN_SERVICE.fullmatch(file.path))
    script = f"""{BEFORE.format(address=server.server.address)} || exit
        {COMMAND} </payloads/steps | grep -v '"ok": *true'
        systemd-analyze verify --man=no {units} {services} 2>&1 || true"""
    done = subprocess.run(container(root, folder, script), capture_output=True, text=True, env=environment())
    assert done.returncode == 0, done.stderr
    # A release, a program or a package that the image lacks brings these.
    later = ["/srv/colonnade/", "/.colonnade/", "rsyslogd", *(program.path for _, program in server.all(Program))]
    lines = done.stdout.splitlines()
    for app in design.layout.site.apps:
        if app.disk and server.server.name not in app.servers:
            # Only the disk's server has the lock, so that the app's worker cannot start elsewhere.
            lines = [
                line for line in lines if not re.search(rf"Unit colonnade-disk-lock-of-{app.name}@\S+ not found", line)
            ]
    return [line for line in lines if not ("is not executable" in line and any(path in line for path in later))]
