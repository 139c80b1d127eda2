"""What a new server is asked before the first apply, as it travels."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from colonnade.onhost.lib import files as lib_files
from colonnade.onhost.steps import connect as client
from colonnade.onhost.steps import preflight
from colonnade.onhost.steps.listen import MARK, listen
from colonnade.remote.agent import COMMAND, payload

pytestmark = pytest.mark.skipif(not Path("/usr/bin/python3").exists(), reason="Debian's own python3 is not here")


LOCAL = "127.0.0.1"


@contextmanager
def listening(folder: Path, *listeners: tuple[str, str, int]) -> Iterator[list[str]]:
    """Afterwards the list has the senders of VRRP packets."""
    program = payload(listen, listeners)
    program = program.replace(lib_files.LOCK.encode(), bytes(folder / "lock"))
    agent = subprocess.Popen(["sh", "-c", f"exec {COMMAND}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert agent.stdin and agent.stdout
    agent.stdin.write(program)
    agent.stdin.flush()
    assert json.loads(agent.stdout.readline()) == []
    senders: list[str] = []
    try:
        yield senders
    finally:
        output, _ = agent.communicate(timeout=20)
        senders += json.loads(output)
        assert agent.returncode == 0


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def connected(*targets: tuple[Any, ...]) -> list[list[str]]:
    program = payload(client.try_targets, targets)
    done = subprocess.run(["sh", "-c", COMMAND], input=program, capture_output=True, timeout=60, check=True)
    answer: list[list[str]] = json.loads(done.stdout)["answer"]
    return answer


def test_a_server_hears_what_became_of_its_connections(tmp_path: Path) -> None:
    port, closed = free_port(), free_port()
    with listening(tmp_path, (LOCAL, "tcp", port)):
        assert connected(("127.0.0.1", "tcp", port, True), ("127.0.0.1", "tcp", closed, True)) == [
            ["", "127.0.0.1"],
            ["refused", ""],
        ]
    assert connected(("127.0.0.1", "tcp", port, False)) == [["refused", ""]]


def test_datagrams_are_answered_as_datagrams(tmp_path: Path) -> None:
    port = free_port()
    with listening(tmp_path, (LOCAL, "udp", port)):
        assert connected((LOCAL, "udp", port, True), (LOCAL, "tcp", port, True)) == [["", LOCAL], ["refused", ""]]
    assert connected((LOCAL, "udp", port, True)) == [["refused", ""]]


def test_datagrams_that_nobody_answers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client, "TIMEOUT", 0.3)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
        silent.bind((LOCAL, 0))
        assert client.connect(LOCAL, "udp", silent.getsockname()[1], True) == ["timeout", ""]
        assert len(silent.recv(100) + silent.recv(100) + silent.recv(100)) == 3 * len(MARK)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root sends packets of other protocols")
def test_a_server_knows_who_sent_it_vrrp(tmp_path: Path) -> None:
    with listening(tmp_path, (LOCAL, "vrrp", 0)) as senders:
        assert connected(("127.0.0.1", "vrrp", 0, True)) == [["", ""]]
    assert senders == ["127.0.0.1"]
    with listening(tmp_path, (LOCAL, "vrrp", 0)) as senders:
        pass
    assert senders == []


def test_lost_large_packets_are_told_from_lost_connections(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client, "TIMEOUT", 0.3)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        assert client.connect("127.0.0.1", "tcp", silent.getsockname()[1], True) == ["large packets", ""]
        monkeypatch.setattr(client, "TIMEOUT", 20)
        ended = threading.Thread(target=end_connections, args=(silent,))
        ended.start()
        assert client.connect("127.0.0.1", "tcp", silent.getsockname()[1], True) == ["closed", ""]
        ended.join()


def end_connections(server: socket.socket) -> None:
    """Of the one that has waited, and the next."""
    for _ in range(2):
        server.accept()[0].close()


def test_packages_are_looked_up_in_lists_that_are_deleted(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    commands: list[list[str]] = []

    def run(command: list[str], **options: Any) -> subprocess.CompletedProcess[str]:
        commands.append(command)
        output = "E: Unable to locate package haproxy\n" if "install" in command else "W: Failed to fetch\nHit:1\n"
        return subprocess.CompletedProcess(command, 100 * ("install" in command), output)

    monkeypatch.setattr(preflight, "run", run)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    assert preflight.package_error([]) == ""
    assert preflight.package_error(["haproxy"]) == "W: Failed to fetch\nE: Unable to locate package haproxy"
    assert "--simulate" in commands[1]
    assert all(any(str(tmp_path) in word for word in command) for command in commands)
    assert list(tmp_path.iterdir()) == []
