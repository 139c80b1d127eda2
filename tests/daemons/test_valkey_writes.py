"""The write barrier: the local proxy's real files in front of three real Valkeys."""

from __future__ import annotations

import re
import select
import socket
from contextlib import suppress

import pytest

from colonnade.components.local_proxy.paths import CONFIG, ROOT, SOCKET
from colonnade.components.shared.cache_socket import cache_socket
from colonnade.components.shared.timeouts import PAUSE
from colonnade.components.valkey import WITHOUT_MAJORITY
from colonnade.components.valkey.instance import GUARD
from colonnade.model.recovery import LOST
from colonnade.onhost.lib.valkey import ASK
from tests.daemons import servers
from tests.daemons.test_valkey import await_primary, kill, start
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
PAUSE_VALKEY = "pid=$(cat /run/valkey.pid); kill -STOP $pid; (sleep {}; kill -CONT $pid) >/dev/null 2>&1 &"
LARGE = "-".join(map(str, range(400_000)))


class Client:
    def __init__(self, site, login=True):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(60)
        self.socket.connect(f"/proc/{site.proxy.pid}/root{site.socket}")
        self.answers = self.socket.makefile("rb")
        site.clients.append(self)
        if login:
            assert self.ask(f"AUTH web {site.password}") == ["+OK"]

    def send(self, *commands):
        data = b""
        for words in map(str.split, commands):
            strings = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            data += f"*{len(words)}\r\n{strings}".encode()
        self.socket.sendall(data)

    def read(self):
        """Returns the next answer, or "" if the connection has ended."""
        line = ""
        with suppress(ConnectionResetError):
            line = self.answers.readline().decode().rstrip()
        if line[:1] in ("*", ">", "%"):
            return [self.read() for _ in range(int(line[1:]) * (2 if line[0] == "%" else 1))]
        return self.answers.read(int(line[1:]) + 2)[:-2].decode() if re.match(r"\$\d", line) else line

    def ask(self, *commands):
        self.send(*commands)
        return [self.read() for _ in commands]

    def is_waiting(self):
        return not select.select([self.socket], [], [], 0.3)[0]


class Site:
    """a has the primary, and c the proxy."""

    def __init__(self, members, app):
        self.members, self.proxy, self.socket, self.clients = members, members["c"], cache_socket(app), []
        self.password = re.search(r'REDIS_URL="redis://web:(.*)@', self.proxy.run("cat /etc/colonnade/apps/web.env"))[1]

    def start_proxy(self, options=""):
        self.proxy.start("proxy", f"haproxy -db -f {CONFIG} {options}")
        pid = self.proxy.run("cat /run/proxy.pid")
        until(lambda: f"Pid: {pid}\n" in self.admin("show info"), "the proxy does not start")
        until(lambda: self.healthy() == ["a"], "the proxy does not find the primary")

    def admin(self, command):
        return self.proxy.attempt(f"echo '{command}' | socat - {SOCKET}").stdout.decode()

    def healthy(self):
        return re.findall(r" cache-web \d+ (\w) \S+ 2 ", self.admin("show servers state"))

    def cut_replication(self):
        ports = re.findall(r" addr=\S+:(\d+)", self.members["a"].run(f"{ASK} web CLIENT LIST TYPE replica"))
        rules = "".join(f"tcp {end} {port} drop; " for port in ports for end in ("sport", "dport"))
        self.proxy.run(
            "nft -f -", f"table ip cut {{ chain cut {{ type filter hook input priority 0; {rules}}}; }}".encode()
        )

    def await_key(self, name, key):
        until(lambda: self.members[name].run(f"{ASK} web EXISTS {key}") == "1", f"{name} lacks {key}")


@pytest.fixture
def site(root, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "COMPONENTS", (*servers.COMPONENTS, "valkey", "app"))
    design = servers.designed_site(tmp_path, "abc")
    with servers.containers(root, design) as members:
        for member in members.values():
            member.start("guard", f"{GUARD} web")
            start(member)
        site = Site(members, design.layout.site.apps[0])
        folders = re.findall(r"bind unix@(\S+)/", site.proxy.run(f"cat {CONFIG}"))
        site.proxy.run(f"mkdir -p $(dirname {SOCKET}) {' '.join(folders)}")
        assert await_primary(list(members.values())).name == "a"
        yield site
        for client in site.clients:
            client.answers.close()
            client.socket.close()


def test_clients_get_valkeys_own_answers_and_none_for_a_write_that_a_failover_loses(site):
    site.start_proxy()
    client, other, stranger = Client(site), Client(site), Client(site, login=False)
    assert stranger.ask("SET a 1")[0].startswith("-NOAUTH")
    assert client.ask(*["INCR n", "GET n"] * 2000) == [word for n in range(1, 2001) for word in (f":{n}", str(n))]
    assert [client.ask(line)[0] for line in ("MULTI", "INCR n", "EXEC")] == ["+OK", "+QUEUED", [":2001"]]
    assert client.ask("SET a 1", "MULTI", "DEL a", "DISCARD", "EVAL return(7) 0") == [
        "+OK",
        "+OK",
        "+QUEUED",
        "+OK",
        ":7",
    ]
    assert client.ask(f"SET large {LARGE}", "GET large", "GETDEL large", "GET a") == ["+OK", LARGE, LARGE, "1"]
    assert client.ask(*["LPUSH tasks a", "BRPOP tasks 0"] * 300) == [":1", ["tasks", "a"]] * 300
    # Neither Valkey nor the client reads for a while, so the proxy's buffers fill up and wrap around.
    values = [LARGE[size : 3 * size] for size in range(1, 2500)]
    site.members["a"].run(PAUSE_VALKEY.format(0.5))
    assert client.ask(*(f"SET value {value} GET" for value in values)) == ["$-1", *values[:-1]]
    client.send("CLIENT REPLY OFF", "INCR n", "CLIENT REPLY ON", "CLIENT REPLY SKIP", "INCR n", "INCR n")
    assert [client.read(), client.read()] == ["+OK", ":2004"]
    assert other.ask("SUBSCRIBE news") == [["subscribe", "news", ":1"]]
    assert other.ask("SET a 2")[0].startswith("-ERR Can't execute 'set'")
    assert other.ask("RESET", f"HELLO 3 AUTH web {site.password}", "SUBSCRIBE news")[2] == ["subscribe", "news", ":1"]
    other.send("SET a 2", "BRPOP tasks 0")
    assert other.read() == "+OK"
    assert client.ask("PUBLISH news hello") == [":1"]
    assert other.read() == ["message", "news", "hello"]
    assert client.ask(f"LPUSH tasks {LARGE}") == [":1"]
    assert other.read() == ["tasks", LARGE]
    assert other.ask(f"SET large {LARGE}", "GETDEL large", "QUIT") == ["+OK", LARGE, "+OK"]

    # A pause of the primary or of its replicas delays a write, and ends no connection.
    for names in ("a", "bc"):
        for name in names:
            site.members[name].run(PAUSE_VALKEY.format(PAUSE))
        assert client.ask("SET a 3") == Client(site).ask("SET a 4") == ["+OK"]

    # The first client stays with a process that a reload has replaced.
    site.start_proxy(f"-sf {site.proxy.run('cat /run/proxy.pid')}")
    assert client.ask("LPUSH tasks kept") == [":1"]
    writer, repeater, reader = Client(site), Client(site), Client(site)
    site.cut_replication()
    client.send("LPUSH tasks lost")
    writer.send("SET once 1 NX")
    until(lambda: reader.ask("GET once") != ["$-1"], "the write does not arrive")
    repeater.send("SET once 1 NX")
    assert not any(not waiter.is_waiting() and waiter.read() for waiter in (client, writer, repeater))
    kill(site.members["a"], "valkey", "sentinel")
    assert [waiter.read() for waiter in (client, writer, repeater)] == [""] * 3
    until(lambda: site.healthy() in (["b"], ["c"]), "no replica takes over", 90)
    assert Client(site).ask("LRANGE tasks 0 -1", "SET once 1 NX") == [["kept"], "+OK"]


def test_a_primary_that_returns_during_a_failover_acknowledges_nothing_and_the_last_server_can_go_on_alone(site):
    a, b, c = site.members.values()
    # The test does Sentinel's steps, and takes longer for them.
    for member in (a, b, c):
        kill(member, "sentinel")
    c.run(f"sed -i 's/^\\(local BRIEF_SECONDS.*\\), 4$/\\1, 20/' {ROOT}/write-barrier.lua")
    site.start_proxy()
    site.cut_replication()
    until(lambda: not site.healthy(), "the proxy keeps a primary without replicas")
    b.run(f"{ASK} web REPLICAOF NO ONE; nft delete table ip cut")
    until(lambda: site.healthy() == ["a"], "the primary does not return", 60)
    client = Client(site)
    client.send("SET lost 1")
    site.await_key("c", "lost")
    assert client.is_waiting()
    port = c.run(f"{ASK} web CONFIG GET tls-port").split()[1]
    c.run(f"{ASK} web REPLICAOF {b.address} {port}")
    assert client.read() == ""
    until(lambda: site.healthy() == ["b"], "the proxy does not find the new primary", 60)
    assert Client(site).ask("GET lost", "SET kept 1") == ["$-1", "+OK"]

    kill(a, "valkey")
    kill(c, "valkey")
    until(lambda: not site.healthy(), "the proxy keeps a primary without replicas")
    b.run(f"touch {LOST}; {WITHOUT_MAJORITY}")
    until(lambda: site.healthy() == ["b"], "the last server does not serve")
    assert Client(site).ask("INCR kept") == [":2"]
