"""Visitors of the shop, each through the load balancer of one server."""

import socket
import ssl
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPSConnection
from itertools import cycle
from threading import Event

from colonnade.components.shared.timeouts import SMALL_BODY

HOST, SERVERS = "shop.example.com", "abc"


class Visitor:
    """Keeps its cookie, and repeats no request."""

    def __init__(self, site, number=0):
        self.address, self.cookie = site.address_of(SERVERS[number % len(SERVERS)]), ""
        self.tls = ssl.create_default_context(cafile=site.ca)

    def ask(self, path, body=None):
        """Returns the body of the answer, which must have the status 200."""
        with closing(HTTPSConnection(HOST, context=self.tls)) as connection:
            connection.sock = self.tls.wrap_socket(
                socket.create_connection((self.address, 443), 90), server_hostname=HOST
            )
            connection.request("GET" if body is None else "POST", path, body, {"Cookie": self.cookie})
            answer = connection.getresponse()
            self.cookie = answer.getheader("Set-Cookie", self.cookie).partition(";")[0]
            assert answer.status == 200, f"{path} at {self.address}: {answer.status}"
            return answer.read().decode()

    def post_to_api(self, size):
        """Returns the request's path, which no other request has."""
        path, body = f"/api/{uuid.uuid4()}", "x" * size
        assert self.ask(path, body).partition(" ")[2] == body
        return path


def sizes():
    return cycle((10, SMALL_BODY, 10, 5 * SMALL_BODY))


@contextmanager
def posting(site):
    """Posts to the app api through each server during the block. Yields a list that then has the paths."""
    paths, ended = [], Event()

    def post(visitor):
        for size in sizes():
            paths.append(visitor.post_to_api(size))
            if ended.wait(0.3):
                return

    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(post, Visitor(site, number)) for number in range(len(SERVERS))]
        try:
            yield paths
        finally:
            ended.set()
    for client in clients:
        client.result()
