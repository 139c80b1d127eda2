"""How a database server's programs ask Patroni or etcd, against a real TLS server on loopback."""

import socket
from time import sleep

import pytest

from colonnade.onhost.lib.https import fetch, trusting
from tests.lab.backups.storage import write_certificate
from tests.lua.members import serve, server_tls

ANSWER = b'HTTP/1.0 503 X\r\n\r\n{"role": "replica"}'


def fetched(folder, seconds, pause=0, certified="127.0.0.1"):
    """Return what is made of a server that pauses after each byte of its answer."""

    def answer(client, tls):
        with tls.wrap_socket(client, server_side=True) as connection:
            connection.recv(4096)
            for byte in ANSWER:
                connection.sendall(bytes([byte]))
                sleep(pause)

    write_certificate(folder, certified)
    listener = serve(
        socket.create_server(("127.0.0.1", 0)), answer, server_tls(folder / "storage.pem", folder / "storage.key")
    )
    try:
        return fetch(
            f"https://127.0.0.1:{listener.getsockname()[1]}/patroni", seconds, trusting(folder / "storage.pem")
        )
    finally:
        listener.shutdown(socket.SHUT_RDWR)


def test_an_answer_counts_whatever_its_status(tmp_path):
    assert fetched(tmp_path, 60) == {"role": "replica"}


def test_the_limit_is_for_the_whole_request_and_not_for_each_pause(tmp_path):
    with pytest.raises(OSError, match="/patroni: no answer within 1 s"):
        fetched(tmp_path, 1, pause=0.1)


def test_a_certificate_for_another_address_is_refused(tmp_path):
    with pytest.raises(OSError, match="IP address mismatch"):
        fetched(tmp_path, 60, certified="203.0.113.1")
