"""When a load balancer asks a CA again: after a refused nonce, a refused order, or an outage."""

from __future__ import annotations

import json
import os
import socket
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest
import requests
from acme import errors, messages
from acme.client import ClientNetwork

from colonnade.components.public_certificates import ROOT, SETTINGS
from colonnade.components.public_certificates.names import account_key
from colonnade.components.shared.private_keys import as_pem
from colonnade.onhost.programs.public_certificates.order import NONCES, reason, retried, was_refused
from tests.sites import LETSENCRYPT, VAULT, design_of, example, file_of, install_program, with_options

TIMER = {"HOURLY": "true"}


def refusal(code: str) -> messages.Error:
    return messages.Error.with_code(code, detail=f"{code} for the test")


def attempts(refused: int, code: str) -> tuple[list[int], Callable[[], str]]:
    made: list[int] = []

    def attempt() -> str:
        made.append(1)
        if len(made) <= refused:
            raise refusal(code)
        return "chain"

    return made, attempt


def test_an_order_is_repeated_while_the_ca_refuses_its_nonces() -> None:
    made, attempt = attempts(NONCES - 1, "badNonce")
    assert retried(attempt) == "chain"
    assert len(made) == NONCES


def test_a_ca_that_refuses_every_nonce_is_left_in_peace() -> None:
    made, attempt = attempts(99, "badNonce")
    with pytest.raises(messages.Error, match="badNonce"):
        retried(attempt)
    assert len(made) == NONCES


def test_any_other_refusal_counts_at_once() -> None:
    made, attempt = attempts(99, "rateLimited")
    with pytest.raises(messages.Error, match="rateLimited"):
        retried(attempt)
    assert len(made) == 1


@pytest.mark.parametrize(("code", "counts"), [("caa", True), ("serverInternal", False)])
def test_an_order_that_fails_after_its_finalization_has_the_cas_reason(code, counts):
    error = errors.IssuanceError(refusal(code))
    assert (reason(error), was_refused(error, 0)) == (f"{code} for the test", counts)


@dataclass
class Authority:
    """Refuses all that it is asked."""

    folder: Path
    status: int = 403
    code: str = "unauthorized"
    headers: dict[str, str] = field(default_factory=dict)
    requests: int = 0

    def is_asked(self, **variables: str) -> bool:
        """By one run of the program."""
        before, environment = self.requests, {"CREDENTIALS_DIRECTORY": str(self.folder), **variables}
        command = [self.folder / "order", "shop.example.com", self.folder / "error"]
        done = subprocess.run(command, env=environment, input="", capture_output=True, text=True)
        assert done.returncode == 1 and done.stderr.startswith("shop.example.com: no "), done.stderr
        return self.requests > before


@pytest.fixture
def authority(tmp_path: Path) -> Iterator[Authority]:
    ca = Authority(tmp_path)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            ca.requests += 1
            self.send_response(ca.status)
            for name, value in ca.headers.items():
                self.send_header(name, value)
            self.end_headers()
            if ca.status < 500:
                self.wfile.write(json.dumps({"type": f"urn:ietf:params:acme:error:{ca.code}", "detail": "no"}).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        install_program(design_of(with_options(example("trio"), LETSENCRYPT)), "a", f"{ROOT}/order", tmp_path)
        (tmp_path / "account.pem").write_text(as_pem(account_key(VAULT, LETSENCRYPT)))
        settings = {"directory": f"http://127.0.0.1:{server.server_port}", "ca": None, "profile": None}
        (tmp_path / "settings.json").write_text(json.dumps(settings))
        os.utime(tmp_path / "settings.json", (0, 0))
        yield ca
        server.shutdown()


@pytest.mark.slow
def test_after_a_refusal_the_timer_waits_and_an_operator_does_not(authority: Authority) -> None:
    assert authority.is_asked(**TIMER)
    assert not authority.is_asked(**TIMER)
    authority.headers = {"Retry-After": "600"}
    assert authority.is_asked()
    assert not authority.is_asked()


@pytest.mark.slow
def test_a_rate_limit_is_a_pause_and_no_refusal(authority):
    authority.status, authority.code, authority.headers = 429, "rateLimited", {"Retry-After": "36"}
    assert authority.is_asked(**TIMER)
    state = json.loads((authority.folder / "error").read_text())
    assert (state["failures"], state["retry_at"]) == (0, state["allowed_at"])
    assert not authority.is_asked(**TIMER)


@pytest.mark.slow
def test_a_ca_that_is_down_has_refused_nothing(authority: Authority) -> None:
    authority.status = 503
    assert authority.is_asked(**TIMER)
    assert authority.is_asked(**TIMER)


@pytest.mark.slow
def test_renew_finds_its_settings_and_order_beside_its_launcher(authority):
    design, folder = design_of(with_options(example("trio"), LETSENCRYPT)), authority.folder
    renew, metrics = (install_program(design, "a", f"{ROOT}/{name}", folder) for name in ("renew", "metrics"))
    settings = json.loads(file_of(design, "a", SETTINGS)) | json.loads((folder / "settings.json").read_text())
    (folder / "own").write_text(file_of(design, "a", settings["placeholder"]))
    (folder / "seed").write_text("seed")
    settings |= {"folder": str(folder), "placeholder": f"{folder}/own", "haproxy": f"{folder}/none", "neighbours": []}
    (folder / "settings.json").write_text(json.dumps(settings))
    subprocess.run([renew], env={"CREDENTIALS_DIRECTORY": folder}, check=True)
    subprocess.run([metrics, folder / "state.json", folder / "metrics.prom"], check=True)
    assert authority.requests == len(settings["names"])
    assert (folder / "metrics.prom").read_text().endswith(',issuer="",error="no"} 1\n')


def test_a_ca_that_takes_no_connection_has_refused_nothing():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        network = ClientNetwork(None)
        network.session.trust_env = False
        # Which of the two the client raises depends on the wording of urllib3's message.
        with pytest.raises((ValueError, requests.ConnectionError)) as raised:
            network.get(f"https://127.0.0.1:{closed.getsockname()[1]}/dir")
    assert not was_refused(raised.value, 0)
