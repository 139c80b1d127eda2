"""A job of CI, to which the lab's machines are production: a fresh clone, a deploy key, no terminal and no secrets."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

import yaml

from colonnade.spec import load
from tests.lab.sites import LabSite
from tests.sites import ROOT


def documented_command() -> str:
    """What both jobs of the manual run after they have installed colonnade."""
    github, gitlab = map(
        yaml.safe_load, re.findall(r"^```yaml\n(.*?)^```", (ROOT / "docs/ci.md").read_text(), re.M | re.S)
    )
    step = github["jobs"]["deploy"]["steps"][-1]
    assert step["run"] == gitlab["deploy"]["script"][-1] and [*step["env"]] == ["COLONNADE_DEPLOY_KEY"]
    return str(step["run"])


@dataclass(frozen=True)
class Job:
    site: LabSite
    folder: Path

    @property
    def key(self) -> Path:
        return self.folder / "deploy"

    @property
    def clone(self) -> Path:
        return self.folder / "clone"

    def grant(self, app: str) -> None:
        """The operator's part."""
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True)
        table, public = f"[apps.{app}]\n", self.key.with_suffix(".pub").read_text().strip()
        self.site.spec.write_text(self.site.spec.read_text().replace(table, f'{table}deploy_keys = ["{public}"]\n'))
        self.site.run("apply", "-e", "lab", "--yes")

    def deploy(self, answer: str) -> subprocess.CompletedProcess[str]:
        """A commit whose health page has this answer."""
        repository = self.folder / "repository"
        for folder in (repository, self.clone):
            shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(self.site.spec.parents[1] / "guestbook", repository)
        for file in (self.site.state / "known_hosts", *self.site.spec.parent.glob("*.pem")):
            shutil.copy(file, repository)
        (repository / "colonnade.toml").write_text(self._production_spec())
        api = repository / "guestbook/api.py"
        api.write_text(api.read_text().replace('"ok\\n"', f'"{answer}\\n"'))
        commit = "git init -q; git add -A; git -c user.name=a -c user.email=a@example.com commit -qm app"
        subprocess.run(["sh", "-ec", f"{commit}; git clone -q . ../clone"], cwd=repository, check=True)
        return self.run(documented_command())

    def run(self, command: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        (self.folder / "home").mkdir(exist_ok=True)
        # Where this computer gets its packages.
        sources = {name: value for name, value in os.environ.items() if re.match("PIP_|UV_|SSL_|.*_(?i:proxy)$", name)}
        variables = {
            **sources,
            "HOME": str(self.folder / "home"),
            "PATH": f"{Path(self.site.command).parent}:{os.defpath}",
            "COLONNADE_DEPLOY_KEY": self.key.read_text().strip(),
        }
        words = ["sh", "-ec", command]
        done = subprocess.run(
            words, cwd=self.clone, env=variables, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )
        assert not check or done.returncode == 0, done.stdout + done.stderr
        return done

    def _production_spec(self) -> str:
        text = self.site.spec.read_text().replace("../guestbook", ".")
        for server in load(self.site.spec).site.servers:
            text = text.replace(f'"{server.address}"', f'"{self.site.address_of(server.name)}"')
        return f'{text}\n[ssh]\nknown_hosts = "known_hosts"\n'
