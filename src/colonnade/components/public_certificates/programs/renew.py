#!/usr/bin/python3 -I
# managed by colonnade: change colonnade.toml and apply, not this file
"""Renews the certificates that browsers trust, and gives them to HAProxy without a reload.

All load balancers derive the same private key for a name. So a certificate that one of them has ordered is good on
each, and a TLS handshake is enough to get it from there. One is ordered only if no balancer has a newer one.

- `renew` installs or orders what is due. A timer starts it every hour.
- `renew neighbours` orders nothing. It runs before HAProxy starts, after a boot.
"""

from __future__ import annotations

import hmac
import json
import os
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
from base64 import urlsafe_b64encode
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from http.client import HTTPException
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

HERE = os.path.dirname(os.path.abspath(__file__))
# Seconds that each load balancer leaves to the one before it, before it orders a certificate of its own.
TURN = 20
# For a wildcard: a new DNS record has to reach all name servers first.
DNS_TURN = 300
HOUR, DAY = 3600, 86400
# A new private key each month.
MONTH = 30 * DAY
# Order of the P-256 group, SEC 2.
P256_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551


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


class Balancer:
    """This load balancer, as settings.json describes it."""

    def __init__(self) -> None:
        with open(f"{HERE}/settings.json") as file:
            settings = json.load(file)
        self.names: list[str] = settings["names"]
        self.folder: str = settings["folder"]
        self.neighbours: list[str] = settings["neighbours"]
        self.rank: int = settings["rank"]
        self.haproxy: str = settings["haproxy"]
        self.directory: str = settings["directory"]
        self.ca: str | None = settings["ca"]
        with open(f"{os.environ['CREDENTIALS_DIRECTORY']}/seed", "rb") as file:
            self.seed = file.read()
        with open(settings["placeholder"], "rb") as file:
            self.placeholder = parse(file.read())

    def path(self, name: str, kind: str) -> str:
        return f"{self.folder}/{name.replace('*', '_')}.{kind}"

    def current(self, name: str) -> Certificate | None:
        """What HAProxy has for the name. A certificate of the site's own CA stands in until there is another."""
        path = self.path(name, "pem")
        if os.path.exists(path):
            with open(path, "rb") as file:
                current = parse(file.read())
            if current.issuer != self.placeholder.issuer:
                return current
            if current == self.placeholder:
                return None
        self.install(name, self.placeholder)
        return None

    def newest(self, name: str, current: Certificate | None) -> Certificate | None:
        """Where several load balancers have ordered at the same time, all end with the same certificate."""
        for address in self.neighbours:
            theirs = self.certificate(name, served_chain(address, name))
            if theirs and (current is None or theirs.age > current.age):
                print(f"{name}: certificate of {address}, until {time.ctime(theirs.end)}")
                self.install(name, theirs)
                current = theirs
        return current

    def certificate(self, name: str, chain: list[x509.Certificate]) -> Certificate | None:
        """The chain with its private key, if it is one that the load balancers derive, and the certificate is valid."""
        # A CA dates a certificate back by an hour, perhaps into the month before.
        for offset in (0, DAY):
            if chain:
                key = self.private_key(name, chain[0].not_valid_before_utc.timestamp() + offset)
                certificate = Certificate(chain, key)
                if key.public_key() == chain[0].public_key() and certificate.is_valid():
                    return certificate
        return None

    def private_key(self, name: str, moment: float) -> ec.EllipticCurvePrivateKey:
        """The CA is part of it: with another CA, all certificates are replaced at once."""
        purpose = f"{self.directory} {name} {int(moment // MONTH)}"
        value = int.from_bytes(hmac.digest(self.seed, purpose.encode(), "sha384"), "big")
        return ec.derive_private_key(value % (P256_ORDER - 1) + 1, ec.SECP256R1())

    def advice(self, name: str, certificate: Certificate) -> dict[str, Any]:
        """What the CA last said about this certificate: when to renew it, and when to ask again."""
        with suppress(OSError, ValueError), open(self.path(name, "advice")) as file:
            advice: dict[str, Any] = json.load(file)
            if advice["certificate"] == certificate.identifier:
                return advice
        return {"renewal": certificate.renewal, "ask_at": 0}

    def ask_advice(self, name: str, certificate: Certificate) -> None:
        """ARI (RFC 9773). A CA asks for an early renewal when it revokes a certificate."""
        if not certificate.identifier or time.time() < self.advice(name, certificate)["ask_at"]:
            return
        try:
            if not (url := fetch(self.directory, self.ca)[0].get("renewalInfo")):
                return
            answer, wait = fetch(f"{url.rstrip('/')}/{certificate.identifier}", self.ca)
            start, end = (
                datetime.fromisoformat(answer["suggestedWindow"][key]).timestamp() for key in ("start", "end")
            )
        except (OSError, HTTPException, ValueError, LookupError, TypeError, AttributeError) as error:
            print(f"{name}: no renewal information from the CA: {error}")
            return
        if start < end:
            # Anywhere in the window, but the same on all load balancers.
            renewal = start + (end - start) * (certificate.chain[0].serial_number % 1000) / 1000
            advice = {"certificate": certificate.identifier, "renewal": renewal, "ask_at": time.time() + min(wait, DAY)}
            write(self.path(name, "advice"), json.dumps(advice))

    def renewal(self, name: str, certificate: Certificate) -> float:
        """The CA can make it earlier. Not on the first day: a wrong answer would use up its limit of orders."""
        advised: float = self.advice(name, certificate)["renewal"]
        return min(certificate.renewal, max(advised, certificate.start + DAY))

    def order(self, name: str) -> Certificate | None:
        key = self.private_key(name, time.time())
        request = x509.CertificateSigningRequestBuilder(x509.Name([]))
        request = request.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
        text = request.sign(key, SHA256()).public_bytes(Encoding.PEM)
        ordered = subprocess.run([f"{HERE}/order", name, self.path(name, "error")], input=text, stdout=subprocess.PIPE)
        if ordered.returncode:
            return None
        new = Certificate(x509.load_pem_x509_certificates(ordered.stdout), key)
        print(f"{name}: new certificate, until {time.ctime(new.end)}")
        self.install(name, new)
        return new

    def install(self, name: str, certificate: Certificate) -> None:
        """In the file for HAProxy's next start, and in the running HAProxy."""
        path, text = self.path(name, "pem"), certificate.pem().decode()
        write(path, text)
        try:
            self.send(f"set ssl cert {path} <<\n{text}")
            answer = self.send(f"commit ssl cert {path}")
        except OSError:
            return  # It is not running, and reads the file at its start.
        if "Success" not in answer:
            print(f"{name}: HAProxy refuses the certificate: {answer}")

    def describe(self, name: str, certificate: Certificate | None) -> dict[str, Any]:
        """For `status`: with what the CA has refused since the last certificate."""
        state: dict[str, Any] = {"start": 0, "end": 0}
        if certificate:
            state = {"issuer": certificate.issuer, "start": certificate.start, "end": certificate.end}
            state["renewal"] = self.renewal(name, certificate)
            if certificate.is_valid() and not self.certificate(name, certificate.chain):
                state["former_key"] = True
        if os.path.exists(self.path(name, "error")):
            with open(self.path(name, "error")) as file:
                state["error"] = json.load(file)["error"]
        return state

    def send(self, command: str) -> str:
        with socket.socket(socket.AF_UNIX) as haproxy:
            haproxy.settimeout(10)
            haproxy.connect(self.haproxy)
            haproxy.sendall(command.encode() + b"\n")
            return b"".join(iter(lambda: haproxy.recv(65536), b"")).decode().strip()


def main() -> None:
    balancer, known = Balancer(), {}
    for name in balancer.names:
        certificate = balancer.newest(name, balancer.current(name))
        if sys.argv[1:] != ["neighbours"]:
            certificate = renew(balancer, name, certificate)
        known[name] = certificate
    state = {name: balancer.describe(name, certificate) for name, certificate in known.items()}
    write(f"{balancer.folder}/state.json", json.dumps(state))


def renew(balancer: Balancer, name: str, certificate: Certificate | None) -> Certificate | None:
    """The certificate of the name; None while there is only the site's own. One of another CA is replaced at once."""
    turn = DNS_TURN if name.startswith("*") else TURN
    if certificate and not is_due(balancer, name, certificate):
        balancer.ask_advice(name, certificate)
    deadline = time.monotonic() + balancer.rank * turn
    while certificate is None or is_due(balancer, name, certificate):
        if time.monotonic() >= deadline:
            return balancer.order(name) or certificate
        time.sleep(2)
        certificate = balancer.newest(name, certificate)
    return certificate


def is_due(balancer: Balancer, name: str, certificate: Certificate) -> bool:
    return time.time() > balancer.renewal(name, certificate) or not balancer.certificate(name, certificate.chain)


def fetch(url: str, ca: str | None) -> tuple[Any, int]:
    """The CA's answer, and the seconds for which it holds."""
    request = urllib.request.Request(url, headers={"User-Agent": "colonnade"})  # noqa: S310 - the CA's
    trust = ssl.create_default_context(cafile=ca)
    with urllib.request.urlopen(request, timeout=10, context=trust) as answer:  # noqa: S310
        wait = answer.headers.get("Retry-After", "")
        return json.load(answer), int(wait) if wait.isdecimal() else 6 * HOUR


def parse(text: bytes) -> Certificate:
    key = load_pem_private_key(text, None)
    if not isinstance(key, ec.EllipticCurvePrivateKey):
        raise TypeError("not a key of colonnade's")
    return Certificate(x509.load_pem_x509_certificates(text), key)


def served_chain(address: str, name: str) -> list[x509.Certificate]:
    """The handshake proves that the neighbour has the private key, which only load balancers can derive."""
    host = f"[{address}]" if ":" in address else address
    command = ["openssl", "s_client", "-connect", f"{host}:443", "-servername", name, "-showcerts"]
    try:
        output = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=5).stdout
        return x509.load_pem_x509_certificates(output)
    except (subprocess.TimeoutExpired, ValueError):
        return []


def write(path: str, text: str) -> None:
    descriptor = os.open(f"{path}.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o640)
    with open(descriptor, "w") as file:
        file.write(text)
        # HAProxy would not start with a certificate that a power cut has left empty.
        file.flush()
        os.fsync(descriptor)
    os.replace(f"{path}.new", path)


if __name__ == "__main__":
    main()
