"""PostgreSQL and the guard in a container of the lab's image. Their clients run on this computer."""

from __future__ import annotations

import asyncio
import json
import os
import shutil
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import asyncpg

from colonnade.components.app.migration_guard import PROGRAM
from colonnade.components.databases.roles import CONNECTIONS, RESERVE
from colonnade.components.shared.postgres.clients import GUARD
from colonnade.components.shared.programs import python_program
from colonnade.components.shared.rendering import render
from colonnade.lab.host import environment
from colonnade.onhost.lib.role_names import reserve_of
from tests.golden.test_accepted import CONTAINER
from tests.lab.waiting import until

SOCKET = ".s.PGSQL.5432"
APPS = ("web", "shop")
GUARD_LOGIN = {
    "PGHOST": "localhost",
    "PGPORT": "5432",
    "PGUSER": GUARD,
    "PGDATABASE": "postgres",
    "PGSSLMODE": "verify-full",
    "PGSSLROOTCERT": "/shared/localhost.crt",
    "PGSSLCERT": "/shared/migrations@a.crt",
    "PGSSLKEY": "/shared/migrations@a.key",
}


class Client:
    """A connection that does not pass the guard, as that of a worker."""

    def __init__(self, loop: asyncio.AbstractEventLoop, **login: str) -> None:
        self.loop = loop
        self.connection = self._start(asyncpg.connect(**login)).result()

    def start(self, statements: str) -> Future:
        return self._start(self.connection.execute(statements))

    def run(self, statements: str) -> None:
        self.start(statements).result(60)

    def column(self, query: str) -> list:
        return [row[0] for row in self._start(self.connection.fetch(query)).result(60)]

    def _start(self, work) -> Future:
        return asyncio.run_coroutine_threadsafe(work, self.loop)


@dataclass
class Run:
    """One run of a migration, with its guard."""

    guard: subprocess.Popen
    tool: subprocess.Popen
    file: Path

    @property
    def reports(self) -> list[dict]:
        return [json.loads(line) for line in self.file.read_text().splitlines() if line.endswith("}")]

    def decision(self) -> dict:
        """Waits for the report of what the guard does about the visitors that the migration holds up."""

        def decisions() -> list[dict]:
            return [report for report in self.reports if report["event"] == "cancelled" or "held_up" in report]

        until(lambda: decisions() or self.tool.poll() is not None, "the guard has not decided", 60)
        assert decisions(), "the migration has ended without a wait"
        return decisions()[0]

    def finish(self) -> int:
        """Waits for the tool, and stops the guard as systemd does. Returns the tool's exit status."""
        status = self.tool.wait(60)
        self.guard.terminate()
        assert self.guard.wait(60) == 0
        return status


@dataclass
class Database:
    folder: Path
    container_pid: int
    loop: asyncio.AbstractEventLoop

    def connect(self, user: str = "web", database: str = "") -> Client:
        return Client(self.loop, host=str(self.folder), user=user, database=database or user)

    def await_lock_wait(self, app: str = "web") -> None:
        """Waits until a session of the app waits for a lock."""
        waiting = "SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND usename = current_user"
        client = self.connect(app)
        until(lambda: client.column(waiting), "nothing waits for a lock", 60)

    @contextmanager
    def migrating(self, command: list[str], tools: Path, cwd: Path | None = None, app: str = "web") -> Iterator[Run]:
        folder = self.folder / app
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        inside = ["nsenter", f"--target={self.container_pid}", "--mount", "--net", "--root", "--wdns=/shared"]
        guard_command = ["/usr/bin/python3", "-I", "guard-migration", app, f"{app}/{SOCKET}"]
        login = {"PGHOST": str(folder), "PGUSER": app, "PGDATABASE": app}
        variables = {"PATH": os.defpath, "PYTHONPATH": str(tools), "PYTHONPYCACHEPREFIX": str(tools / "cache"), **login}
        with (
            (folder / "reports").open("w") as reports,
            _killed_at_end([*inside, *guard_command], env={"PATH": os.defpath, **GUARD_LOGIN}, stdout=reports) as guard,
        ):
            until((folder / SOCKET).exists, "the guard does not listen", 60)
            with _killed_at_end(command, env=variables, cwd=cwd) as tool:
                yield Run(guard, tool, folder / "reports")


@contextmanager
def _killed_at_end(command: list[str], **options) -> Iterator[subprocess.Popen]:
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def running_database(root: Path, folder: Path) -> Iterator[Database]:
    folder.chmod(0o755)
    archive, launcher = python_program(PROGRAM, "app.guard_migration")
    (folder / "guard.zip").write_bytes(archive.data)
    (folder / "guard-migration").write_text(launcher.content.replace(archive.path, "/shared/guard.zip"))
    reserves = [(app, reserve_of(app), RESERVE) for app in APPS]
    roles = render(
        "databases",
        CONNECTIONS,
        guard=GUARD,
        budgets={},
        names=[],
        apps=[],
        reserves=reserves,
    )
    (folder / "roles.sql").write_text("".join(f"CREATE ROLE {app} LOGIN;\n" for app in APPS) + roles)
    script = Path(__file__).with_name("start-postgres.sh").read_text()
    command = [*CONTAINER, f"--directory={root}", f"--bind={folder}:/shared", "/bin/sh", "-c", script]
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=environment()) as container:
        assert container.stdout.readline() == "ready\n"
        init = Path(f"/proc/{container.pid}/task/{container.pid}/children").read_text().split()[0]
        yield Database(folder, int(init), loop)
    loop.call_soon_threadsafe(loop.stop)
