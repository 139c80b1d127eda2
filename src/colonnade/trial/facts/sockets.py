"""Where a unit connects to, and where it listens."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from ipaddress import ip_address

from colonnade.components.shared.postgres.clients import PORTS
from colonnade.model.app import App
from colonnade.model.site import host_port
from colonnade.trial.facts.calls import SocketCall
from colonnade.trial.facts.fact import GRACE, Cure, Fact, egress_advice, line_advice

DNS = 53
OPEN_PORTS = (80, 443)
MAIL_PORTS = (25, 465, 587, 2525)
OWN_SERVICES = {
    5432: "use the site's database: DATABASE_URL, or ${DATABASE_HOST} and ${DATABASE_PORT} in env",
    6379: "use the site's Valkey: REDIS_URL, or ${REDIS_URL} as the value of the app's own variable in env",
}
OWN_START = 3.0
"""Seconds in which a program of the unit may wait for another, as nginx does for PHP-FPM."""
OTHER_PORT_FIRST = 5.0
"""Seconds for which a worker may listen on other ports alone: its own may be the last that it opens."""


@dataclass(frozen=True, slots=True)
class Network:
    """The addresses and open ports that all units of the trial share."""

    server: str
    """The server's own address."""
    names: Mapping[str, str]
    """The host name for which each made-up address was given."""
    egress: Collection[str] = ()
    """The ports of `egress` in `[firewall]`."""


class Sockets:
    def __init__(self, app: App, who: str, network: Network, port: int | None = None) -> None:
        """Begins to observe a unit's sockets. `port` is a worker's $PORT."""
        self._app, self._who, self._network, self._port = app, who, network, port
        self._connecting: dict[int, SocketCall] = {}
        self._refused: dict[tuple[str, int], float] = {}
        self._bound: dict[int, SocketCall] = {}
        self._listening: list[tuple[float, SocketCall]] = []
        self._taken: int | None = None
        self.database_logins = 0
        """Connections that it has opened to the database."""

    def see(self, call: SocketCall, now: float) -> None:
        """Records a traced socket call: a connection, its result, a bind or a listen."""
        if call.name == "connect" and call.port != DNS:
            self._connecting[call.descriptor] = call
            self.database_logins += call.port in PORTS.values()
            if call.error != "EINPROGRESS" or not self._is_local(call.address):
                self._see_result(call, now)
        elif call.name == "getsockopt":
            self._see_result(call, now)
        elif call.name == "bind" and call.port:
            self._bound[call.descriptor] = call
            if call.error == "EADDRINUSE" and not self._listening:
                self._taken = call.port
        elif call.name == "listen" and (bound := self._bound.pop(call.descriptor, None)):
            self._listening.append((now, bound))

    def _see_result(self, result: SocketCall, now: float) -> None:
        """Records the target of a failed connection, or forgets the target once a connection succeeds."""
        if not (call := self._connecting.pop(result.descriptor, None)):
            return
        # A program tries each address of localhost.
        target = ("localhost" if self._is_local(call.address) else call.address, call.port)
        if result.error:
            self._refused.setdefault(target, now)
        else:
            self._refused.pop(target, None)

    def due(self, now: float) -> Iterator[Fact]:
        """Yields the facts that are certain by now."""
        for (address, port), since in list(self._refused.items()):
            may_start = address == "localhost" and port not in (*OWN_SERVICES, *MAIL_PORTS)
            if now - since >= (OWN_START if may_start else GRACE):
                del self._refused[address, port]
                if address != "localhost" or port not in (*PORTS.values(), self._app.cache_port):
                    yield self._refusal(self._network.names.get(address, address), port)
        if self._port and (fact := self._wrong_port(now)):
            self._port = None
            yield fact

    def _is_local(self, address: str) -> bool:
        parsed = ip_address(address)
        return parsed.is_loopback or parsed.is_unspecified or address == self._network.server

    def _refusal(self, host: str, port: int) -> Fact:
        """Returns the fact that a connection has failed, with a fix that depends on the host and the port."""
        target = host_port(host, port)
        text = f"{self._who} cannot connect to {target}"
        if port in OWN_SERVICES:
            return Fact("connection", target, text, OWN_SERVICES[port])
        if host == "localhost" and port in MAIL_PORTS:
            return Fact("connection", target, text, "servers have no mail server: set your provider's in env")
        if not set(host) & {".", ":"}:
            fix = "no such service runs on the site: turn its use off, add it to processes, or set its public address"
            return Fact("connection", target, text, fix)
        if port in OPEN_PORTS or f"{port}/tcp" in self._network.egress:
            return Fact("connection", target, f"{text}: try has no way out, and real servers allow this port")
        fact = Fact("connection", target, f"{text}: real servers close this port too")
        return fact.advised(egress_advice(self._network.egress, port))

    def _wrong_port(self, now: float) -> Fact | None:
        """Returns the fact that the app listens only on loopback or on another port, once that is certain."""
        own = [call for _, call in self._listening if call.port in (self._port, self._app.port)]
        if own and all(ip_address(call.address).is_loopback for call in own):
            text = f"{self._who} listens on {own[0].address} alone, where web servers cannot reach it"
            is_certain = now - self._listening[-1][0] >= GRACE
            return Fact("port", own[0].address, text, "let it listen on 0.0.0.0") if is_certain else None
        others = [call.port for since, call in self._listening if now - since >= OTHER_PORT_FIRST]
        port = self._taken or next(iter(others), None)
        if own or port is None or port in (self._port, self._app.port):
            return None
        expected = f"port {self._app.port}" if self._app.port else "$PORT"
        fact = Fact("port", str(port), f"{self._who} listens on port {port}, not on {expected}")
        return fact.advised(line_advice(Cure("port", port)))
