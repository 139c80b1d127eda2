"""A worker has a memory limit, and the kernel kills it before the daemons."""

from __future__ import annotations

import pytest

from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(120, func_only=True)]

DAEMONS = ("patroni", "etcd", "valkey-sentinel", "ssh")
ALLOCATE = """python3 -c 'b"x" * (300 << 20)'"""


def test_a_worker_past_its_limit_is_restarted_and_status_says_why(trio: LabSite) -> None:
    trio.await_verdict()
    worker = on(trio, "a", "systemctl list-units --plain --no-legend --state=active 'colonnade-web@*'").split()[0]
    assert show(trio, worker, "MemoryMax").isdigit()
    assert oom_score(trio, worker) > max(oom_score(trio, daemon) for daemon in DAEMONS)

    group = f"/sys/fs/cgroup{show(trio, worker, 'ControlGroup')}"
    if not on(trio, "a", f"cat {group}/memory.max 2>/dev/null || true"):
        pytest.skip("the limit and the scores are set, but this lab has no memory controller to enforce the limit")
    before = show(trio, worker, "MainPID")
    try:
        on(trio, "a", f"systemctl set-property --runtime {worker} MemoryMax=200M MemorySwapMax=0")
        on(trio, "a", f"sh -c 'echo $$ >{group}/cgroup.procs && exec \"$@\"' - {ALLOCATE} || true")
        until(lambda: show(trio, worker, "MainPID") not in (before, "0"), "the worker was not restarted")
    finally:
        on(trio, "a", f"rm -rf /run/systemd/system.control/{worker}.d && systemctl daemon-reload")
    assert any("out_of_memory_at" in reading["facts"] for reading in trio.await_verdict()["servers"]["a"])


def show(site: LabSite, unit: str, name: str) -> str:
    return on(site, "a", f"systemctl show -P {name} {unit}").strip()


def oom_score(site: LabSite, unit: str) -> int:
    return int(on(site, "a", f"cat /proc/{show(site, unit, 'MainPID')}/oom_score"))
