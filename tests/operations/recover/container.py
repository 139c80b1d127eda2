"""The real daemons on loopback, in a container of the lab's image that has no network and no systemd."""

from __future__ import annotations

import json
import subprocess
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from gzip import compress
from pathlib import Path

from colonnade.lab.host import environment
from colonnade.model.step_programs import step_program
from tests.golden.test_accepted import CONTAINER

# Files instead of pipes: a daemon that a script starts keeps them open.
SHELL = """
import json, subprocess, sys, tempfile
for line in sys.stdin:
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        done = subprocess.run(["sh", "-c", json.loads(line)], stdin=subprocess.DEVNULL, stdout=output, stderr=errors)
        output.seek(0), errors.seek(0)
        print(json.dumps([done.returncode, output.read().decode(), errors.read().decode()]), flush=True)
"""


@dataclass(frozen=True)
class Container:
    process: subprocess.Popen[str]

    def attempt(self, script: str) -> tuple[int, str, str]:
        """Runs the script as root, and returns its status, output and errors."""
        print(json.dumps(script), file=self.process.stdin, flush=True)
        return tuple(json.loads(self.process.stdout.readline()))

    def run(self, script: str) -> str:
        status, output, errors = self.attempt(f"set -e\n{script}")
        assert status == 0, f"{script[-300:]}\n{output}{errors}"
        return output.strip()

    def write(self, path: str, text: str) -> None:
        self.run(f"mkdir -p {Path(path).parent}; cat >{path} <<'END_OF_FILE'\n{text}\nEND_OF_FILE\nchmod 755 {path}")


def step_command(step, argument) -> str:
    """Returns a command that runs the step from its zip file, as the unit of a recovery does."""
    packed = b64encode(compress(step_program(step, argument))).decode()
    return f"zip=$(mktemp); echo {packed} | base64 -d | gunzip >$zip; /usr/bin/python3 -IS $zip"


@contextmanager
def container(root: Path) -> Iterator[Container]:
    command = [*CONTAINER, f"--directory={root}", "python3", "-c", SHELL]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=environment()) as process:
        yield Container(process)
