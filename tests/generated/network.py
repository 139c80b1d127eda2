"""Each address in a rendered file leads through the firewalls to a daemon that listens there, for the right app.

Both ends are read from the files, and not from the listeners that the components declare.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from typing import NamedTuple

from colonnade.components.nftables import RULES
from colonnade.model.design import Design
from colonnade.model.resources import File
from colonnade.model.site import Role
from tests.generated.firewall import accepts
from tests.generated.passages import APP, Line

ANY, OUTSIDE = "::", "198.18.0.1"
HOST = r"(?<![\w.-])(?P<host>\d+\.\d+\.\d+\.\d+|(?<= )::|s\d+|[\w.-]+\.(?:internal|example\.com|example\.net))"
PORT = r"(?P<port>\d+)\b"
ADDRESSES = [
    re.compile(pattern)
    for pattern in (
        rf"{HOST}:{PORT}",
        rf"{HOST}:\d+ .*check port {PORT}",
        rf"(?i:host)={HOST} (?i:port|pgport)={PORT}",
        rf'target="{HOST}" port="{PORT}"',
        rf"(?:sentinel monitor \w+|-h) {HOST} (?:-p )?{PORT}",
        rf"/dev/tcp/{HOST}/{PORT}",
    )
]
LISTENS = re.compile(r"^\s*(bind|listen:?) |^ETCD_LISTEN|(listen-address=|--metrics )$")
"""What comes before an address at which the file's daemon listens."""
LISTENS_AT_PORT = re.compile(r'(?:PORT="|tls-port |listen_port = |  listen: \S+,\S+:|  ?"port": )(\d+)[",]?')
SOCKET = re.compile(r"(bind |stats socket |ListenStream=)?(?:unix[@:]|(?<=[ =@]))(/run/colonnade[\w./-]*\.sock)\b")


class Address(NamedTuple):
    line: Line
    host: str
    port: int
    listens: bool


def problems(design: Design, lines: Mapping[str, list[Line]]) -> Iterator[str]:
    """Yield each address in a file that cannot be reached. `lines` has the lines of each server."""
    network = Network(design, lines)
    for name in lines:
        for line, host, port, listens in network.addresses[name]:
            if not listens and (problem := network.problem(name, line, host, port)):
                yield f"{name}: {host}:{port} {problem}: {line}"
        yield from (f"{name}: {problem}" for problem in _socket_problems(lines[name]))


class Network:
    def __init__(self, design: Design, lines: Mapping[str, list[Line]]) -> None:
        self.layout, site = design.layout, design.layout.site
        self.servers = {server.address: server.name for server in site.servers}
        self.outside = {OUTSIDE, *(site.partner.addresses if site.partner else ())}
        self.files = {name: {file.path: file.content for _, file in design.servers[name].all(File)} for name in lines}
        self.addresses = {name: list(_addresses(own)) for name, own in lines.items()}
        self.listeners = {
            (name, host, port): line for name in lines for line, host, port, listens in self.addresses[name] if listens
        }
        # No file names sshd's address.
        ssh = Line("/etc/hosts", "", None)
        self.listeners |= {(name, ANY, port): ssh for name in lines for port in site.access.open_ports}

    def problem(self, source: str, line: Line, host: str, port: int) -> str | None:
        """Return why a connection by this line of a server's file fails."""
        target = source if host.startswith("127.") else self.servers.get(host)
        if host in self.outside:
            return self._refusal(source, None, line, host, port)
        if not (listener := self.listeners.get((target, host, port)) or self.listeners.get((target, ANY, port))):
            return "has no listener"
        if (app := _wanted_app(line)) and not _serves(listener, self.files[target][listener.path], app):
            return f"does not serve {app}"
        certified = {name for certificate in self.layout.certificates_on[target] for name in certificate.names}
        if not certified.issuperset(re.findall(r"verifyhost (\S+)", line.text)):
            return "has no certificate for this name"
        # Prometheus hands such an address to the exporter on the same server.
        return self._refusal(target if "__param_target" in line.text else source, target, line, host, port)

    def _refusal(self, source, target, line, host, port) -> str | None:
        """Return which chain on the way refuses the connection. An app connects under its own account."""
        app = re.fullmatch(r"/etc/colonnade/apps/(\w+)(\.\w+)?\.env", line.path)
        packet = {"source": self.layout.site.by_name[source].address, "target": host, "port": port}
        way = [(source, "output"), *([(target, "input")] if target else [])]
        if not target and "chain tunnelled" in self.files[source][RULES]:
            way += [(server.name, "forward") for server in self.layout.with_role(Role.LB)]
        for server, chain in way:
            if not accepts(self.files[server][RULES], chain, **packet, user=f"app-{app[1]}" if app else "daemon"):
                return f"is refused by the chain {chain} of {server}"
        return None


def _wanted_app(line: Line) -> str | None:
    private = re.match(r"(\w+)_PRIVATE_URL=", line.text)
    return APP.findall(private[1].lower())[0] if private else line.app


def _serves(listener: Line, settings: str, app: str) -> bool:
    """Return whether the listener is the app's own, or is shared by a daemon that knows the app or knows no apps."""
    return listener.app == app if listener.app else app in settings or not APP.search(settings)


def _addresses(lines: list[Line]) -> Iterator[Address]:
    """Yield the addresses in a server's lines, with host names as its /etc/hosts resolves them."""
    hosts = [line.text.split() for line in lines if line.path == "/etc/hosts"]
    known = {host: address for address, *names in hosts for host in names}
    for line in lines:
        for host, port, listens in _addresses_in(line.text):
            yield Address(line, OUTSIDE if ".example." in host else known.get(host, host), port, listens)


@cache
def _addresses_in(text: str) -> list[tuple[str, int, bool]]:
    if port := LISTENS_AT_PORT.fullmatch(text):
        return [(ANY, int(port[1]), True)]
    matches = (match for pattern in ADDRESSES for match in pattern.finditer(text))
    return [(match["host"], int(match["port"]), bool(LISTENS.search(text[: match.start()]))) for match in matches]


def _socket_problems(lines) -> Iterator[str]:
    sockets = [(line, *match) for line in lines if ".sock" in line.text for match in SOCKET.findall(line.text)]
    bound = {path for _, binds, path in sockets if binds}
    # The local proxy tells PgBouncer about replicas only where there is a PgBouncer.
    needed = (socket for socket in sockets if "if socket:connect(" not in socket[0].text)
    yield from (f"nothing listens at {path}: {line}" for line, _, path in needed if path not in bound)
