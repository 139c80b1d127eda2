"""What the tests do with their site."""

from __future__ import annotations

import json
import shlex
import subprocess
import threading
import time
from contextlib import contextmanager
from dataclasses import dataclass

from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.sites import LabSite

HOST = "shop.example.com"


@dataclass(frozen=True)
class Shop:
    site: LabSite

    def run(self, *words, check=True, stdin=None):
        done = self.site.run(words[0], "-e", "lab", *words[1:], check=check, stdin=stdin)
        print(f"$ colonnade {' '.join(words)}\n{done.stderr}{done.stdout}")
        return done

    def begin(self, *words):
        # A shell starts a background job with SIGINT ignored, and commands would inherit that.
        command = ["env", "--default-signal=INT", self.site.command, words[0], "-e", "lab", *words[1:]]
        return subprocess.Popen(command, cwd=self.site.spec.parent, stdout=subprocess.PIPE, text=True)

    def apply(self, check=True):
        return self.run("apply", "--yes", check=check)

    def deploy(self, *options, check=True):
        """Deploys a changed file."""
        self.write("shop/version", str(time.time()))
        return self.run("deploy", "--app", "shop", *options, check=check)

    def edit(self, old, new):
        assert old in self.site.spec.read_text()
        self.site.spec.write_text(self.site.spec.read_text().replace(old, new, 1))

    def write(self, name, text):
        (self.site.spec.parent / name).write_text(text)

    def on_server(self, command):
        return on(self.site, "a", command)

    def page(self):
        return json.loads(asked(self.site, HOST, "/")[2])

    def log(self, units="colonnade-shop*", since=0):
        return self.on_server(f"journalctl --namespace='*' -q -o cat -u '{units}' --since=@{since:.3f}")

    def units(self, pattern, state="active"):
        listed = self.on_server(f"systemctl list-units --plain --no-legend --state={state} '{pattern}'")
        return [line.split()[0] for line in listed.splitlines()]

    def is_planned(self):
        return self.run("plan", "--exit-code", check=False).returncode != 0

    @contextmanager
    def key(self, name):
        """Sets a key in the app's cache."""
        cli = "set -a; . /etc/colonnade/apps/shop.env; valkey-cli --no-auth-warning -u $REDIS_URL"
        self.on_server(f"{cli} set {shlex.quote(name)} 1")
        try:
            yield
        finally:
            self.on_server(f"{cli} del {shlex.quote(name)}")

    @contextmanager
    def no_request_fails(self):
        """Posts to a quick and a slow page meanwhile. A load balancer does not send a POST twice."""
        statuses, ended = [], threading.Event()

        def visit(path):
            while not ended.wait(0.05):
                try:
                    statuses.append(asked(self.site, HOST, path, "-d", "x")[0])
                except subprocess.CalledProcessError as error:
                    statuses.append(error.returncode)

        visitors = [threading.Thread(target=visit, args=(path,)) for path in ("/", "/slow")]
        for visitor in visitors:
            visitor.start()
        try:
            yield
        finally:
            ended.set()
            for visitor in visitors:
                visitor.join()
        assert set(statuses) == {200}, [status for status in statuses if status != 200]
