"""The lease of a candidate needs no operator: its script runs the agent that the operator has sent."""

import json
import subprocess

from colonnade.model import drain
from colonnade.onhost.steps import candidates, generations, release_state
from colonnade.remote.agent import COMMAND, payload
from tests.onhost.test_sent import pytestmark  # noqa: F401


def test_the_workers_of_a_candidate_stay_drained_far_beyond_its_lease():
    assert drain.HOLD_SECONDS >= 3 * candidates.LEASE_SECONDS


def test_the_lease_withdraws_a_candidate_by_itself(tmp_path):
    for tool in ("systemd-run", "systemctl"):
        (tmp_path / tool).write_text("#!/bin/sh\n")
        (tmp_path / tool).chmod(0o755)
    root, path = tmp_path / "colonnade/web", {"PATH": f"{tmp_path}:/usr/bin:/bin"}
    (root / "settings/0123456789ab").mkdir(parents=True)
    (root / "settings/0123456789ab/web.json").write_text(json.dumps({"workers": 0}))
    (root / "settings/current").symlink_to("0123456789ab")
    (root / "workers").mkdir()
    request = payload(generations.start_workers, "web", "a" * 12, ["1b"], "0123456789ab", "c0ffee")
    leases = candidates.LEASES
    places = {release_state.ROOT: root.parent, release_state.LOCK: tmp_path / "lock", leases: tmp_path / "leases"}
    for on_server, here in places.items():
        request = request.replace(on_server.encode(), bytes(here))
    started = subprocess.run(["sh", "-c", COMMAND], input=request, capture_output=True, env=path)
    assert started.stdout == b'{"answer":null}\n', started.stderr
    assert (root / "candidate-1").exists() and (root / "workers/1b").is_symlink()
    (lease,) = (tmp_path / "leases").iterdir()
    subprocess.run(["sh", lease], check=True, env=path)
    assert not [*root.glob("candidate-*"), *(root / "workers").iterdir(), *(tmp_path / "leases").iterdir()]
