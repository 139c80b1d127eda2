"""nginx keeps its connections through a reload, so a replaced process of the proxy still gets requests."""

import re
import socket
from contextlib import closing, contextmanager
from http.client import HTTPConnection

import pytest

from colonnade.components.local_proxy.api import GATE_HEADER, gate_password
from tests.lua.members import serve
from tests.lua.proxy import until

pytestmark = pytest.mark.lab
OLD, NEW = "a-1.http", "a-1b.http"


@contextmanager
def worker(proxy, name):
    """Run a worker of the app web that answers with its name."""

    def answer(client):
        client.recv(4096)
        client.sendall(f"HTTP/1.0 200 OK\r\nContent-Length: {len(name)}\r\n\r\n{name}".encode())

    listener = serve(socket.create_server(proxy.address_of("web", name)), answer)
    try:
        yield
    finally:
        listener.shutdown(socket.SHUT_RDWR)


def serve_only_with(proxy, name):
    """Drain all other workers, as a deploy does with the old generation."""
    for other in set(re.findall(r"^app-web,(\w-[^,]+),", proxy.admin("show stat"), re.M)) - {name}:
        proxy.admin(f"set server app-web/{other} state drain")
    until(lambda: re.search(rf"^app-web,{name},.*,UP,", proxy.admin("show stat"), re.M), f"{name} is healthy")


def post(connection, headers):
    """Return the body, and the workers that the proxy names for the access log and for the health gate."""
    connection.request("POST", "/", headers=headers)
    response = connection.getresponse()
    return response.read().decode(), response.headers["X-Colonnade-Hop"].split()[0], response.headers[GATE_HEADER]


@pytest.mark.parametrize("chosen", [None, NEW])
def test_a_connection_from_before_a_reload_reaches_the_workers_that_serve_now(proxy, chosen):
    headers = {GATE_HEADER: f"{gate_password(proxy.design.layout)}:{chosen}"} if chosen else {}
    with closing(HTTPConnection("web")) as nginx:
        with worker(proxy, OLD):
            proxy.start()
            serve_only_with(proxy, OLD)
            nginx.sock = socket.socket(socket.AF_UNIX)
            nginx.sock.connect(f"{proxy.folder}/run/colonnade-endpoints/web.sock")
            assert post(nginx, {}) == (OLD, OLD, None)
        with worker(proxy, NEW):
            proxy.start()
            serve_only_with(proxy, NEW)
            assert post(nginx, headers) == (NEW, NEW, chosen)
    until(lambda: proxy.processes[-2].poll() is not None, "the replaced process ends")
