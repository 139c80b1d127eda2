"""The model's etcd as a TLS server on loopback."""

import json
import socket
from contextlib import contextmanager
from http.client import parse_headers

from tests.lab.backups.storage import write_certificate
from tests.lua.members import serve, server_tls


@contextmanager
def gateway(etcd, folder):
    """Yields the settings with which a program reaches this etcd. Every user may read their files."""

    def answer(client, tls):
        with tls.wrap_socket(client, server_side=True) as connection, connection.makefile("rb") as reader:
            path = reader.readline().split()[1].decode().removeprefix("/v3/")
            request = json.loads(reader.read(int(parse_headers(reader)["Content-Length"])))
            try:
                result = {"header": {}, **etcd.call(path, **request)}
            except OSError:
                result = {"code": 14, "message": "etcdserver: no leader"}
            connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(result).encode())

    write_certificate(folder, "127.0.0.1")
    certificate, key = folder / "storage.pem", folder / "storage.key"
    for path in (certificate, key):
        path.chmod(0o644)
    listener = serve(socket.create_server(("127.0.0.1", 0)), answer, server_tls(certificate, key))
    url = f"https://127.0.0.1:{listener.getsockname()[1]}"
    try:
        yield {"urls": [url], "ca": str(certificate), "certificate": str(certificate), "key": str(key)}
    finally:
        listener.shutdown(socket.SHUT_RDWR)
