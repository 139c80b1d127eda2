"""The real rsyslog and Prometheus with a server's files, and receivers on a loopback device of their own."""

from __future__ import annotations

import os
import subprocess
from contextlib import contextmanager
from dataclasses import replace

import pytest

from colonnade.cli.common.session import Session
from colonnade.cli.lab import packages
from colonnade.components.forwarding import logs
from colonnade.components.forwarding.options import ForwardOptions
from colonnade.components.nginx.api import ACCESS_LOG
from colonnade.lab import image
from colonnade.lab.host import environment
from colonnade.model.resources import File
from colonnade.spec import load
from tests.golden.running_server import SITE
from tests.golden.test_accepted import CONTAINER
from tests.lab.observing.receivers import LOGS_PORT, METRICS_PORT, Receivers, context_of, new_ca
from tests.lab.waiting import until
from tests.lua.conftest import own_network  # noqa: F401
from tests.sites import VAULT, design_of

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900), pytest.mark.usefixtures("own_network")]
HOST, KEY, CA = "receiver.example.com", "a secret: key", new_ca()
FORWARD = f"""
apps.web = {{ path = ".", command = "serve" }}
forward.logs = {{ host = "{HOST}:{LOGS_PORT}", ca = "ca.pem" }}

[forward.metrics]
url = "https://{HOST}:{METRICS_PORT}/write"
ca = "ca.pem"
headers = {{ X-Scope-OrgID = "shop" }}
secret_headers = {{ X-Api-Key = "METRICS_KEY" }}
"""
REQUESTS = f'n=0; while sleep 0.2; do echo "request $((n += 1))." >>{ACCESS_LOG.path}; done'
RSYSLOG = f"""mkdir -p {logs.STATE} $(dirname {ACCESS_LOG.path}); ({REQUESTS}) &
    rsyslogd -N1 -f {logs.CONFIG}; rsyslogd -n -iNONE -f {logs.CONFIG}"""


@pytest.fixture(scope="module")
def loaded(tmp_path_factory):
    folder = tmp_path_factory.mktemp("spec")
    (folder / "ca.pem").write_text(CA.ca_certs)
    (folder / "colonnade.toml").write_text(SITE + FORWARD)
    return load(folder / "colonnade.toml")


@pytest.fixture(scope="module")
def design(loaded):
    return design_of(loaded.site, replace(VAULT, values=(("METRICS_KEY", KEY),)))


@pytest.fixture(scope="module")
def root(loaded, design):
    if os.geteuid() != 0:
        pytest.skip("the image needs root")
    return image.ensure(packages(Session(loaded, design.layout.vault)), print)


@pytest.fixture
def receivers(own_network, tmp_path):  # noqa: F811
    """Only a client that sends their name gets their certificate."""
    own, other = context_of(CA, HOST, tmp_path), context_of(CA, "other.example.com", tmp_path)
    other.sni_callback = lambda client, name, _: setattr(client, "context", own if name == HOST else other)
    started = Receivers("127.0.0.1", CA, other)
    started.start()
    yield started
    started.stop()


@pytest.fixture
def run(root, design, tmp_path):
    """Runs a script beside the server's files, as long as the context lasts."""
    for _, file in design.servers["a"].all(File):
        if file.path.startswith((logs.ROOT, "/etc/prometheus/", "/etc/colonnade/tls/")):
            path = tmp_path / file.path.lstrip("/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(file.content)
    words = [word for word in CONTAINER if word != "--private-network"]

    @contextmanager
    def running(script):
        script = f"set -e; cp -r /payloads/etc /; echo 127.0.0.1 {HOST} >>/etc/hosts; {script}"
        command = [*words, f"--directory={root}", f"--bind-ro={tmp_path}:/payloads", "/bin/sh", "-c", script]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=environment()) as process:
            try:
                yield process
            finally:
                process.terminate()

    return running


def certificate_problem(run, design):
    with run(logs.certificate_check(design.layout.site.option(ForwardOptions).logs)) as process:
        return process.stdout.read()


def test_logs_reach_a_receiver_that_needs_its_name_also_after_its_restart(run, design, receivers):
    with run(RSYSLOG):
        until(lambda: bool(receivers.lines_with("nginx-access")), "no line has arrived", 90)
        receivers.stop()
        receivers.lines.clear()
        receivers.start()
        until(lambda: len(receivers.lines_with("nginx-access")) > 3, "no line has arrived after the restart", 90)
    assert certificate_problem(run, design) == ""


@pytest.mark.parametrize(("flaw", "reason"), [("CA", "issuer"), ("name", "hostname mismatch")])
def test_a_wrong_certificate_gets_no_line_and_doctor_says_why(run, design, receivers, tmp_path, flaw, reason):
    receivers.context = context_of(*((new_ca(), HOST) if flaw == "CA" else (CA, "other.example.com")), tmp_path)
    with run(RSYSLOG):
        until(lambda: len(receivers.connections) >= 2, "rsyslog does not try", 90)
    assert receivers.lines == []
    assert reason in certificate_problem(run, design)


def test_metrics_have_their_headers_and_are_sent_again_after_429(run, design, receivers):
    receivers.refusals = 2
    with run("cd /tmp; prometheus --config.file=/etc/prometheus/prometheus.yml --log.level=error"):
        until(lambda: len(receivers.refused) == 2, "no metrics have arrived", 120)
        until(lambda: set(receivers.refused) <= {body for _, body in receivers.writes}, "samples were dropped", 60)
    assert {(sent["x-scope-orgid"], sent["x-api-key"]) for sent in receivers.headers} == {("shop", KEY)}
    assert [(file.secret, file.mode) for _, file in design.servers["a"].all(File) if KEY in file.content] == [
        (True, 0o640)
    ]
