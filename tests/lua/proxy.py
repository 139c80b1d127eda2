"""The local proxy of an app server: HAProxy from the lab's image with the real files, and clients that speak to it."""

import csv
import re
import select
import socket
import subprocess
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import chain
from pathlib import Path
from time import monotonic, sleep

from colonnade.components.local_proxy import relay
from colonnade.components.local_proxy.worker_members import worker_members
from colonnade.model.design import Design
from colonnade.model.resources import File
from tests.lua.members import VERSION, message

CONFIG = "/etc/colonnade/endpoints/haproxy.cfg"
PRIMARY, REPLICAS, SESSIONS = ("127.0.0.2", 15432), ("127.0.0.2", 15433), ("127.0.0.1", 6433)
POOLS = "run/colonnade-endpoints/pools/.s.PGSQL.15432"
PATIENCE = 20
LONGER_LIMITS = {
    "ANSWER_SECONDS = 0.1": "ANSWER_SECONDS = 10",
    "1s\n    tcp-request content lua.prefer_own_replica": "15s\n    tcp-request content lua.prefer_own_replica",
    "timeout queue 500ms\n    timeout server 10s": "timeout queue 500ms\n    timeout server 60s",
    "SLOW_MILLISECONDS = 100": "SLOW_MILLISECONDS = 2000",
}
"""The proxy avoids a replica that needs 0.1 s to answer. On a busy computer any stand-in can need that long."""
SHORTER_WAITS = {
    "STEP_DOWN_SECONDS, STEP_UP_SECONDS = 5, 60": "STEP_DOWN_SECONDS, STEP_UP_SECONDS = 0, 1",
    "{ rand(16) eq 0 }": "{ rand(2) eq 0 }",
}
"""The share of the primary's server changes as soon as there are enough answers. A busy proxy counts half."""


def write_files(design, server, folder):
    """Write the proxy's files and the certificates of a server below a folder, with their paths changed to match."""
    for _, file in design.servers[server].all(File):
        if file.path.startswith(("/etc/colonnade/endpoints/", "/etc/colonnade/tls/")):
            path = folder / file.path.lstrip("/")
            path.parent.mkdir(parents=True, exist_ok=True)
            text = re.sub(r"/(etc|run|var/lib)/colonnade|/var/run/postgresql", rf"{folder}\g<0>", file.content)
            for usual, changed in (LONGER_LIMITS | SHORTER_WAITS).items():
                text = text.replace(usual, changed)
            # All servers share one network here.
            own_address = design.layout.site.by_name[server].address
            path.write_text(text.replace(f":::{relay.PORT} v4v6", f"{own_address}:{relay.PORT}"))


def haproxy_of(image):
    """Return the command that runs the image's HAProxy on this computer."""
    libraries = next((image / "usr/lib").glob("*-linux-gnu"))
    return [next(libraries.glob("ld-linux-*.so.*")), "--library-path", libraries, image / "usr/sbin/haproxy"]


def until(condition, what):
    deadline = monotonic() + PATIENCE
    while not condition():
        assert monotonic() < deadline, f"waited in vain until {what}"
        sleep(0.02)


@dataclass
class Client:
    connection: socket.socket

    def start(self, **parameters):
        words = "".join(f"{name}\0{value}\0" for name, value in parameters.items())
        self.connection.sendall(message(b"", VERSION + words.encode() + b"\0"))

    def read_message(self):
        kind, length = self._read(1), int.from_bytes(self._read(4))
        return kind, self._read(length - 4)

    def finish_login(self):
        """Return the server's error, or nothing once the server is ready for a query."""
        while (received := self.read_message())[0] == b"R":
            pass
        return "" if received[0] == b"Z" else received[1].decode()

    def send(self, query):
        self.connection.sendall(f"{query}\n".encode())

    def answer(self):
        """Return the name of the member that answered, or nothing if the connection has ended."""
        with suppress(ConnectionResetError):
            return self.connection.recv(100).decode().strip()
        return ""

    def ask(self, query="SELECT"):
        self.send(query)
        return self.answer()

    def is_waiting(self, seconds=1):
        return not select.select([self.connection], [], [], seconds)[0]

    def _read(self, count):
        data = b""
        while len(data) < count:
            part = self.connection.recv(count - len(data))
            assert part, "the proxy has closed the connection"
            data += part
        return data


@dataclass
class Proxy:
    image: Path
    folder: Path
    design: Design
    members: dict
    reconnects: list = field(default_factory=list)
    """The pools that the proxy has asked PgBouncer to connect anew."""
    processes: list = field(default_factory=list)
    clients: list = field(default_factory=list)
    relays: dict = field(default_factory=dict)

    def start(self):
        """Start HAProxy. A process that runs already stops as it does at a reload."""
        replaced = ["-sf", str(self.processes[-1].pid)] if self.processes else []
        command = [*haproxy_of(self.image), "-db", "-f", f"{self.folder}{CONFIG}", *replaced]
        self.processes.append(process := subprocess.Popen(command))
        until(lambda: f"Pid: {process.pid}\n" in self.admin("show info"), "HAProxy answers")
        self.await_roles()

    def start_relay(self, server):
        """Start or reload another server's proxy with only its relay."""
        folder = self.folder / server
        (folder / "run/colonnade-endpoints").mkdir(parents=True, exist_ok=True)
        text = Path(f"{folder}{CONFIG}").read_text()
        head = re.sub(r" +lua-load .*\n", "", text.partition("\nfrontend ")[0])
        sections = text[text.index("\nfrontend relay\n") :]
        (folder / "relay.cfg").write_text(head + sections)
        replaced = ["-sf", str(self.relays[server][-1].pid)] if server in self.relays else []
        process = subprocess.Popen([*haproxy_of(self.image), "-db", "-f", folder / "relay.cfg", *replaced])
        self.relays.setdefault(server, []).append(process)
        until(lambda: f"Pid: {process.pid}\n" in self.admin("show info", folder), f"the relay of {server} answers")

    def address_of(self, app, instance):
        """Return the address on which a worker's instance, such as `b-1.http`, must listen."""
        found = next(each for each in self.design.layout.site.apps if each.name == app)
        lines = worker_members(self.design.layout, found)
        return next((server.address, member.port) for member, server, _ in lines if member.name == instance)

    def stop(self):
        for client in self.clients:
            client.connection.close()
        for process in chain(self.processes, *self.relays.values()):
            process.kill()
            process.wait()

    def await_roles(self):
        """Wait until the health checks have found the role of each member."""

        def having(role):
            return {name for name, member in self.members.items() if member.role == role}

        until(
            lambda: (self.up("primary"), self.up("replicas")) == (having("primary"), having("replica")), "roles match"
        )

    def up(self, backend):
        return {row["svname"] for row in self._servers(backend) if row["status"].startswith("UP")}

    def in_rotation(self):
        return self.up("replicas") & {row["svname"] for row in self._servers("replicas") if row["weight"] != "0"}

    def connections(self, backend):
        return sum(int(row["scur"]) for row in self._servers(backend))

    def connect(self, address):
        """`address` is a host and a port, or the path of a socket in the proxy's folder."""
        is_path = isinstance(address, str)
        connection = socket.socket(socket.AF_UNIX if is_path else socket.AF_INET)
        client = Client(connection)
        self.clients.append(client)
        connection.settimeout(PATIENCE)
        connection.connect(f"{self.folder}/{address}" if is_path else address)
        return client

    def pooled(self, address, user="web"):
        """Return a connection as PgBouncer has it, after its login."""
        client = self.connect(address)
        client.start(user=user)
        assert client.finish_login() == ""
        return client

    def session(self, app="web", password=None, **parameters):
        """Return an app's own connection, and the error of its login."""
        (login,) = self.design.layout.vault.logins(app, f"postgres/app/{app}")
        client = self.connect(SESSIONS)
        client.start(**{"user": login.user, **parameters})
        assert client.read_message() == (b"R", b"\0\0\0\3"), "expected the question for a password"
        client.connection.sendall(message(b"p", f"{login.password if password is None else password}\0".encode()))
        return client, client.finish_login()

    def admin(self, command, folder=None):
        with suppress(OSError), socket.socket(socket.AF_UNIX) as admin:
            admin.connect(f"{folder or self.folder}/run/colonnade-endpoints/admin.sock")
            admin.sendall(f"{command}\n".encode())
            with admin.makefile() as answer:
                return answer.read()
        return ""

    def _servers(self, backend):
        rows = csv.DictReader(self.admin("show stat").splitlines())
        return [row for row in rows if row["# pxname"] == backend and row["svname"] in self.members]
