"""What is said about workers that no web server can reach."""

from __future__ import annotations

from subprocess import CompletedProcess

import pytest

from colonnade.onhost.steps import worker_ports
from colonnade.onhost.steps.worker_ports import describe

UNIT = "colonnade-web@1.service"


@pytest.mark.parametrize(
    ("addresses", "expected"),
    [
        ([], "does not listen on any port yet; $PORT is 8001"),
        ([("*", "3000")], "set port = 3000 in colonnade.toml"),
        ([("127.0.0.1", "8001")], "listens on 127.0.0.1 alone"),
        ([("[::1]", "8001"), ("*", "9000")], "listens on [::1] alone"),
    ],
)
def test_a_worker_that_cannot_be_reached(addresses: list[tuple[str, str]], expected: str) -> None:
    assert expected in describe(UNIT, "8001", addresses)


def test_nothing_about_the_others() -> None:
    assert not describe(UNIT, "8001", [("127.0.0.1", "8001"), ("0.0.0.0", "8001")])  # noqa: S104
    assert not describe("colonnade-web-queue@1.service", "", [("*", "3000")])


def test_sockets_belong_to_the_unit_of_their_process(monkeypatch: pytest.MonkeyPatch) -> None:
    groups = {"7": r"0::/system.slice/system-colonnade\x2dweb.slice/colonnade-web@1.service", "8": "0::/init.scope"}
    monkeypatch.setattr(worker_ports, "text", lambda path: groups[path.split("/")[2]])
    sockets = (
        'LISTEN 0 511 *:3000 *:* users:(("node",pid=7,fd=18))\nLISTEN 0 9 [::1]:22 [::]:* users:(("sshd",pid=8))\n'
    )
    assert worker_ports.addresses_of(UNIT, sockets) == [("*", "3000")]


def test_a_worker_is_named_that_holds_the_port_for_which_another_keeps_exiting(monkeypatch: pytest.MonkeyPatch) -> None:
    exiting = "colonnade-web@2.service"
    files = {"/proc/7/cgroup": f"0::/system.slice/{UNIT}"}
    monkeypatch.setattr(worker_ports, "text", lambda path: files.get(path, "PORT=8001"))
    sockets = CompletedProcess("ss", 0, 'LISTEN 0 511 *:4000 *:* users:(("httpd",pid=7,fd=3))\n')
    monkeypatch.setattr(worker_ports, "run", lambda _: sockets)
    assert worker_ports.unreachable_workers([UNIT, exiting], has_exits=True) == [
        f"{UNIT} listens on port 4000, and not on $PORT, which is 8001: set port = 4000 in colonnade.toml"
    ]
    assert len(worker_ports.unreachable_workers([UNIT, exiting], has_exits=False)) == 2
