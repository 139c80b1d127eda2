"""The agent asks Patroni itself. A late answer is unknown, and a refusal is down."""

from __future__ import annotations

import json
import socket
import ssl

import pytest

from colonnade.components.patroni.probes import read_member
from colonnade.model.probe import Output, Probe, Status
from colonnade.observe.run_probes import as_reading
from colonnade.onhost.lib import patroni
from colonnade.onhost.steps import patroni_probe
from colonnade.onhost.steps.patroni_probe import question, run_with_patroni


@pytest.mark.parametrize(("state", "progress"), [("running", ""), ("starting", "copies\n")])
def test_a_member_that_does_not_run_adds_its_progress(monkeypatch, state, progress):
    monkeypatch.setattr(patroni_probe, "ask_patroni", lambda *_: {"state": state})
    outputs = run_with_patroni([question("url", "ca", 2, "echo copies; false"), "echo other"], 20)
    assert outputs == [(0, f"{json.dumps({'state': state})}\n{progress}"), (0, "other\n")]


def test_a_silent_patroni_is_unknown_and_a_closed_port_is_down(monkeypatch):
    monkeypatch.setattr(patroni, "trusting", lambda _: ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))

    def read(port):
        command = question(f"https://127.0.0.1:{port}/patroni", "ca", 1, "echo copies")
        (output,) = run_with_patroni([command], 20)
        reading = as_reading(Probe("patroni", "member", command, read_member), Output(*output))
        return reading.status, reading.is_late, reading.facts.progress

    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        assert read(listener.getsockname()[1]) == (Status.DOWN, False, "copies")
        listener.listen()
        assert read(listener.getsockname()[1]) == (Status.UNKNOWN, True, None)


def test_a_server_without_certificates_has_no_answer(tmp_path):
    assert run_with_patroni([question("https://127.0.0.1:1/patroni", str(tmp_path / "ca"), 10)], 20) == [(1, "\n")]
