"""A site of three servers with a standby of one, and visitors who write."""

from __future__ import annotations

import http.client
import json
import re
import shlex
import shutil
import socket
import ssl
import threading
import time
import uuid
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path

from colonnade.spec import load
from tests.docs.pages import ROOT
from tests.lab.backups.storage import LabBucket
from tests.lab.machines import on
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until

PRODUCTION, STANDBY = "lab", "lab-standby"
HOST = "shop.example.com"
PAGE = ROOT / "docs/standby.md"
ASKING = ("apply", "stand-by", "take-over")


def blocks(heading, language):
    section = PAGE.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(rf"```{language}\n(.*?)```", section, re.S)


def documented(heading):
    """Returns the words of each command in a section of docs/standby.md, for the lab and without questions."""
    lines = [line for block in blocks(heading, "sh") for line in block.splitlines()]
    commands = [shlex.split(line, comments=True)[1:] for line in lines]
    assert commands
    aimed = [[STANDBY if word == "standby" else word for word in words] for words in commands]
    aimed = [words if "-e" in words else [*words, "-e", PRODUCTION] for words in aimed]
    return [[*words, "--yes"] if words[0] in ASKING else words for words in aimed]


@dataclass(frozen=True)
class Pair:
    lab: LabSite
    bucket: object = None

    def run(self, environment, *words, check=True):
        return self.said([*words, "-e", environment], check)

    def said(self, words, check=True):
        """Returns all that a command prints. Without `check`, the command must fail."""
        began = time.monotonic()
        done = self.lab.run(*words, check=check, timeout=900)
        print(f"$ colonnade {shlex.join(words)}  # {time.monotonic() - began:.0f} s\n{done.stderr}{done.stdout}")
        assert check or done.returncode
        return done.stderr + done.stdout

    def run_documented(self, heading):
        return "".join(self.said(words) for words in documented(heading))

    def site(self, environment):
        return load(self.lab.spec, environment).site

    def status(self, environment):
        return json.loads(self.lab.run("status", "-e", environment, "-o", "json", check=False).stdout)

    def await_status(self, environment, verdict, reason="", within=180):
        deadline = time.monotonic() + within
        while (seen := self.status(environment))["verdict"] != verdict or reason not in " ".join(seen["reasons"]):
            assert time.monotonic() < deadline, (seen["verdict"], seen["reasons"])
            time.sleep(2)
        return seen

    def replayed(self, environment):
        """Returns a Unix time up to which the standby has replayed all commits."""
        return time.time() - self.status(environment)["standby"]["commit_age_seconds"] - 1

    def visitor(self, environment):
        return Visitor(self.site(environment).addresses[0], self.lab.state / "internet-ca.pem")

    def sql(self, environment, statement):
        return self.lab.run("psql", "-e", environment, "--admin", "--", "-Atqc", statement).stdout.strip()

    def alerts(self, server):
        """Returns the alerts that fire or are about to."""
        ask = "curl -s --cacert ca.crt --cert server.crt --key server.key https://$(hostname):9090/api/v1/alerts"
        alerts = json.loads(on(self.lab, server, f"cd /etc/colonnade/tls/monitor && {ask}"))["data"]["alerts"]
        return {alert["labels"]["alertname"] for alert in alerts} - {"Watchdog"}

    def ticks(self, *servers):
        """Returns the scheduled time of each run of the job, by the servers' journals."""
        journal = "journalctl --namespace='*' -u colonnade-web-tick -o cat --no-pager"
        return [int(at) for server in servers for at in re.findall(r"tick for (\d+)", on(self.lab, server, journal))]

    def running(self, server):
        """Returns the units of the app, and of a database that could take writes."""
        units = "'colonnade-web*.service' 'colonnade-uploads-*' patroni.service"
        return on(self.lab, server, f"systemctl list-units --plain --no-legend --state=active,activating {units}")


@contextmanager
def with_bucket(folder):
    """Copies the site's files there. `lab up` will start the machines and the bucket."""
    shutil.copytree(Path(__file__).with_name("site"), folder)
    lab = LabSite(folder / "colonnade.toml")
    renamed(lab.spec)
    for name in ("S3_ID", "S3_KEY"):
        lab.run("secrets", "set", name, "-e", "lab", stdin="test")
    lab.lab("down")
    yield Pair(lab, LabBucket(lab.name))


def with_one_server(spec):
    """Leaves production one server, and the app no process and no job."""
    text = re.sub(r"(?m)^(vip = |processes\.|jobs\.).*\n", "", spec.read_text())
    spec.write_text(re.sub(r"(?m)^all = .*", 'all = { a = "203.0.113.11" }', text))


def add_standby(pair):
    """Writes the overlay of the manual, and creates the standby's machine."""
    overlay = pair.lab.spec.with_name("colonnade.standby.toml")
    overlay.write_text(blocks("Set up a standby", "toml")[0])
    pair.lab.lab("up")


@dataclass
class Visitor:
    """Asks one address for the site's name, and trusts only the lab's public CA."""

    address: str
    cas: Path
    written: dict[str, float] = field(default_factory=dict)
    """When the request of each acknowledged write was answered."""
    refusals: list[object] = field(default_factory=list)

    def ask(self, method="GET", path="/"):
        # The second certificate: the first is that of the site's own CA.
        context = ssl.create_default_context(cadata="-----BEGIN" + self.cas.read_text().split("-----BEGIN")[-1])
        connection = http.client.HTTPSConnection(HOST, timeout=60)
        plain = socket.create_connection((self.address, 443), 60)
        connection.sock = context.wrap_socket(plain, server_hostname=HOST)
        try:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode(), answer.getheader("Retry-After")
        finally:
            connection.close()

    def get(self, path="/"):
        status, text, _ = self.ask(path=path)
        assert status == 200, text
        return json.loads(text)

    def write(self):
        key = f"key-{uuid.uuid4().hex}"
        try:
            status, _, retry_after = self.ask("POST", f"/{key}")
        except (OSError, http.client.HTTPException) as error:
            status, retry_after = repr(error), None
        if status == 200:
            self.written[key] = time.time()
        else:
            self.refusals.append("maintenance page" if retry_after else status)

    def await_writes(self, more=5):
        wanted = len(self.written) + more
        until(lambda: len(self.written) >= wanted, f"no writes: {self.refusals[-3:]}", 120)

    @property
    def longest_pause(self):
        times = sorted(self.written.values())
        return max(later - earlier for earlier, later in pairwise(times))

    @contextmanager
    def writing(self, wait=True):
        stop = threading.Event()

        def write_on():
            while not stop.wait(0.3):
                self.write()

        thread = threading.Thread(target=write_on, daemon=True)
        thread.start()
        try:
            if wait:
                self.await_writes()
            yield self
        finally:
            stop.set()
            thread.join()
