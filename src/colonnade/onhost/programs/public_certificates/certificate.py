"""A certificate that browsers trust, with its key, and how it gets to the disk and into a running HAProxy."""

from __future__ import annotations

import fcntl
import os
import socket
import time
from base64 import urlsafe_b64encode
from dataclasses import dataclass, field

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

HOUR, DAY = 3600, 86400


@dataclass(frozen=True)
class Certificate:
    chain: list[x509.Certificate]
    key: ec.EllipticCurvePrivateKey = field(compare=False, repr=False)

    @property
    def start(self) -> float:
        return self.chain[0].not_valid_before_utc.timestamp()

    @property
    def end(self) -> float:
        return self.chain[0].not_valid_after_utc.timestamp()

    @property
    def issuer(self) -> str:
        return self.chain[0].issuer.rfc4514_string()

    @property
    def age(self) -> tuple[float, int]:
        """Newest by its start, not by its end: one of six days replaces one of ninety."""
        return self.start, self.chain[0].serial_number

    def is_valid(self) -> bool:
        return self.start <= time.time() < self.end

    @property
    def renewal(self) -> float:
        """After two thirds of its life, or half of a short one, as Let's Encrypt recommends."""
        life = self.end - self.start
        return self.end - life / (2 if DAY < life < 10 * DAY else 3)

    @property
    def identifier(self) -> str:
        """By which the CA is asked about it (RFC 9773, 4.1). Empty if it does not name the CA's key."""
        extensions = (extension.value for extension in self.chain[0].extensions)
        key = next(
            (value.key_identifier for value in extensions if isinstance(value, x509.AuthorityKeyIdentifier)), None
        )
        if not key:
            return ""
        serial = self.chain[0].serial_number
        parts = (key, serial.to_bytes(serial.bit_length() // 8 + 1, "big", signed=True))
        return ".".join(urlsafe_b64encode(part).decode().rstrip("=") for part in parts)

    def pem(self) -> bytes:
        key = self.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        return b"".join(link.public_bytes(Encoding.PEM) for link in self.chain) + key


def parse(text: bytes) -> Certificate:
    key = load_pem_private_key(text, None)
    if not isinstance(key, ec.EllipticCurvePrivateKey):
        raise TypeError("not a key of colonnade's")
    return Certificate(x509.load_pem_x509_certificates(text), key)


def write(path: str, text: str, mode: int = 0o640) -> None:
    descriptor = os.open(f"{path}.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
    with open(descriptor, "w") as file:
        file.write(text)
        # HAProxy would not start with a certificate that a power cut has left empty.
        file.flush()
        os.fsync(descriptor)
    os.replace(f"{path}.new", path)


def ask_haproxy(admin_socket: str, command: str) -> str:
    """Returns HAProxy's answer. Raises OSError if it does not run."""
    with socket.socket(socket.AF_UNIX) as haproxy:
        haproxy.settimeout(10)
        haproxy.connect(admin_socket)
        haproxy.sendall(command.encode() + b"\n")
        return b"".join(iter(lambda: haproxy.recv(65536), b"")).decode().strip()


def set_certificate(admin_socket: str, path: str, text: str) -> str:
    """Replaces what HAProxy has read from the path. Returns its refusal, or an empty text."""
    # HAProxy has one transaction for all its certificates, and two programs change them.
    lock = os.open(os.path.dirname(admin_socket), os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for line in ask_haproxy(admin_socket, "show ssl cert").splitlines():
            if line.startswith("*"):
                ask_haproxy(admin_socket, f"abort ssl cert {line[1:]}")
        ask_haproxy(admin_socket, f"set ssl cert {path} <<\n{text}")
        answer = ask_haproxy(admin_socket, f"commit ssl cert {path}")
    finally:
        os.close(lock)
    return "" if "Success" in answer else answer or "no answer"
