"""`alerts test` with Debian's Alertmanager, against receivers on loopback that accept, refuse or are silent."""

from __future__ import annotations

import asyncio
import json
import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Sink

from colonnade.components.alertmanager.options import AlertsOptions, SmtpTable
from colonnade.components.alertmanager.routing import TEMPLATES
from colonnade.operations import try_alerts
from colonnade.remote.agent import COMMAND, payload
from tests.golden.test_accepted import root as root  # the image
from tests.golden.test_receivers import CONTAINER
from tests.lab.backups.storage import write_certificate
from tests.lab.receivers import receiving
from tests.sites import VAULT, design_of, example, file_of, with_options

pytestmark = pytest.mark.lab

SMTP, HTTP = 12526, 18126


@pytest.fixture
def send(root: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """The errors by receiver. Alertmanager trusts `storage.pem`."""
    write_certificate(tmp_path, "127.0.0.1")

    def run(options: AlertsOptions, slack: str = "") -> list[tuple[str, str]]:
        design = design_of(with_options(example("trio"), options), replace(VAULT, values=(("SLACK", slack),)))
        (tmp_path / "messages").write_text(file_of(design, "a", TEMPLATES))
        files = (f"--bind-ro={tmp_path}/messages:{TEMPLATES}", f"--bind-ro={tmp_path}/storage.pem:/ca.pem")

        async def ask(remote: Any, step: Any, **request: Any) -> Any:
            words = [*CONTAINER, *files, "--setenv=SSL_CERT_FILE=/ca.pem", "-D", str(root), "sh", "-c", COMMAND]
            output = await asyncio.to_thread(subprocess.check_output, words, input=payload(step, **request))
            return json.loads(output)["answer"]

        monkeypatch.setattr(try_alerts, "ask", ask)
        return [(it.receiver, it.error) for it in asyncio.run(try_alerts.send_test_alert(design.layout, None))]

    return run


def mail(port: int, **more: Any) -> dict[str, Any]:
    return {"email": "ops@example.com", "smtp": SmtpTable(host=f"127.0.0.1:{port}", sender="a@example.com", **more)}


@contextmanager
def answering() -> Iterator[str]:
    """Its URL. The path is the status of its answer."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(int(self.path.split("/")[1]))
            self.end_headers()
            self.wfile.write(f"no hook at http://{self.headers['Host']}{self.path}".encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_each_receiver_gets_one_alert(send: Any) -> None:
    url = f"http://127.0.0.1:{HTTP}"
    with receiving("127.0.0.1", SMTP, HTTP) as received:
        answers = send(AlertsOptions(**mail(SMTP, starttls=False), webhook=url, watchdog=url))
    assert answers == [("email ops@example.com", ""), ("webhook 127.0.0.1", ""), ("watchdog 127.0.0.1", "")]
    assert received.subjects() == ["[trio] test alert"]
    assert received.alerts("firing") == [("AlertsTest", "")] * 2


def test_the_url_of_a_webhook_can_be_a_secret(send: Any) -> None:
    options = AlertsOptions(webhook="SLACK", watchdog="SLACK")
    assert options.secrets == ((("webhook",), "SLACK"), (("watchdog",), "SLACK"))
    with receiving("127.0.0.1", SMTP, HTTP) as received:
        assert send(options, f"http://127.0.0.1:{HTTP}") == [("webhook SLACK", ""), ("watchdog SLACK", "")]
    assert received.alerts("firing") == [("AlertsTest", "")] * 2
    with answering() as url:
        answers = str(send(options, f"{url}/404/s3cret"))
    assert "404" in answers
    assert "s3cret" not in answers


def test_each_refusal_is_repeated_without_tokens(send: Any) -> None:
    with answering() as url, receiving("127.0.0.1", SMTP, HTTP), socket.create_server(("127.0.0.1", 0)) as silent:
        webhooks = (f"{url}/404/s3cret", f"{url}/503", f"http://127.0.0.1:{silent.getsockname()[1]}")
        answers = send(AlertsOptions(**mail(SMTP), webhook=webhooks, slack="SLACK"), f"{url}/403/s3cret")
    expected = ("STARTTLS", "404: no hook at …", "503", "no answer in 30 s", "403")
    for words, (_, error) in zip(expected, answers, strict=True):
        assert words in error
    assert "s3cret" not in repr(answers)


def test_mail_on_port_465_has_tls_from_the_start(send: Any, tmp_path: Path) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "storage.pem", tmp_path / "storage.key")
    server = Controller(Sink(), hostname="127.0.0.1", port=465, ssl_context=context)
    server.start()
    try:
        assert send(AlertsOptions(**mail(465))) == [("email ops@example.com", "")]
    finally:
        server.stop()
