"""Renews a lease of etcd as Patroni does, until the connection fails. Prints the errors that etcd answered with.

Runs on a server with etcd, and has it restarted meanwhile.
"""

from __future__ import annotations

import http.client
import json
import ssl
import subprocess
from contextlib import suppress

FOLDER = "/etc/colonnade/tls/etcd"


def main() -> None:
    context = ssl.create_default_context(cafile=f"{FOLDER}/ca.crt")
    context.load_cert_chain(f"{FOLDER}/server.crt", f"{FOLDER}/server.key")
    connection = http.client.HTTPSConnection("127.0.0.1", 2379, context=context, timeout=20)
    lease = post(connection, "grant", {"TTL": 20})["ID"]
    restart = subprocess.Popen(["systemctl", "restart", "etcd.service"])
    errors = []
    with suppress(OSError, http.client.HTTPException):
        while restart.poll() is None:
            answer = post(connection, "keepalive", {"ID": lease})
            if "error" in answer:
                errors.append(answer["error"])
    restart.wait()
    print(json.dumps(errors))


def post(connection: http.client.HTTPSConnection, verb: str, request: dict[str, object]) -> dict[str, object]:
    connection.request("POST", f"/v3/lease/{verb}", json.dumps(request))
    return dict(json.load(connection.getresponse()))


if __name__ == "__main__":
    main()
