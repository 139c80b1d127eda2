"""A local proxy and three stand-ins for database servers, in a network of their own. a is the primary."""

import ctypes
import socket
import subprocess
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from colonnade.components.shared.cache_socket import cache_folder
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.lab.host import environment
from colonnade.spec import load
from tests.golden.running_server import SITE
from tests.golden.test_accepted import root as root  # the image
from tests.lua.members import Member, serve, server_tls
from tests.lua.proxy import POOLS, Proxy, write_files
from tests.sites import design_of, with_options

CLONE_NEWNET = 0x40000000
POOLED = 'path = ".", command = "serve", limit_requests = false, database.pool = "transaction"'
APPS = f"""
apps.web = {{ {POOLED}, health = "/", page_cache = true }}
apps.api = {{ {POOLED}, prefix = "/api", health = "/api/" }}
"""


@pytest.fixture(scope="module")
def design(request, tmp_path_factory):
    """A module with `READS = "consistent"` gets the read barrier. A module's `SITE` replaces the three servers."""
    spec = tmp_path_factory.mktemp("spec") / "colonnade.toml"
    spec.write_text(getattr(request.module, "SITE", SITE) + APPS)
    return design_of(with_options(load(spec).site, PatroniOptions(reads=getattr(request.module, "READS", "eventual"))))


@pytest.fixture
def own_network(design):
    """This thread, and all that it starts, see only a loopback device with the site's addresses."""
    libc = ctypes.CDLL(None)
    with Path("/proc/thread-self/ns/net").open() as usual:
        assert libc.unshare(CLONE_NEWNET) == 0
        try:
            commands = [
                "link set lo up",
                *(f"addr add {server.address} dev lo" for server in design.layout.site.servers),
            ]
            subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True, env=environment())
            yield
        finally:
            assert libc.setns(usual.fileno(), CLONE_NEWNET) == 0


@pytest.fixture
def proxy(root, design, own_network):
    # Not tmp_path: the path of a socket has at most 107 characters.
    with TemporaryDirectory() as name, ExitStack() as stack:
        folder = Path(name)
        write_files(design, "a", folder)
        (folder / POOLS).parent.mkdir(parents=True)
        for app in design.layout.site.apps:
            Path(f"{folder}{cache_folder(app)}").mkdir()
        members = {name: Member(name, "primary" if name == "a" else "replica") for name in design.servers}
        running = Proxy(root, folder, design, members)
        stack.callback(_pgbouncer_listener(running).shutdown, socket.SHUT_RDWR)
        for member in members.values():
            stack.callback(member.stop)
            _start_member(running, member)
        stack.callback(running.stop)
        running.start()
        yield running


def _start_member(proxy, member):
    address, folder = proxy.design.layout.site.by_name[member.name].address, proxy.folder / member.name
    write_files(proxy.design, member.name, folder)
    tls = server_tls(*(folder / f"etc/colonnade/tls/postgres/server.{kind}" for kind in ("crt", "key")))
    for port, answer in ((8008, member.patroni), (5432, member.postgres), (8433, member.position)):
        member.listeners[port] = serve(socket.create_server((address, port)), answer, tls)
    if member.name == "a":
        path = proxy.folder / "var/run/postgresql/.s.PGSQL.5432"
        path.parent.mkdir(parents=True)
        member.listeners[path] = serve(socket.create_server(str(path), family=socket.AF_UNIX), member.postgres, tls)


def _pgbouncer_listener(proxy):
    listener = socket.create_server(str(proxy.folder / "run/colonnade-reconnect.sock"), family=socket.AF_UNIX)
    return serve(listener, lambda client: proxy.reconnects.append(client.recv(100).decode().strip()))
