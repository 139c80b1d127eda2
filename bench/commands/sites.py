"""The folders and labs on which the commands are timed. Each is made when a case first needs it."""

from __future__ import annotations

import json
import shlex
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from bench.command import COLONNADE, LARGE_DISKS, Run, run
from bench.commands import inputs

HEAD = """name = "{name}"
domain = "shop.example.com"
base.journal = "2G"
{more}
[apps.web]
path = "web"
asgi = "pages:app"
health = "/healthz"
workers = 1
canary = 0
watch = 0
uploads = {{ path = "media", size = "1G" }}
processes.queue = {{ command = "sleep infinity", settle = 1 }}
jobs.report = {{ command = "true", at = "2099-01-01 12:00" }}
database.readers.charts.ssh_key = "{key}"
"""
OTHER_APP = """
[apps.app{number}]
path = "app{number}"
host = "app{number}.example.com"
asgi = "pages:app"
health = "/healthz"
workers = 1
canary = 0
watch = 0
"""
ONE_SERVER = """alerts.webhook = "http://127.0.0.1:9555/"
servers.all.a = { address = "203.0.113.11", memory = "8G" }
"""
RECEIVER = """
import http.server
class Accept(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["content-length"]))
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 9555), Accept).serve_forever()
"""
BUCKET = """backups = { bucket = "backups", endpoint = "s3.example.com", access_key = "S3_ID", secret_key = "S3_KEY" }
servers.all.a = { address = "203.0.113.11", memory = "8G" }
"""
STANDBY = """name = "{name}-b"
partner = "production"
servers = {{ inherit = false, all.b = {{ address = "198.51.100.7", memory = "8G" }} }}
"""


class Failed(Exception):
    """What a case needs could not be made."""


@dataclass(frozen=True)
class Site:
    """A folder with a spec. `kind` is a key of `KINDS`."""

    work: Path
    kind: str
    scale: int

    @property
    def name(self) -> str:
        return f"timed-{self.kind}-{self.scale}"

    @property
    def folder(self) -> Path:
        return self.work / self.name

    @property
    def spec(self) -> Path:
        return self.folder / "colonnade.toml"

    @property
    def _environment(self) -> tuple[str, ...]:
        """Gives the benchmark an operator's key of its own."""
        return "env", f"XDG_CONFIG_HOME={self.work / 'config'}"

    def time(self, line: str, stdin: str = "", *, until_output: bool = False) -> Run:
        """Runs a command line of colonnade in the folder."""
        words = (*self._environment, str(COLONNADE), *shlex.split(line))
        return run(*words, folder=self.folder, stdin=stdin, until_output=until_output)

    def do(self, line: str, stdin: str = "") -> Run:
        if (done := self.time(line, stdin)).code:
            raise Failed(f"{line}: {done.errors[-600:]}")
        return done

    def once(self, name: str, make: Callable[[Site], object]) -> None:
        """Makes an input, unless an earlier case or run has made it."""
        if not (mark := self.folder / f"has-{name}").exists():
            make(self)
            mark.touch()

    def machines(self) -> list[dict[str, str]]:
        return list(json.loads(self.do("lab ps -o json").output))

    def on_server(self, script: str, stdin: str = "") -> float:
        """Runs a script as root on the first machine, and returns the seconds that it took there."""
        state, timed = self.folder / ".colonnade/lab", f"set -e; TIMEFORMAT=%R; time {{ {script}\n}}"
        options = ("-F", "none", "-i", str(state / "id_ed25519"), "-o", f"UserKnownHostsFile={state / 'known_hosts'}")
        login = f"root@{self.machines()[0]['address']}"
        done = run("ssh", *options, "-o", "BatchMode=yes", login, f"bash -c {shlex.quote(timed)}", stdin=stdin)
        if done.code:
            raise Failed(f"{script}: {done.errors[-600:]}")
        return float(done.errors.split()[-1])

    def write(self) -> None:
        """Writes the spec and the apps, unless the folder has them."""
        if self.spec.exists():
            return
        self.folder.mkdir(parents=True, exist_ok=True)
        for name in ("reader", "anna"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.folder / name], check=True)
        has_apps, servers = KINDS[self.kind]
        others = range(2, 2 * self.scale + 1) if has_apps else ()
        for app in ("web", *(f"app{number}" for number in others)):
            inputs.write_app(self.folder / app, 28)
        key = (self.folder / "reader.pub").read_text().strip()
        head = HEAD.format(name=self.name, more=servers(self.scale), key=key)
        self.spec.write_text(head + "".join(OTHER_APP.format(number=number) for number in others))

    def start(self) -> None:
        """Starts the lab, unless it runs or the site needs none."""
        if self.kind != "local":
            self.once("lab", Site._set_up)

    def remove_if_broken(self) -> None:
        """Removes the lab of an earlier run, unless all its machines still run."""
        if (self.folder / "has-lab").exists() and any(machine["state"] != "running" for machine in self.machines()):
            self.stop()

    def _set_up(self) -> None:
        for name in ("S3_ID", "S3_KEY") if self.kind == "pair" else ():
            self.do(f"secrets set {name} -e lab", "test")
        if (done := run(*self._environment, *LARGE_DISKS, "lab", "up", folder=self.folder)).code:
            raise Failed(f"lab up: {done.errors[-600:]}")
        if self.kind == "one":
            # Alerts that cannot be sent would make the site unhealthy.
            self.on_server(f"systemd-run -q python3 -c {shlex.quote(RECEIVER)}")

    def stop(self) -> None:
        if self.kind != "local":
            self.time("lab down")
        for mark in self.folder.glob("has-*"):
            mark.unlink()


def _several(scale: int) -> str:
    """Returns three servers with all roles, and web servers beside them: 30 app servers would overload two cores."""

    def listed(numbers: range) -> str:
        return "{ " + ", ".join(f's{number} = "203.0.113.{10 + number}"' for number in numbers) + " }"

    more = f"servers.web = {listed(range(4, 3 * scale + 1))}\n" if scale > 1 else ""
    return f'vip = "203.0.113.100"\nservers.all = {listed(range(1, 4))}\n{more}'


KINDS: dict[str, tuple[bool, Callable[[int], str]]] = {
    "local": (True, _several),
    "one": (True, lambda scale: ONE_SERVER),
    "several": (False, _several),
    "pair": (False, lambda scale: BUCKET),
    "staging": (False, lambda scale: ONE_SERVER),
}
"""Whether the number of apps grows with the scale, and the lines of the spec that name the servers."""
