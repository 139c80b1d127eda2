"""Projects for `colonnade try`, and the command as a user runs it."""

from __future__ import annotations

import json
import re
import shutil
import signal
import subprocess
import time
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.lab.sites import COMMAND, renamed

HERE = Path(__file__).parent
REQUIREMENTS = "flask==3.1.3\npsycopg[binary]==3.3.9\nredis==6.4.0\n"
SITE = """\
name = "trial"
domain = "shop.example.com"

[servers]
all = { a = "203.0.113.2", b = "203.0.113.3", c = "203.0.113.4" }

[apps.web]
path = "."
health = "/healthz"
uploads = "media"
"""
PYTHON = """\
wsgi = "app:app"
static = "static"
migrate = "python migrate.py"
processes = { tasks = "python tasks.py" }
"""
PATIENCE = 600


@dataclass(frozen=True)
class Project:
    folder: Path

    @classmethod
    def create(cls, folder):
        shutil.copytree(HERE / "apps", folder, ignore=shutil.ignore_patterns("__pycache__"))
        shutil.copytree(HERE / "node", folder, dirs_exist_ok=True)
        (folder / "requirements.txt").write_text(REQUIREMENTS)
        project = cls(folder)
        project.write()
        return project

    def write(self, app="right", keys=PYTHON):
        """Makes one of the apps the project's, with these keys in its table."""
        # Beside the project: `try` must not see half of the change.
        spec = self.folder.with_name("next.toml")
        spec.write_text(SITE + keys)
        renamed(spec)
        (self.folder / "app.py").write_text(f"from {app} import app\n")
        spec.replace(self.folder / "colonnade.toml")

    def run(self, *words):
        options = {"text": True, "capture_output": True, "stdin": subprocess.DEVNULL, "timeout": PATIENCE}
        done = subprocess.run([COMMAND, *words], cwd=self.folder, **options)
        print(done.stdout, done.stderr)
        return done

    @contextmanager
    def trial(self, *options):
        """Yields a trial that stays, after its first round."""
        output = self.folder.with_name("output")
        with output.open("w") as errors:
            words = [COMMAND, "try", "--stay", "-o", "json", *options]
            process = subprocess.Popen(
                words, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors
            )
        trial = Trial(self, process, output)
        try:
            trial.wait_for(r"round 1: visited")
            yield trial
        finally:
            if process.poll() is None:
                trial.end()


@dataclass
class Trial:
    project: Project
    process: subprocess.Popen
    output: Path
    read: int = 0
    """Characters of the output that belong to earlier rounds."""

    @property
    def url(self):
        return re.search(r"Open (http://localhost:\d+)/ and log in", self.output.read_text())[1]

    @property
    def printed(self):
        return self.output.read_text()[self.read :]

    @property
    def facts(self):
        """The first line of each fact of this round, and its fix."""
        return dict(re.findall(r"(?m)^(.*)\n  try: (.*)", self.printed))

    def wait_for(self, pattern, within=PATIENCE):
        deadline = time.monotonic() + within
        while not re.search(pattern, self.printed):
            assert self.process.poll() is None and time.monotonic() < deadline, f"no {pattern}:\n{self.printed}"
            time.sleep(0.1)

    def round(self, app="right", keys=PYTHON):
        """Changes the project, and returns the facts of the round that follows."""
        self.read = len(self.output.read_text())
        self.project.write(app, keys)
        self.wait_for(r"round \d+: visited", within=400)
        print(self.printed)
        return self.facts

    def curl(self, path, *options):
        """Requests a page as a browser would, with its cookies."""
        jar = self.output.with_name("cookies")
        words = ["curl", "-fsSL", "-m", "60", "--noproxy", "*", "-b", jar, "-c", jar, "-H", f"Origin: {self.url}"]
        return subprocess.check_output([*words, *options, self.url + path], text=True)

    def end(self):
        """Ends it with Ctrl-C, and returns its report."""
        self.process.send_signal(signal.SIGINT)
        return json.loads(self.process.communicate(timeout=120)[0] or "null")
