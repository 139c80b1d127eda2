"""A job of CI, to which the lab's machines are production: a fresh clone, a deploy key, no terminal and no secrets."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import venv
from dataclasses import dataclass
from pathlib import Path

import yaml

from colonnade.spec import load
from tests.lab.sites import LabSite
from tests.sites import ROOT

OPERATORS_FILES = shutil.ignore_patterns(".colonnade", "*.age", "__pycache__")


def documented_jobs() -> dict[str, list[str]]:
    """The commands of the manual's jobs."""
    github, gitlab = map(
        yaml.safe_load, re.findall(r"^```yaml\n(.*?)^```", (ROOT / "docs/ci.md").read_text(), re.M | re.S)
    )
    steps = github["jobs"]["deploy"]["steps"]
    assert [*steps[-1]["env"]] == ["COLONNADE_DEPLOY_KEY"]
    return {"github": [step["run"] for step in steps if "run" in step], "gitlab": gitlab["deploy"]["script"]}


def commit(repository: Path) -> str:
    script = (
        "git init -q; git add -A; git -c user.name=a -c user.email=a@example.com commit -qm all; git rev-parse HEAD"
    )
    return subprocess.check_output(["sh", "-ec", script], cwd=repository, text=True).strip()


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
        """With the site's own command."""
        self.check_out(answer)
        return self.run("colonnade deploy")

    def run_as_documented(self, forge: str, folder: Path) -> None:
        """On a runner that has Python and no colonnade. GitHub's has pipx too."""
        shutil.copytree(ROOT / "src", folder / "colonnade/src", ignore=OPERATORS_FILES)
        for name in ("pyproject.toml", "README.md"):
            shutil.copy(ROOT / name, folder / "colonnade")
        source = f"{(folder / 'colonnade').as_uri()}@{commit(folder / 'colonnade')}"
        venv.create(folder / "python", with_pip=True)
        programs = f"{folder}/python/bin:{self.folder}/home/.local/bin"
        shutil.rmtree(self.folder / "home/.local", ignore_errors=True)
        self.run("! command -v colonnade", programs=programs)
        if forge == "github":
            self.run("pip install pipx", programs=programs)
        for command in documented_jobs()[forge]:
            self.run(command.replace("URL@COMMIT", source), programs=programs)

    def check_out(self, answer: str) -> None:
        """A fresh clone of the repository's next commit, whose health page has this answer."""
        repository = self.folder / "repository"
        shutil.rmtree(self.clone, ignore_errors=True)
        if repository.exists():
            subprocess.run(["git", "rm", "-rq", "."], cwd=repository, check=True)
        shutil.copytree(self.site.session.site.apps[0].path, repository, ignore=OPERATORS_FILES, dirs_exist_ok=True)
        for file in (self.site.state / "known_hosts", *self.site.spec.parent.glob("*.pem")):
            shutil.copy(file, repository)
        (repository / "colonnade.toml").write_text(self._production_spec())
        api = repository / "guestbook/api.py"
        api.write_text(api.read_text().replace('"ok\\n"', f'"{answer}\\n"'))
        commit(repository)
        subprocess.run(["git", "clone", "-q", repository, self.clone], check=True)

    def run(self, command: str, check: bool = True, programs: str = "") -> subprocess.CompletedProcess[str]:
        (self.folder / "home").mkdir(exist_ok=True)
        # Where this computer gets its packages.
        sources = {name: value for name, value in os.environ.items() if re.match("PIP_|UV_|SSL_|.*_(?i:proxy)$", name)}
        variables = {
            **sources,
            "HOME": str(self.folder / "home"),
            "PATH": f"{programs or Path(self.site.command).parent}:{os.defpath}",
            "COLONNADE_DEPLOY_KEY": self.key.read_text().strip(),
        }
        words = ["sh", "-ec", command]
        done = subprocess.run(
            words,
            cwd=self.clone,
            env=variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            start_new_session=True,
        )
        assert not check or done.returncode == 0, done.stdout + done.stderr
        return done

    def _production_spec(self) -> str:
        text = self.site.spec.read_text().replace("../guestbook", ".")
        for server in load(self.site.spec).site.servers:
            text = text.replace(f'"{server.address}"', f'"{self.site.address_of(server.name)}"')
        return f'{text}\n[ssh]\nknown_hosts = "known_hosts"\n'
