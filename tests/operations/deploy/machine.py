"""One server of a test: a folder, and a systemd that only remembers."""

from __future__ import annotations

import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from colonnade.model.site import Server
from colonnade.onhost.steps import release_state as survey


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
    migrated_with: list[str] = field(default_factory=list)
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
    busy: bool = False
    """Processes that are asked to stop have a task to finish."""
    queued: set[str] = field(default_factory=set)
    """Units that start when a unit of their After= has stopped."""
    now: float = 0
    timers: dict[str, float] = field(default_factory=dict)
    """When each timer of a lease elapses."""
    checked: set[str] = field(default_factory=set)
    """Workers that have passed the health gate since a command last started them."""
    hung: set[str] = field(default_factory=set)
    """Workers that answer nothing until they start again."""
    starts_late: bool = False
    """A `collect` or a migration begins only after systemd was asked about it once."""
    late: dict[str, Any] = field(default_factory=dict)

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
            self._queue(command, self._collect)
        elif command[0] == "systemd-run" and any("--unit=colonnade-migrate-" in word for word in command):
            self._queue(command, self._migrate)
        elif command[0] == "systemd-run":
            self._arm(dict(word.split("=", 1) for word in command if "=" in word))
        elif verb == "reset-failed":
            for unit in set(words) & set(self.units):
                self.units[unit][1] = 0
        elif verb == "show" and words[1] == "Id,Result":
            printed = f"Result={self.result}\n"
        elif verb == "show":
            printed = "\n".join(map(self._show, words[2:]))
        elif verb == "is-active":
            printed = self.units.get(words[0], ["inactive"])[0]
        elif verb in ("stop", "start"):
            for unit in words:
                if not unit.startswith("--"):
                    (self._start if verb == "start" else self._stop)(unit)
        elif verb == "kill":
            self.killed += words[1:]
            self.units |= {unit: ["inactive", 0] for unit in words[1:]}
        if options.get("timeout") and any(self.state(unit) == "deactivating" for unit in words):
            raise subprocess.TimeoutExpired(command, options["timeout"])
        return subprocess.CompletedProcess(command, code, printed)

    def _queue(self, command: list[str], begin: Any) -> None:
        if self.starts_late:
            unit = next(word.removeprefix("--unit=") for word in command if word.startswith("--unit="))
            self.late[unit] = lambda: begin(command)
        else:
            begin(command)

    def _arm(self, options: dict[str, str]) -> None:
        if "--on-active" in options:
            timer = f"{options['--unit']}.timer"
            assert timer not in self.timers, "a unit of that name is loaded"
            self.timers[timer] = self.now + float(options["--on-active"].removesuffix("s"))

    def boot(self) -> None:
        """Loses all that runs, and starts the units that are enabled."""
        checked, self.units, self.queued, self.timers = set(self.checked), {}, set(), {}
        for link in sorted(self.folder.glob("units/*.wants/*")):
            if link.exists():
                self._start(link.name)
        self.checked = checked

    def _show(self, unit: str) -> str:
        if unit in self.late:
            self.late.pop(unit)()
            return "ActiveState=inactive\nJob=1\n"
        state = self.units.get(unit, ["inactive", 0])
        # It exits again between any two looks.
        state[1] += state[0] == "activating"
        return f"NRestarts={state[1]}\nActiveState={state[0]}\nJob={'1' if unit in self.queued else ''}\n"

    def _stop(self, unit: str) -> None:
        is_busy = self.busy and re.match(r"colonnade-web-.*@", unit) and self.state(unit) in ("active", "deactivating")
        if unit.startswith("colonnade-back-"):
            self.timers.pop(unit, None)
            return
        self.units[unit] = ["deactivating" if is_busy or self._hangs(unit) else "inactive", 0]
        self.queued.discard(unit)

    def _hangs(self, unit: str) -> bool:
        """A sick worker does not obey SIGTERM either."""
        worker = re.fullmatch(r"colonnade-web@(.*)\.service", unit)
        return (
            bool(worker) and self.state(unit) != "inactive" and (self.root / f"workers/{worker[1]}/app/sick").exists()
        )

    def finish_tasks(self) -> None:
        self.busy = False
        for unit in [unit for unit in self.units if self.state(unit) == "deactivating"]:
            self._stop(unit)
        for unit in list(self.queued):
            self._start(unit)

    def state(self, unit: str) -> str:
        return self.units.get(unit, ["inactive"])[0]

    def unit_file(self, unit: str) -> str:
        """Its own file, or else its template with the instance's name."""
        own, template = (self.folder / "units" / name for name in (unit, re.sub(r"@.*\.", "@.", unit)))
        text = own.read_text() if own.exists() else template.read_text()
        return text.replace("%i", unit.partition("@")[2].partition(".")[0]).replace("/srv/colonnade", str(self.folder))

    def runs_with(self, unit: str) -> str:
        """The variables that the unit gets at its next start."""
        paths = re.findall(r"(?m)^EnvironmentFile=(/.*)", self.unit_file(unit))
        return "".join(
            Path(path.replace("/etc/colonnade/apps", f"{self.folder}/applied")).read_text() for path in paths
        )

    def _start(self, unit: str) -> None:
        text = self.unit_file(unit)
        conditions = re.findall(r"(?m)^ConditionPathExists=(!?)(/.*)", text)
        if self.state(unit) == "active" or any(Path(path).exists() == bool(no) for no, path in conditions):
            return
        self.queued.add(unit)
        if any(self.state(other) == "deactivating" for other in re.findall(r"(?m)^After=(.*)", text)):
            return
        self.queued.remove(unit)
        self.units[unit] = ["active", 0]
        if not (match := re.search(r"(?m)^EnvironmentFile=-(.*)/release.env", text)):
            return
        release, is_worker = Path(match[1]), unit.startswith("colonnade-web@")
        if is_worker:
            self.checked.discard(unit)
            self.hung.discard(unit)
            self.starts.append(release.resolve().name)
        flaws = ("app/crash", "root/app/crash") if is_worker else ("app/process-crashes",)
        if any((release / flaw).exists() for flaw in flaws) or "CRASH=" in self.runs_with(unit):
            self.units[unit] = ["activating", 9 if is_worker else 0]

    def _end(self, command: list[str]) -> None:
        """What end-workers does, at once; not at all while there are streams."""
        names = command[command.index("no-code") + 1 :]
        app = "api" if any(word.startswith("--unit=colonnade-end-api") for word in command) else "web"
        self.ended.append(names[0])
        for name in () if self.streams else names:
            self._stop(f"colonnade-{app}@{name}.service")
            for path in (name, f"{name}.settings", f"{name}.retired"):
                (self.folder / app / "workers" / path).unlink(missing_ok=True)

    def generation(self, name: str) -> str:
        """The release that a worker serves, when it does."""
        state, _ = self.units.get(f"colonnade-web@{name}.service", ["inactive", 0])
        retired = (self.root / f"workers/{name}.retired").exists()
        return survey.pointed(str(self.root), f"workers/{name}") if state == "active" and not retired else ""

    def _collect(self, command: list[str]) -> None:
        """Runs it for real, in the folder that systemd puts in the place of the app's."""
        self.collections += 1
        properties = properties_of(command)
        copy, place = properties["BindPaths"].split(":")
        log = Path(properties["StandardOutput"].removeprefix("append:"))
        done = subprocess.run(["env", f"PLACE={place}", *command[-3:]], cwd=copy, capture_output=True, text=True)
        log.write_text(done.stdout + done.stderr)
        if done.returncode == 0:
            Path(properties["ExecStartPost"].split()[-1]).touch()

    def _migrate(self, command: list[str]) -> None:
        properties = properties_of(command)
        log = Path(properties["StandardOutput"].removeprefix("append:"))
        here = log.parent / "app"
        self.migrations += 1
        self.migrated_with = [word for word in command if "EnvironmentFile=" in word]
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
