"""Runs PostgreSQL on this server's own data, while Patroni is stopped."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from colonnade.onhost.lib.commands import call, succeeds
from colonnade.onhost.lib.own_files import beside_launcher
from colonnade.onhost.lib.postgres import LOWEST_LIMITS
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.programs.pgbackrest.commands import call_pgbackrest
from colonnade.onhost.programs.pgbackrest.replay import Replay, server_options
from colonnade.onhost.programs.pgbackrest.settings import Settings


def require_no_patroni() -> None:
    if succeeds("systemctl", "--quiet", "is-active", "patroni"):
        sys.exit("Patroni runs")


class OwnData(Replay):
    def __init__(self, settings: Settings) -> None:
        super().__init__(settings, settings["data"])
        # Only this limit matters to replay, and only if the WAL has prepared transactions.
        self.prepared = 0

    def state(self) -> str:
        """Returns the cluster's state from its control file, such as "in production"."""
        return self.control("Database cluster state")

    def is_promoted(self) -> bool:
        """Returns whether the data has finished recovery and belongs to a primary."""
        # The state alone says nothing before recovery has ended: it is that of the backup.
        return not os.path.exists(f"{self.folder}/recovery.signal") and self.state() == "in production"

    def command(self, **parameters: object) -> list[str]:
        """Returns the command of a PostgreSQL to which nobody can connect, and whose commits no replica confirms."""
        options = server_options(
            listen_addresses="",
            unix_socket_directories=self.folder,
            hba_file=self.settings["hba"],
            hot_standby="off",
            ssl="off",
            # Archiving is left to the primary: with a lost server it takes minutes.
            archive_command="",
            restore_command=f"{beside_launcher('fetch-wal')} get {self.folder} {self.settings['spool']} %f %p",
            update_process_title="on",
            synchronous_standby_names="",
            shared_preload_libraries=self.settings["preload"],
            max_logical_replication_workers=0,
            shared_buffers=self.settings["shared_buffers"],
            huge_pages="try",
            **LOWEST_LIMITS,
            max_prepared_transactions=self.prepared,
        )
        postgres = [f"{self.bin}/postgres", "-D", self.folder, "--cron.launch_active_jobs=off"]
        return [*(AS_POSTGRES if os.getuid() == 0 else ()), *postgres, *options, *server_options(**parameters)]

    @contextmanager
    def started(self, after_failure: signal.Signals, **parameters: object) -> Iterator[subprocess.Popen[bytes]]:
        """Starts PostgreSQL. After the block it shuts PostgreSQL down, and awaits the last checkpoint."""
        postmaster = subprocess.Popen(self.command(**parameters), stdin=subprocess.DEVNULL)
        try:
            yield postmaster
            postmaster.send_signal(signal.SIGINT)
            if postmaster.poll() is None:
                self.await_replay(postmaster.pid)
            postmaster.wait()
        finally:
            # A process that has ended gets no signal.
            postmaster.send_signal(after_failure)

    def run_postgres(self, **parameters: object) -> bool:
        """Runs PostgreSQL until it is promoted, or has shut down at the target. Returns False if it ends otherwise."""
        with self.started(signal.SIGQUIT, **parameters) as postmaster:
            self.await_replay(postmaster.pid, self.is_promoted)
        return postmaster.returncode == 0

    def finish_crash_recovery(self) -> None:
        """Leaves a primary's data as after a clean shutdown. Ends the program if PostgreSQL still runs."""
        if self.state() != "shut down":
            postgres = (f"{self.bin}/postgres", "--single", "-D", self.folder, "-c", "archive_command=", "postgres")
            call(*AS_POSTGRES, *postgres, stdin=subprocess.DEVNULL, stdout=sys.stderr, cwd="/")

    def upgrade_stanza(self) -> None:
        """Makes this database the current database of the site's own repositories."""
        options = (f"--config={self.settings['config']}", f"--lock-path={self.settings['spool']}/identity")
        call_pgbackrest(*AS_POSTGRES, "pgbackrest", self.stanza, *options, "--no-online", "stanza-upgrade")

    def recover(self, **parameters: object) -> None:
        """Runs PostgreSQL to the target, with as many prepared transactions as the WAL demands."""
        while not self.run_postgres(**parameters):
            if (demanded := self.demanded("max_prepared_transactions")) <= self.prepared:
                sys.exit("PostgreSQL has ended before the target")
            self.prepared = demanded
