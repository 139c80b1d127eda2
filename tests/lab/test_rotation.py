"""Secrets are replaced on a serving site: no request fails, and the old ones are refused afterwards."""

from __future__ import annotations

import os
import signal
import subprocess
from dataclasses import replace

import pytest

from colonnade.components.app.workers import port
from colonnade.model.authority import Authority
from tests.lab.intruder import certificates
from tests.lab.machines import on
from tests.lab.passwords import file_of, login, rotate, url
from tests.lab.sites import COMMAND, LabSite
from tests.sites import designed

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

TLS, OLD_TLS = "/etc/colonnade/tls", "/root/old-tls"


def ports_signed_by(site: LabSite, folder: str) -> set[str]:
    """Ports of server b that present a certificate of the CAs in the folder.

    New workers alternate between two slots, so a worker's port is given as that of the first slot.
    """
    (app,) = designed("trio").layout.site.apps
    first_slot = {str(port(app, worker, 1)): str(port(app, worker, 0)) for worker in range(1, app.workers + 1)}
    trusted = f"cat {folder}/ca.crt {folder}/*/ca.crt > /tmp/ca.crt"
    ports = "ss -Htln | awk '{print $4}' | grep -v ^127 | sed 's/.*://' | sort -u"
    connect = "timeout 10 openssl s_client -brief -verify_return_error -CAfile /tmp/ca.crt -connect b:$port $starttls"
    verified = f"{connect} < /dev/null 2>&1 | grep -q 'Verification: OK' && echo $port"
    options = "[ $port = 5432 ] && starttls='-starttls postgres' || starttls="
    signed = on(site, "b", f"{trusted}; for port in $({ports}); do {options}; {verified}; done; true").split()
    return {first_slot.get(number, number) for number in signed}


def old_clients_accepted(site: LabSite) -> list[str]:
    """Daemons of server b that accept a client certificate of server a from before the rotation."""
    layout, scripts = designed("trio").layout, list[str]()
    for certificate in layout.certificates_on["a"]:
        if certificate.authority is not Authority.SITE:
            old = replace(certificate, directory=certificate.directory.replace(TLS, OLD_TLS))
            scripts.append(f"({certificates.script(layout, 'b', old)}) | sed 's/^/{old.component}:/'")
    return [daemon for daemon, yes in certificates.accepted(on(site, "a", "\n".join(scripts))).items() if yes]


def test_a_killed_rotation_is_finished_by_a_rerun(trio: LabSite) -> None:
    old = url(trio)
    command = [COMMAND, "secrets", "rotate", "database", "-e", "lab", "--yes"]
    with subprocess.Popen(
        command, cwd=trio.spec.parent, stderr=subprocess.PIPE, text=True, start_new_session=True
    ) as process:
        assert process.stderr
        next(line for line in process.stderr if line.startswith("2/3"))
        os.killpg(process.pid, signal.SIGKILL)
    assert login(trio, old) == login(trio, url(trio)) == "web"
    rotate(trio, "database")
    assert login(trio, old) == "refused"


def test_no_rotation_begins_while_a_server_is_unreachable(trio: LabSite) -> None:
    before = file_of(trio).read_bytes()
    trio.lab("stop", "c")
    done = trio.run("secrets", "rotate", "all", "--secret-key=keep", "-e", "lab", "--yes", check=False)
    trio.lab("start", "c")
    trio.await_verdict()
    assert done.returncode == 4
    assert "they would keep the old secrets" in done.stderr
    assert file_of(trio).read_bytes() == before


def test_the_passwords_of_the_cache_are_replaced_under_load(trio: LabSite) -> None:
    rotate(trio, "cache")
    trio.await_verdict()


@pytest.mark.parametrize("secret", ["ca", "all"])
def test_certificates_of_the_old_ca_are_refused_after_a_rotation_under_load(trio: LabSite, secret: str) -> None:
    trio.await_verdict()
    for server in ("a", "b"):
        on(trio, server, f"rm -rf {OLD_TLS} && cp -a {TLS} {OLD_TLS}")
    old, ports = url(trio), ports_signed_by(trio, TLS)
    rotate(trio, secret, *(["--secret-key=replace"] if secret == "all" else []))
    assert ports_signed_by(trio, TLS) == ports
    assert ports_signed_by(trio, OLD_TLS) == set()
    assert old_clients_accepted(trio) == []
    assert login(trio, old) == ("refused" if secret == "all" else "web")
    trio.await_verdict()
    trio.run("plan", "-e", "lab", "--exit-code")
