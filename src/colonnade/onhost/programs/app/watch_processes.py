"""Restarts an app's processes on this server after a failover, and when their health command keeps failing."""

from __future__ import annotations

import csv
import os
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.haproxy import ask_haproxy
from colonnade.onhost.lib.metrics import Sample, path_of, write_metrics
from colonnade.onhost.lib.systemd import shown_by_systemd, warn
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.lib.unit_names import AppUnit, first_name, parse_unit, supervised_unit
from colonnade.onhost.programs.app.primary_changes import Primary, Restarts, last_cut
from colonnade.onhost.steps.app_settings import ProcessIndex, index_of, pinned
from colonnade.onhost.steps.app_units import Generation
from colonnade.onhost.steps.background import processes_of
from colonnade.onhost.steps.candidates import read_candidate
from colonnade.onhost.steps.transient import with_sizes_in_bytes

REPLACE_PROCESS = "/etc/colonnade/apps/replace-process"
# Seconds.
LOOK_EVERY, CHECK_EVERY, PROXY_ANSWERS = 1, 20, 3
# PostgreSQL has given up on the sessions of a server that was frozen for so long.
LONGEST_PAUSE = 12
FAILURES = 3
HELP = {"colonnade_process_healthy": "1 if the last run of the process's health command has passed."}


class Instance(NamedTuple):
    """A running instance of a process. A restart makes another instance."""

    unit: str
    pid: str
    started: float


@dataclass
class Health:
    check: subprocess.Popen[bytes] | None = None
    has_passed: bool = False
    failures: int = 0

    def record(self, status: int) -> None:
        """Counts the exit status of one run of the health command."""
        self.has_passed |= status == 0
        self.failures = self.failures + 1 if status else 0

    @property
    def needs_restart(self) -> bool:
        """Returns whether the instance has passed its health command, and now keeps failing it.

        A restart cannot help an instance that has never passed: it is still starting, or the command is wrong.
        """
        return self.has_passed and self.failures >= FAILURES


@dataclass
class ProcessWatcher:
    app: str
    proxy_socket: str
    database: Primary = field(default_factory=Primary)
    cache: Primary = field(default_factory=Primary)
    healths: dict[Instance, Health] = field(default_factory=dict)
    restarts: Restarts = field(default_factory=Restarts)
    next_check: float = 0.0

    def look(self, now: float) -> None:
        """Reads the proxy, and starts the restarts and health commands that are due. It waits for none of them."""
        if any(watched_processes(self.app)):
            self._see_primaries(now)
        cut = last_cut((self.database, self.cache), now)
        # During a deploy, the deploy decides which instances run.
        if self.restarts.is_due(cut, now) and not read_candidate(self.app):
            self._restart_older(cut, now)
        if now >= self.next_check:
            self.next_check = now + CHECK_EVERY
            self._check_health()

    def _see_primaries(self, now: float) -> None:
        """Reads the primaries of PostgreSQL and Valkey from the local proxy, and records what it shows."""
        backends = (
            (self.database, "primary", "/run/postgresql/.s.PGSQL.5432"),
            (self.cache, f"cache-{self.app}", f"/run/valkey-{self.app}"),
        )
        servers = read_servers(self.proxy_socket, [backend for _, backend, _ in backends])
        for primary, backend, made_at_start in backends:
            rows = servers.get(backend, [])
            # The only server is checked so seldom that a restart can pass between two checks.
            start = _inode(made_at_start) if len(rows) == 1 else ""
            # A restart of the proxy ends all connections too.
            start += _inode(os.path.dirname(self.proxy_socket))
            primary.see(rows, start, now)

    def _restart_older(self, cut: float, now: float) -> None:
        """Restarts the instances from before the cut."""
        units = [unit for unit, _, process in watched_processes(self.app) if process.get("restart_after_failover")]
        started = {instance.unit: instance.started for instance in running(units)}
        if older := self.restarts.choose(started, cut, now):
            replace(self.app, older, "its connections to PostgreSQL or Valkey were cut")

    def _check_health(self) -> None:
        """Records finished health commands, replaces processes that keep failing, and starts the next commands."""
        commands = {}
        for unit, generation, process in watched_processes(self.app):
            if "health" in process:
                words = (pinned(self.app, word, generation.release, generation.settings) for word in process["health"])
                commands[unit] = with_sizes_in_bytes(words)
        self.healths = {instance: self.healths.get(instance, Health()) for instance in running(list(commands))}
        for instance, health in self.healths.items():
            if health.check and health.check.poll() is None:
                continue
            # Without its database or its queue, no process works.
            if health.check and self.database.is_up and self.cache.is_up:
                health.record(health.check.returncode)
            if health.needs_restart:
                replace(self.app, [instance.unit], f"its health command has failed {health.failures} times")
            health.check = start_check(instance, commands[instance.unit])
        write_metrics(path_of(f"processes-{self.app}"), self._samples(), HELP)

    def _samples(self) -> Iterator[Sample]:
        """Yields a metric for each process that says whether its last health command passed."""
        by_name = {first_name(instance.unit): not health.failures for instance, health in self.healths.items()}
        for name, is_healthy in by_name.items():
            yield Sample("colonnade_process_healthy", is_healthy, {"app": self.app, "name": name})


def read_servers(proxy_socket: str, backends: list[str]) -> dict[str, list[dict[str, str]]]:
    """Returns the proxy's row for each server of these backends, or nothing if the proxy does not answer."""

    def rows(selection: str) -> list[dict[str, str]]:
        answer = ask_haproxy(proxy_socket, f"show stat {selection} -1", PROXY_ANSWERS)
        return list(csv.DictReader(answer.splitlines(), restval=""))

    try:
        # A backend's name would select the frontend of that name.
        numbers = {row["# pxname"]: row["iid"] for row in rows("-1 2")}
        return {backend: rows(f"{numbers[backend]} 4") for backend in backends if backend in numbers}
    except OSError:
        return {}


def _inode(path: str) -> str:
    """Returns a text that changes when a file in /run is made anew."""
    try:
        return f"{os.stat(path).st_ino} "
    except OSError:
        return ""


def watch_processes(app: str, proxy_socket: str) -> None:
    """Watches the app's processes forever, and logs an error only when it differs from the last one."""
    watcher, last_error = ProcessWatcher(app, proxy_socket), ""
    while True:
        try:
            watcher.look(time.monotonic())
        except (OSError, Failed) as error:
            if str(error) != last_error:
                warn(f"the processes of {app} are not watched: {error}")
            last_error = str(error)
        asleep_at = time.monotonic()
        time.sleep(LOOK_EVERY)
        watcher.database.is_cut |= time.monotonic() - asleep_at > LONGEST_PAUSE


def watched_processes(app: str) -> Iterator[tuple[str, Generation, ProcessIndex]]:
    """Yields the units whose own generation asks for restarts or has a health command."""
    for unit, generation in processes_of(app).items():
        process = index_of(app, generation.settings)["processes"].get(parse_unit(unit).name)
        if process and ("health" in process or process.get("restart_after_failover")):
            yield unit, generation, process


def running(units: list[str]) -> Iterator[Instance]:
    """Yields the instances whose program runs. The supervisor of a process with `once` may only stand by."""
    properties = "Type,ActiveState,MainPID,ExecMainStartTimestampMonotonic"
    shown = shown_by_systemd([*units, *map(supervised_unit, units)], properties)
    for unit in units:
        program = shown.get(unit, {})
        if program.get("Type") == "notify":
            program = shown.get(supervised_unit(unit), {})
        if program.get("ActiveState") == "active":
            yield Instance(unit, program["MainPID"], int(program["ExecMainStartTimestampMonotonic"]) / 1e6)


def start_check(instance: Instance, words: list[str]) -> subprocess.Popen[bytes]:
    """Starts a health command in a unit of its own, which has a time limit."""
    unit = parse_unit(instance.unit)
    check = AppUnit(unit.app, f"{unit.name}-health-{instance.pid}")
    options = (
        f"--unit={check.service}",
        f"--setenv=COLONNADE_WORKER={unit.number}",
        f"--setenv=COLONNADE_PID={instance.pid}",
        f"--setenv=COLONNADE_TMP=/proc/{instance.pid}/root/tmp",
    )
    command = unit_command("--wait", "--expand-environment=no", *options, *words)
    return subprocess.Popen(command, stdin=subprocess.DEVNULL)


def replace(app: str, units: list[str], reason: str) -> None:
    """Restarts the units through systemd and replace-process, which writes unit files. This program may not."""
    for unit in units:
        warn(f"restarting {unit}: {reason}")
    subprocess.run(unit_command("--no-block", REPLACE_PROCESS, app, *units), check=False)
