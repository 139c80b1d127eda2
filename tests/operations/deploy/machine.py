"""One server of a test: a folder, and a systemd that only remembers."""

from __future__ import annotations

import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from colonnade.model.site import Server
from colonnade.onhost import release_state as survey


@dataclass
class Machine:
    """One server: a folder, the state of units, and what they write."""

    server: Server
    folder: Path
    units: dict[str, list[Any]] = field(default_factory=dict)
    starts: list[str] = field(default_factory=list)
    """Releases, each time a worker was started."""
    killed: list[str] = field(default_factory=list)
    asked: int = 0
    """Of a release that tires: each of its two workers answers once."""
    migrations: int = 0
    failures: list[list[dict[str, Any]]] = field(default_factory=list)
    """What the guard reports of each of the next migrations, which fail."""
    reports: list[dict[str, Any]] = field(default_factory=list)
    result: str = "success"
    """What systemd says of a unit that has ended."""
    collections: int = 0
    ended: list[str] = field(default_factory=list)
    """First workers of generations that were asked to end."""
    streams: bool = False
    """Clients hold connections to its old workers."""
    full: bool = False
    python: str = "3.13"

    @property
    def root(self) -> Path:
        return self.folder / "web"

    def systemd(self, command: list[str], **options: Any) -> subprocess.CompletedProcess[str]:
        verb, *words = command[1:]
        code, printed = 0, ""
        if command[0] == "journalctl":
            printed = "what the app wrote\n"
        elif command[0] == "systemd-run" and any("--unit=colonnade-end-" in word for word in command):
            self._end(command)
        elif command[0] == "systemd-run" and any("--unit=colonnade-collect-" in word for word in command):
            self._collect(command)
        elif command[0] == "systemd-run":
            self._migrate(command)
        elif verb == "show" and words[1] == "Id,Result":
            printed = f"Result={self.result}\n"
        elif verb == "show":
            blocks = [self.units.get(unit, ["inactive", 0]) for unit in words[2:]]
            printed = "\n".join(f"NRestarts={restarts}\nActiveState={state}\n" for state, restarts in blocks)
        elif verb == "is-active":
            printed = self.units.get(words[0], ["inactive"])[0]
        elif verb in ("stop", "start"):
            for unit in words:
                if not unit.startswith("--"):
                    (self._start if verb == "start" else self._stop)(unit)
        elif verb == "kill":
            self.killed += words[1:]
        return subprocess.CompletedProcess(command, code, printed)

    def _stop(self, unit: str) -> None:
        self.units[unit] = ["inactive", 0]

    def _start(self, unit: str) -> None:
        if self.units.get(unit, [""])[0] == "active":
            return
        own = f"workers/{unit.partition('@')[2].removesuffix('.service')}"
        if unit.startswith("colonnade-web@") and not (self.root / own).exists():
            # The unit's ConditionPathExists.
            self.units[unit] = ["inactive", 0]
            return
        self.starts.append(self.text(f"{own}/release.env").partition("=")[2].partition("\n")[0])
        crashes = any((self.root / own / path).exists() for path in ("app/crash", "root/app/crash"))
        self.units[unit] = ["activating", 9] if crashes else ["active", 0]
        home = self.folder / unit.replace("@", "-").removesuffix(".service")
        home.mkdir(exist_ok=True)
        (home / ".release").write_text(self.starts[-1] + "\n")

    def _end(self, command: list[str]) -> None:
        """What end-workers does, at once; not at all while there are streams."""
        self.ended.append(command[-2])
        if not self.streams:
            for name in command[-2:]:
                self._stop(f"colonnade-web@{name}.service")
                for path in (name, f"{name}.retired"):
                    (self.root / "workers" / path).unlink()

    def generation(self, name: str) -> str:
        """The release that a worker serves, when it does."""
        state, _ = self.units.get(f"colonnade-web@{name}.service", ["inactive", 0])
        retired = (self.root / f"workers/{name}.retired").exists()
        return survey.pointed(str(self.root), f"workers/{name}") if state == "active" and not retired else ""

    def _collect(self, command: list[str]) -> None:
        """Runs it for real; a link stands for the folder that systemd puts there."""
        self.collections += 1
        properties = properties_of(command)
        made, place = map(Path, properties["BindPaths"].split(":"))
        log = Path(properties["StandardOutput"].removeprefix("append:"))
        covered = place.rename(place.with_name("covered"))
        place.symlink_to(made)
        done = subprocess.run(command[-3:], cwd=place.parent, capture_output=True, text=True, check=False)
        place.unlink()
        covered.rename(place)
        log.write_text(done.stdout + done.stderr)
        if done.returncode == 0:
            Path(properties["ExecStartPost"].split()[-1]).touch()

    def _migrate(self, command: list[str]) -> None:
        properties = properties_of(command)
        log = Path(properties["StandardOutput"].removeprefix("append:"))
        here = log.parent / "app"
        self.migrations += 1
        log.write_text((here / "says").read_text() if (here / "says").exists() else "done\n")
        self.reports = self.failures.pop(0) if self.failures else []
        if (here / "ignores-errors").exists() or not ((here / "migrate-fails").exists() or self.reports):
            Path(properties["ExecStartPost"].split()[-1]).touch()

    def text(self, path: str) -> str:
        return (self.root / path).read_text() if (self.root / path).exists() else ""

    def current(self) -> str:
        return survey.pointed(str(self.root), "current")


def properties_of(command: list[str]) -> dict[str, str]:
    return dict(w.removeprefix("--property=").split("=", 1) for w in command if w.startswith("--property="))
