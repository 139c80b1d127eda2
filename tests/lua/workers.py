"""Real application servers with a site's launchers and options, and visitors who come to them through the proxy."""

import os
import re
import select
import shlex
import signal
import socket
import subprocess
import sys
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path

import pytest
from uv import find_uv_bin

from colonnade.build.app_servers import PACKAGES
from colonnade.components.app.workers import port
from colonnade.model.resources import File
from tests.lua.proxy import PATIENCE, until
from tests.sites import file_of

ONE_SERVER = """
name = "shop"
domain = "shop.example.com"
servers.all = { a = "203.0.113.11" }
"""


@pytest.fixture(scope="session")
def packages(tmp_path_factory):
    """The folder with the application servers that releases get."""
    folder = tmp_path_factory.mktemp("packages")
    pins = sorted({pin for pins in PACKAGES.values() for pin in pins})
    install = [find_uv_bin(), "pip", "install", "--quiet", "--python", sys.executable, "--target", folder]
    subprocess.run([*install, *pins], check=True)
    return folder


@contextmanager
def running_worker(proxy, packages, name):
    """Run the first worker of an app in the proxy's folder, with its output in the file `log`."""
    app = next(app for app in proxy.design.layout.site.apps if app.name == name)
    for _, file in proxy.design.servers["a"].all(File):
        if file.path.startswith(("/etc/colonnade/apps/run-", "/etc/colonnade/apps/colonnade_")):
            path = Path(f"{proxy.folder}{file.path}")
            path.parent.mkdir(exist_ok=True)
            path.write_text(file.content)
    unit = file_of(proxy.design, "a", f"/etc/colonnade/apps/{name}.units/colonnade-{name}@.service")
    command = re.search(r"ExecStart=\S+ (.*)", unit)[1].replace("${PORT}", str(port(app, 1)))
    words = [sys.executable, *shlex.split(command.replace("/etc/", f"{proxy.folder}/etc/"))]
    variables = {"PYTHONPATH": f"{packages}:{Path(__file__).parent}", "PYTHONUNBUFFERED": "1"}
    (proxy.folder / "begun").touch()
    with (proxy.folder / "log").open("a") as log:
        worker = subprocess.Popen(words, cwd=proxy.folder, env=variables, stdout=log, stderr=log, process_group=0)
    try:
        until(lambda: re.search(rf"\napp-{name},a-1,.*,UP,.*L7OK", proxy.admin("show stat")), "the worker is healthy")
        yield worker
    finally:
        with suppress(ProcessLookupError):
            os.killpg(worker.pid, signal.SIGKILL)
        worker.wait()


class Visit:
    """A request that has been sent, as nginx sends it."""

    def __init__(self, proxy, app, path, headers=None):
        self.connection = HTTPConnection(app)
        self.connection.sock = proxy.connect(f"run/colonnade-endpoints/{app}.sock").connection
        self.connection.sock.settimeout(PATIENCE)
        self.connection.request("GET", path, headers={"X-Forwarded-For": "192.0.2.1", **(headers or {})})

    def has_answer(self):
        return bool(select.select([self.connection.sock], [], [], 0)[0])

    def answer(self):
        with closing(self.connection), self.connection.getresponse() as response:
            return response.status, response.read()

    def status(self):
        return self.answer()[0]

    def leave(self):
        self.connection.sock.shutdown(socket.SHUT_RDWR)
        self.connection.close()


def begun(proxy, pattern):
    """Return how many requests for such paths the worker has begun."""
    return len(re.findall(f"^{pattern}$", (proxy.folder / "begun").read_text(), re.MULTILINE))
