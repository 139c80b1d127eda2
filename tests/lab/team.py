"""Operators of one lab site, each with their own home, keys and clone of the project."""

from __future__ import annotations

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from tests.lab.sites import LabSite

SECRETS = ".colonnade/lab/colonnade.secrets.age"
# What a team has in its repository for a real site.
SHARED = f"{SECRETS} .colonnade/lab/known_hosts .colonnade/lab/*.pem"


@dataclass(frozen=True)
class Laptop:
    name: str
    folder: Path
    command: Path

    @property
    def project(self) -> Path:
        return self.folder / "shop"

    @property
    def site(self) -> LabSite:
        return LabSite(self.project / "colonnade.toml", str(self.command))

    def start(self, script: str, **variables: str) -> subprocess.Popen[str]:
        """Start shell commands in the project. Their errors are part of their output."""
        self.project.mkdir(parents=True, exist_ok=True)
        git = {f"GIT_{role}_{part}": self.name for role in ("AUTHOR", "COMMITTER") for part in ("NAME", "EMAIL")}
        own = {"XDG_CONFIG_HOME": str(self.folder / "config"), "PATH": f"{self.command.parent}:{os.environ['PATH']}"}
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        environment = {**os.environ, **git, **own, **variables}
        return subprocess.Popen(["bash", "-ec", script], cwd=self.project, env=environment, text=True, **streams)

    def run(self, script: str, status: int | None = 0, **variables: str) -> str:
        """Return what shell commands print. They must end with this status, unless it is None."""
        with self.start(script, **variables) as process:
            output = process.communicate()[0]
        print(f"{self.name}$ {script}\n{output}")
        assert status in (None, process.returncode), f"{script}: {process.returncode}\n{output}"
        return output

    def edit(self, old: str, new: str) -> None:
        text = self.site.spec.read_text()
        assert old in text, text
        self.site.spec.write_text(text.replace(old, new, 1))

    def commit(self) -> None:
        self.run(f"git add -A && git add -f {SHARED} && git commit -qm change")

    def push(self) -> None:
        self.commit()
        self.run("git push -q origin HEAD:main")

    def pull(self, status: int = 0) -> str:
        return self.run("git pull -q --no-rebase --no-edit origin main", status)

    def ssh(self, address: str, command: str) -> str:
        """Return the shell command that runs another command on a server, with this operator's key."""
        files = "-i .colonnade/lab/id_ed25519 -o UserKnownHostsFile=.colonnade/lab/known_hosts"
        return f"ssh -F none -o IdentitiesOnly=yes -o BatchMode=yes {files} root@{address} '{command}'"

    def fingerprint(self, key: str = ".colonnade/lab/id_ed25519") -> str:
        return self.run(f"ssh-keygen -lf {key}.pub").split()[1]

    def events(self) -> list[dict]:
        return json.loads(self.run("colonnade events -e lab --since 1d -o json"))["events"]
