"""How a database server's programs ask Patroni or etcd, against a real TLS server on loopback."""

import socket
from time import sleep

import pytest

from colonnade.onhost.lib import etcd as clients
from colonnade.onhost.lib.https import fetch, trusting
from tests.failover_model.etcd import Etcd
from tests.failover_model.gateway import gateway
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


@pytest.fixture
def silent():
    """Yields the URL of a member that accepts connections and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield f"https://127.0.0.1:{listener.getsockname()[1]}"


def test_a_silent_member_is_asked_last_from_then_on(tmp_path, silent):
    with gateway(Etcd({"leader": ("a", 7)}), tmp_path) as access:
        client = clients.Etcd(**{**access, "urls": [silent, *access["urls"]]}, seconds=2)
        assert client.get("leader")[:2] == ("a", 7)
        assert client.urls[-1] == silent


@pytest.mark.timeout(60)
def test_the_quick_client_waits_for_no_silent_member_and_writes_once(tmp_path, silent):
    etcd = Etcd()
    with gateway(etcd, tmp_path) as access:
        client = clients.QuickEtcd(**{**access, "urls": [silent, *access["urls"] * 2]}, seconds=600)
        client.put("vote", "12", seconds=5)
        assert client.get("vote")[:2] == ("12", 11)


def test_the_quick_client_reads_again_after_an_election(tmp_path, monkeypatch):
    etcd, refusals = Etcd({"leader": ("a", 7)}), iter([True, True])
    monkeypatch.setattr(Etcd, "reachable", property(lambda _: not next(refusals, False)))
    with gateway(etcd, tmp_path) as access:
        assert clients.QuickEtcd(**access, seconds=60).get("leader").value == "a"


@pytest.mark.parametrize("client", [clients.Etcd, clients.QuickEtcd])
def test_a_refusal_is_no_missing_key(tmp_path, client):
    with gateway(Etcd(reachable=False), tmp_path) as access, pytest.raises(OSError, match="no majority of etcd"):
        client(**access, seconds=0.5).get("leader")
