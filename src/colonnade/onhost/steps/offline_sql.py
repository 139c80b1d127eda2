"""Runs SQL in a primary's data while Patroni is stopped, in a PostgreSQL to which nobody else can connect."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import output_of, run
from colonnade.onhost.lib.files import exclusive, text_or_empty
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.lib.postgres import LOWEST_LIMITS, psql
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.steps.kept_data import LOCK, PATIENCE

# For a start, a script or a shutdown. Data that was not shut down cleanly replays its WAL first.
SECONDS = 1800
SETTINGS = {
    **LOWEST_LIMITS,
    "listen_addresses": "",
    "ssl": "off",
    # No job of an extension runs, and no subscription.
    "shared_preload_libraries": "",
    "session_preload_libraries": "",
    "max_logical_replication_workers": 0,
    "autovacuum": "off",
    # The WAL is archived once Patroni has started the server.
    "archive_command": "",
    "synchronous_standby_names": "",
    "shared_buffers": "64MB",
    "huge_pages": "off",
    "logging_collector": "off",
    "log_destination": "stderr",
}
# The owner of a database can give it other defaults. The shutdown writes the commits to the disk.
SESSION = (
    "SET ROLE NONE; SET default_transaction_read_only = off; SET statement_timeout = 0; "
    "SET client_encoding = 'UTF8'; SET synchronous_commit = off;"
)
DATABASES = "SELECT datname FROM pg_database WHERE datallowconn"


def run_offline(data: str, programs: str, scripts: dict[str, str]) -> dict[str, str]:
    """Runs the script of each database that exists, and returns what it has printed."""
    with exclusive(LOCK, PATIENCE), _private_postgres(data, programs) as sockets:

        def ask(database: str, sql: str) -> str:
            command = psql("-vON_ERROR_STOP=1", sockets=sockets, database=database, program=f"{programs}/psql")
            try:
                return output_of(*AS_POSTGRES, *command, text=f"{SESSION}\n{sql}", timeout=SECONDS)
            except subprocess.SubprocessError as error:
                raise Failed(f"a statement has failed in the database {database}", str(error)) from None

        present = ask("postgres", DATABASES).splitlines()
        return {database: ask(database, sql) for database, sql in scripts.items() if database in present}


@contextmanager
def _private_postgres(data: str, programs: str) -> Iterator[str]:
    """Starts PostgreSQL, yields the folder of its socket, and shuts it down."""
    if any(os.path.exists(f"{data}/{name}") for name in ("standby.signal", "recovery.signal")):
        raise Failed("its data is not that of a primary")
    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder, open(f"{folder}/log", "w") as log:
        Path(folder, "hba").write_text("local all postgres peer\n")
        for path in (folder, f"{folder}/hba"):
            shutil.chown(path, "postgres")
        prepared = len(os.listdir(f"{data}/pg_twophase"))
        own = {"unix_socket_directories": folder, "hba_file": f"{folder}/hba", "max_prepared_transactions": prepared}
        options = (f"--{name}={value}" for name, value in (SETTINGS | own).items())
        command = [*AS_POSTGRES, "--pdeathsig=INT", f"{programs}/postgres", "-D", data, *options]
        postmaster = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/")
        try:
            for _ in poll(SECONDS, 0.05):
                is_ready = run([*AS_POSTGRES, f"{programs}/pg_isready", "-h", folder]).returncode == 0
                if is_ready or postmaster.poll() is not None:
                    break
            if not is_ready:
                raise Failed("PostgreSQL does not start without Patroni", text_or_empty(log.name))
            yield folder
        finally:
            postmaster.send_signal(signal.SIGINT)
            status = postmaster.wait(SECONDS)
        if status:
            raise Failed(f"PostgreSQL has ended with status {status}", text_or_empty(log.name))
