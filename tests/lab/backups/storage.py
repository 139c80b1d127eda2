"""A storage that speaks S3 over TLS on this computer, and can fall silent."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from colonnade.components.shared.private_keys import as_pem

PORT = 9443
APPLICATION = """from moto.server import DomainDispatcherApplication, create_backend_app
app = DomainDispatcherApplication(create_backend_app)
"""


@dataclass(frozen=True)
class Storage:
    endpoint: str
    """Its host and port."""
    group: int
    """Of its processes."""

    @contextmanager
    def silent(self) -> Iterator[None]:
        """It takes connections and answers none."""
        os.killpg(self.group, signal.SIGSTOP)
        try:
            yield
        finally:
            os.killpg(self.group, signal.SIGCONT)


@contextmanager
def storage(folder: Path, host: str, bucket: str) -> Iterator[Storage]:
    """With an empty bucket. The certificate of its CA is `storage.pem` in the folder."""
    write_certificate(folder, host)
    (folder / "storage.py").write_text(APPLICATION)
    tls = ["--certfile", str(folder / "storage.pem"), "--keyfile", str(folder / "storage.key")]
    # moto's own server ends TLS connections without a word, which pgBackRest takes for an attack.
    uv = [str(Path(sys.executable).with_name("uv")), "tool", "run", "--from", "gunicorn", "--with", "moto[server]"]
    # A worker that is silent for longer would be replaced, and the buckets are in its memory.
    forever = ["--timeout", "0"]
    options = ["--chdir", str(folder), "--threads", "8", *forever, *tls, "-b", f"{host}:{PORT}"]
    command = [*uv, "gunicorn", *options, "storage:app"]
    with subprocess.Popen(command, start_new_session=True, stderr=subprocess.DEVNULL) as server:
        try:
            made = ["curl", "-sfk", "--retry", "60", "--retry-connrefused", "--retry-delay", "1", "-X", "PUT"]
            subprocess.run([*made, f"https://{host}:{PORT}/{bucket}"], check=True, capture_output=True)
            yield Storage(f"{host}:{PORT}", server.pid)
        finally:
            os.killpg(server.pid, signal.SIGTERM)


def write_certificate(folder: Path, host: str) -> None:
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, host)])
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(days=1), now + timedelta(days=9))
    # pgBackRest compares names as text, addresses too. JuiceFS wants an address to be one.
    names = x509.SubjectAlternativeName([x509.DNSName(host), x509.IPAddress(ip_address(host))])
    builder = builder.add_extension(names, critical=False)
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    (folder / "storage.pem").write_bytes(builder.sign(key, SHA256()).public_bytes(Encoding.PEM))
    (folder / "storage.key").write_text(as_pem(key))
