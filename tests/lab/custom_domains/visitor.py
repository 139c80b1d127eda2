"""A visitor of the site, who also tells its apps what to list."""

from __future__ import annotations

import json
import socket
import ssl
import threading
from collections import Counter
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPException, HTTPResponse
from itertools import cycle

from colonnade.model.site import Role
from tests.lab.certificates.visits import await_true, trust
from tests.lab.machines import on

DOMAIN = "saas.example.com"
HOSTS = {"web": DOMAIN, "blog": f"blog.{DOMAIN}"}
# Seconds. A name that has to wait for a retry takes at least 300.
PATIENCE = 150


def customer(label):
    """Returns a name that the lab's name server leads to the site."""
    return f"{label}.customers.{DOMAIN}"


@dataclass(frozen=True)
class Answer:
    status: int
    body: str
    location: str | None = None
    serial: str | None = None
    """Of a certificate that the public CA has signed for the name."""

    @property
    def json(self):
        return json.loads(self.body)


class Visitor:
    def __init__(self, site):
        self.site, self.trusting = site, trust(site)
        self.careless = ssl.create_default_context()
        self.careless.check_hostname, self.careless.verify_mode = False, ssl.CERT_NONE
        self.address = site.session.site.addresses[0]

    @property
    def balancers(self):
        return {server.name: server.address for server in self.site.session.site.with_role(Role.LB)}

    def ask(self, host, path="/", *, address=None, verify=False, method="GET", headers="", body="", port=443):
        """Sends the host and the path as they are, over a new connection. The status is 0 without an answer."""
        text = f"{method} {path} HTTP/1.1\r\nHost: {host}\r\n{headers}Content-Length: {len(body)}\r\n\r\n{body}"
        try:
            with socket.create_connection((address or self.address, port), 20) as plain:
                tls = self.trusting if verify else self.careless
                connection = tls.wrap_socket(plain, server_hostname=host.partition(":")[0]) if port == 443 else plain
                with connection, closing(HTTPResponse(connection)) as response:
                    serial = connection.getpeercert()["serialNumber"] if verify else None
                    connection.sendall(text.encode())
                    response.begin()
                    return Answer(response.status, response.read().decode(), response.getheader("Location"), serial)
        except (OSError, HTTPException) as error:
            return Answer(0, repr(error))

    def set_list(self, app, entries, status=200):
        body = entries if isinstance(entries, str) else json.dumps(entries)
        assert self.ask(HOSTS[app], method="PUT", headers=f"X-Status: {status}\r\n", body=body).status == 200

    def state(self, app, name):
        return self.ask(HOSTS[app], f"/-/domains/{name}").json

    def await_state(self, app, name, state, reason=""):
        def has_state():
            actual = self.state(app, name)
            return actual["state"] == state and reason in actual.get("reason", "")

        await_true(has_state, PATIENCE)

    def serials(self, name, balancers=None):
        """Returns the certificates that the load balancers show. Each must be trusted, and lead to an app."""
        answers = [self.ask(name, address=self.balancers[it], verify=True) for it in balancers or self.balancers]
        assert [(answer.status, answer.body) for answer in answers if answer.status != 200] == []
        return {answer.serial for answer in answers}

    def await_summary(self, app, words):
        """Waits until `status` has these words for the app, from each load balancer."""

        def has_words():
            readings = (reading for server in self.site.status()["servers"].values() for reading in server)
            return {words in it["text"] for it in readings if it["name"] == f"custom domains of {app}"} == {True}

        await_true(has_words, PATIENCE)

    def orders(self):
        """Returns how often the CA was asked for each custom domain, by the load balancers' journals."""
        command = r"journalctl -u colonnade-custom-domains -o cat | sed -En 's/^(\S+): (new|no) certificate.*/\1/p'"
        return Counter(name for server in self.balancers for name in on(self.site, server, command).split())

    @contextmanager
    def load(self, names):
        """Visits the names in turn at the virtual address, with their certificates verified. Yields the answers."""
        answers, done = [], threading.Event()

        def visit():
            for name in cycle(names):
                answers.append(self.ask(name, verify=True))
                if done.wait(0.05):
                    return

        threads = [threading.Thread(target=visit) for _ in range(2)]
        for thread in threads:
            thread.start()
        try:
            yield answers
        finally:
            done.set()
            for thread in threads:
                thread.join()
