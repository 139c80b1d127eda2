"""How the programs of a database server reach etcd and Patroni. Each program that imports this module gets a copy."""

from __future__ import annotations

import json
import socket
import ssl
import subprocess
from binascii import a2b_base64, b2a_base64
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from threading import Timer
from time import monotonic
from typing import NamedTuple
from urllib.parse import urlsplit

# What a command, a daemon or an unreadable answer raises.
FAILURES = (subprocess.SubprocessError, OSError, ValueError)
# etcd's code for a revision that it has compacted.
OUT_OF_RANGE = 11
ETCD_SECONDS = 3


class Key(NamedTuple):
    """A key of etcd, with the revisions of its last change and of its creation."""

    value: str = ""
    changed: int = 0
    created: int = 0

    @property
    def record(self) -> dict:
        return dict(json.loads(self.value or "{}"))


ABSENT = Key()


class Cluster:
    """Patroni's REST API and etcd's JSON gateway: a database server may have no etcdctl."""

    def __init__(self, settings: dict) -> None:
        self.server, self.site, self.url = settings["server"], settings["site"], settings["url"]
        self.etcd_urls, self.paths = list(settings["etcd"]), settings["paths"]
        self.prefix = f"/service/{self.site}/"

    def ask(self, url: str, seconds: int = 5) -> dict:
        """Return the answer of a Patroni, also if its status is 503."""
        return fetch(url, seconds, trusting(self.paths["ca"]))

    def patroni_keys(self, revision: int = 0) -> dict[str, Key]:
        """Return Patroni's keys as they are, or as they were at a revision. Empty if etcd has compacted that one."""
        return self.keys(self.prefix, revision)

    def keys(self, prefix: str, revision: int = 0) -> dict[str, Key]:
        answer = self.etcd("range", key=encode(prefix), range_end=encode(f"{prefix}~"), revision=revision)
        return {
            decode(entry["key"]).removeprefix(prefix): Key(
                decode(entry.get("value", "")), int(entry["mod_revision"]), int(entry["create_revision"])
            )
            for entry in answer.get("kvs", [])
        }

    def replace_sync(self, value: str, sync: Key, leader: Key) -> bool:
        """Write /sync, unless /sync or the leader key has changed since it was read."""
        sync_name, leader_name = encode(f"{self.prefix}sync"), encode(f"{self.prefix}leader")
        compare = [
            {"key": name, "target": "MOD", "mod_revision": key.changed}
            for name, key in ((sync_name, sync), (leader_name, leader))
        ]
        put = {"request_put": {"key": sync_name, "value": encode(value)}}
        return bool(self.etcd("txn", compare=compare, success=[put]).get("succeeded"))

    def etcd(self, call: str, **request: object) -> dict:
        """Send the request to the first member that answers. Raises OSError if none does."""
        tls = trusting(self.paths["etcd_ca"])
        tls.load_cert_chain(self.paths["certificate"], self.paths["key"])
        for _ in range(len(self.etcd_urls)):
            with suppress(*FAILURES):
                answer = fetch(f"{self.etcd_urls[0]}/v3/kv/{call}", ETCD_SECONDS, tls, json.dumps(request))
                if "header" in answer or answer.get("code") == OUT_OF_RANGE:
                    return answer
            # The next request does not wait for this member again.
            self.etcd_urls.append(self.etcd_urls.pop(0))
        raise OSError("no majority of etcd answers")


def trusting(ca: str) -> ssl.SSLContext:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.load_verify_locations(ca)
    return tls


def fetch(url: str, seconds: int, tls: ssl.SSLContext, body: str | None = None) -> dict:
    """Return the JSON of the answer, whatever its status. Raises OSError unless all of it arrives within `seconds`."""
    parts, deadline = urlsplit(url), monotonic() + seconds
    try:
        with closing(HTTPConnection(parts.netloc, timeout=seconds)) as connection:
            connection.connect()
            with connection.sock as plain, ending(plain, deadline):
                # TLS takes over the socket that it gets, and the deadline must be able to end the handshake too.
                connection.sock = tls.wrap_socket(plain.dup(), server_hostname=parts.hostname)
                connection.request("POST" if body else "GET", parts.path, body)
                return dict(json.load(connection.getresponse()))
    except (HTTPException, OSError, ValueError) as error:
        raise OSError(f"{url}: {error if monotonic() < deadline else f'no answer within {seconds} s'}") from error


@contextmanager
def ending(connection: socket.socket, deadline: float) -> Iterator[None]:
    """End the connection at the deadline. A socket's own timeout begins anew with each packet."""

    def end() -> None:
        with suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)

    timer = Timer(deadline - monotonic(), end)
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
        timer.join()


def run(*command: str, timeout: float | None = 120) -> str:
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=timeout)
    if done.returncode:
        raise subprocess.SubprocessError(" ".join((done.stderr or done.stdout or f"{command[0]} failed").split()))
    return done.stdout


def encode(text: str) -> str:
    return b2a_base64(text.encode(), newline=False).decode()


def decode(value: str) -> str:
    return a2b_base64(value).decode()


def warn(message: str) -> None:
    print(f"<4>{message}", flush=True)
