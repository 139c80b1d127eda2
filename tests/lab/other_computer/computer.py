"""A lab machine that plays somebody else's computer, and runs labs of its own.

It has systemd, Docker's forwarding policy, no Debian among apt's sources and keys, and a user whose sudo asks for a
password each time. It has no way out: Debian's default mirror is the lab's package source, and wheels are in a folder.
"""

from __future__ import annotations

import asyncio
import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlsplit

import uv

from colonnade import lab
from colonnade.build.app_servers import PACKAGES
from colonnade.lab import apt_sources, image, nspawn
from colonnade.spec.lab_network import lab_network
from tests.pinned_wheels import download_pinned
from tests.sites import ROOT

NAME, USER, PASSWORD = "laptop", "dev", "only-for-tests"
PROMPT = f"password for {USER}: "
SCRIPTS = Path(__file__).parent
GIT_URL = "file:///srv/given/colonnade"
PYTHON = "3.13"


@dataclass(frozen=True)
class Computer:
    folder: Path

    @property
    def spec(self) -> lab.LabSpec:
        site = f"computer-{os.environ.get('COLONNADE_TEST_SUFFIX', 'test')}"
        network = lab_network(site)
        machines = ((NAME, network.server(0)),)
        return lab.LabSpec(site, network.bridge, network.gateway, machines, (), self.folder / "state", bare=(NAME,))

    @property
    def given(self) -> Path:
        """What it would get from the internet."""
        return self.folder / "given"

    def download(self, requirements: list[str]) -> None:
        """Gives it uv, and the wheels of colonnade, of the app server and of these requirements."""
        download_pinned(PYTHON, ROOT / "requirements.lock", self.given / "wheels")
        options = [f"--python-version={PYTHON}", "--only-binary=:all:", f"--dest={self.given}/wheels"]
        wanted = [*PACKAGES["granian"], *requirements]
        subprocess.run([sys.executable, "-m", "pip", "download", "--quiet", *options, *wanted], check=True)
        shutil.copy(uv.find_uv_bin(), self.given)

    def publish(self) -> None:
        """Commits the files of this checkout, changed or not, to the repository at GIT_URL."""
        repository = self.given / "colonnade"
        subprocess.run(["git", "init", "--quiet", "--bare", repository], check=True)
        git = ["git", f"--git-dir={repository}", f"--work-tree={ROOT}", "-c", "user.name=test", "-c", "user.email="]
        subprocess.run([*git, "add", "--all"], check=True)
        subprocess.run([*git, "commit", "--quiet", "--allow-empty", "--message=test"], check=True)
        subprocess.run(["chmod", "-R", "a+rX", self.given], check=True)

    def start(self) -> None:
        """Boots it. It gets this computer's fullest image, which saves minutes, and builds the other images itself."""
        options = ["--capability=all", f"--bind-ro={self.given}:/srv/given"]
        for name in ("lib", "cache"):
            (self.folder / name).mkdir(exist_ok=True)
            options.append(f"--bind={self.folder / name}:/var/{name}/colonnade")
        if fullest := image.find(()):
            options.append(f"--bind={fullest}")
        usual = nspawn._nspawn
        with (
            patch.object(nspawn, "_nspawn", lambda *arguments: [*usual(*arguments), *options]),
            patch.dict(os.environ, SYSTEMD_SECCOMP="0", SYSTEMD_NSPAWN_UNIFIED_HIERARCHY="1"),
        ):
            lab.up(self.spec, print)
        self.run_script("set-up.sh", USER, PASSWORD)

    def become_foreign(self) -> None:
        names = {str(urlsplit(source.uri).hostname) for source in apt_sources.default_sources()}
        self.run_script("become-foreign.sh", self.spec.package_source, *names)

    def run_script(self, name: str, *arguments: str) -> None:
        self.as_root(shlex.join(["sh", "-c", (SCRIPTS / name).read_text(), name, *arguments]))

    def as_root(self, commands: str) -> str:
        return asyncio.run(self._in_terminal(commands, 0))

    def as_user(self, commands: str, status: int = 0) -> str:
        """Returns what the terminal shows. Types the password whenever sudo asks for it."""
        script = f"PATH=~/.local/bin:$PATH:/srv/given; umask 077; set -e; {commands}"
        return asyncio.run(self._in_terminal(shlex.join(["su", "-", USER, "--session-command", script]), status))

    async def _in_terminal(self, command: str, status: int) -> str:
        shown, answered = "", 0
        async with nspawn.connect(self.spec, self.spec.named(NAME)) as connection:
            process = await connection.create_process(command, term_type="dumb", term_size=(200, 50))
            while text := await process.stdout.read(4096):
                print(text, end="", flush=True)
                shown += text
                if shown.count(PROMPT) > answered:
                    process.stdin.write(f"{PASSWORD}\n")
                    answered += 1
            await process.wait()
        assert process.returncode == status, shown[-3000:]
        return shown.replace("\r", "")
