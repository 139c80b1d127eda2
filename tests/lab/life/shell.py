"""The operator's shell in the project's folder, and SSH to the lab's machines."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic, strftime

LIFE = Path(__file__).parent
# Seconds after which a command counts as hung.
HUNG = 1200
SSH_OPTIONS = """Host *
    User root
    IdentityFile .colonnade/lab/id_ed25519
    IdentitiesOnly yes
    UserKnownHostsFile .colonnade/lab/known_hosts
    BatchMode yes
    ConnectTimeout 20
    ControlMaster auto
    ControlPath ssh-%n
    ControlPersist 60
    ServerAliveInterval 3
"""


@dataclass(frozen=True)
class Ended:
    status: int
    output: str
    errors: str


@dataclass
class Shell:
    """`life.sh` in the folder gets the commands of the steps, and `life.log` also gets what all commands print."""

    folder: Path
    addresses: dict[str, str] = field(default_factory=dict)

    def install(self, colonnade: str) -> None:
        """Make this executable the `colonnade` of all commands."""
        link = self.folder / "bin/colonnade"
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(colonnade)

    def append(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(exist_ok=True)
        with (self.folder / name).open("a") as file:
            print(text, file=file)

    def run(self, command: str, interrupt: float = 0, *, is_step: bool = True) -> Ended:
        if is_step:
            self.append("life.sh", f"timeout -s INT {interrupt} {command}" if interrupt else command)
        variables = {**os.environ, "LIFE": str(LIFE), "PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        # A shell starts a background job with SIGINT ignored, and commands would inherit that.
        began, words = monotonic(), ["env", "--default-signal=INT", "bash", "-e", "-c", command]
        self.append("life.log", f"{strftime('%T')} $ {command}")
        with subprocess.Popen(words, cwd=self.folder, env=variables, text=True, process_group=0, **streams) as process:
            try:
                with suppress(subprocess.TimeoutExpired):
                    process.communicate(timeout=interrupt or HUNG)
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGINT if interrupt else signal.SIGKILL)
                output, errors = process.communicate(timeout=HUNG)
            except KeyboardInterrupt:
                os.killpg(process.pid, signal.SIGINT)
                with suppress(subprocess.TimeoutExpired):
                    process.communicate(timeout=60)
                raise
            finally:
                process.kill()
        printed = errors + (output if is_step else "")
        self.append("life.log", f"{printed}[status {process.returncode}, {monotonic() - began:.0f} s]")
        return Ended(process.returncode, output, errors)

    def find_machines(self) -> None:
        """Write `ssh_config` for the machines that the lab runs now. Nothing connects to any other address."""
        machines = json.loads(self.run("colonnade lab ps -o json", is_step=False).output)
        self.addresses = {machine["name"]: machine["address"] for machine in machines if machine["state"] == "running"}
        hosts = "".join(f"Host {name}\n    HostName {address}\n" for name, address in self.addresses.items())
        (self.folder / "ssh_config").write_text(hosts + SSH_OPTIONS)

    @property
    def site_address(self) -> str:
        """Return the lab's first virtual address, as docs/lab.md gives it, or the address of the only server."""
        address = self.addresses.get("b") or self.addresses.get("c")
        return address.rpartition(".")[0] + ".240" if address else self.addresses["a"]

    def ssh(self, server: str, command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        assert server in self.addresses, f"the lab does not run {server}"
        words = ["timeout", "120", "ssh", "-F", "ssh_config", server, command]
        return subprocess.run(words, cwd=self.folder, input=stdin, capture_output=True, text=True)

    def look(self, servers: list[str], since: float, *parts: str) -> dict[str, dict]:
        """Return what look.py sees on each server. Raises ConnectionError if a server does not answer."""

        def look_at(server: str) -> dict:
            done = self.ssh(server, f"python3 -IS - {since} {' '.join(parts)}", (LIFE / "look.py").read_text())
            if done.returncode:
                raise ConnectionError(f"{server} cannot be looked at: {done.stderr[-500:]}")
            return json.loads(done.stdout)

        with ThreadPoolExecutor() as pool:
            return dict(zip(servers, pool.map(look_at, servers), strict=True))
