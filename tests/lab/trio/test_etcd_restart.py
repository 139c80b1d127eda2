"""A member of etcd restarts, as in `apply` and `patch`, and the primary stays."""

from __future__ import annotations

import json
import shlex
from pathlib import Path

import pytest

from tests.lab.machines import on
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]


def test_no_renewal_of_a_lease_is_answered_with_an_error(trio: LabSite) -> None:
    """Patroni would demote the primary. With SIGTERM every other restart had such an answer."""
    trio.await_verdict()
    program = shlex.quote((Path(__file__).parent.parent / "keepalives.py").read_text())
    assert [json.loads(on(trio, server, f"python3 -c {program}")) for server in "abc"] == [[], [], []]
    trio.await_verdict()


def test_a_leader_hands_over_before_it_stops(trio: LabSite) -> None:
    trio.await_verdict()
    (leader,) = (server for server in "abc" if is_leader(trio, server))
    on(trio, leader, "systemctl stop etcd")
    try:
        assert " is the leader now" in on(trio, leader, "journalctl -u etcd -I -o cat")
        assert on(trio, leader, "systemctl show -P ActiveState etcd").strip() == "inactive"
    finally:
        on(trio, leader, "systemctl start etcd")
    trio.await_verdict()


def is_leader(site: LabSite, server: str) -> bool:
    return "etcd_server_is_leader 1" in on(site, server, "curl -s 127.0.0.1:2381/metrics")
