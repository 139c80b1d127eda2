"""PostgreSQL, Patroni and the archive, as `heal` reaches them on its server."""

from __future__ import annotations

import filecmp
import glob
import json
import os
import signal
import subprocess
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.files import flush, free_bytes
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.patroni import Cluster, ClusterSettings
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.wal import Lineage, timeline_of
from colonnade.onhost.programs.patroni.election import Position
from colonnade.onhost.programs.patroni.stalls import Stall

# Free bytes below which a replica cannot write a few segments.
FULL = 64 << 20


class Settings(ClusterSettings):
    members: list[str]
    copy_anew: str
    repositories: list[list[str]]
    """pgBackRest's options for each repository."""


class Member(Cluster):
    """This database server, and what `heal` remembers of it between two checks."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(settings)
        self.members, self.copy_anew = settings["members"], settings["copy_anew"]
        self.repositories, self.dynamic_file = settings["repositories"], self.paths["dynamic"]
        self.checked_slots: dict[str, int] = {}
        self.goal: Position | None = None
        """The primary's position when this member first asked for it after a reset."""
        self.receiver = ""
        self.stall: Stall | None = None
        self.was_copied = False
        """It was copied for a stall, and has not streamed since."""

    def saved_slots(self) -> dict[str, int]:
        """Returns when the file of each replication slot was written."""
        return {path: os.stat(path).st_mtime_ns for path in glob.glob(f"{self.data}/pg_replslot/*/state")}

    def status(self) -> Json:
        """Returns the answer of this server's Patroni, which is empty while Patroni does not run."""
        with suppress(OSError):
            return self.ask(f"{self.url}/patroni")
        return {}

    def cluster_and_primary(self) -> tuple[Json, Json]:
        """Returns Patroni's list of the members, and the leader's own answer. That answer is empty without a leader."""
        cluster = self.ask(f"{self.url}/cluster")
        leader = next((other for other in cluster.get("members", ()) if other["role"] == "leader"), None)
        return cluster, self.ask(leader["api_url"]) if leader else {}

    def commits_only_here(self) -> str:
        """Returns the summary of this server's commits that the primary lacks, or nothing."""
        return output_of(self.copy_anew, "--keep-commits", timeout=None).strip()

    def stop_postgresql(self) -> None:
        with open(f"{self.data}/postmaster.pid") as file:
            os.kill(int(file.readline()), signal.SIGINT)

    def is_disk_full(self) -> bool:
        return free_bytes(self.data) < FULL

    def primary_problem(self) -> str:
        """Returns nothing if the primary has just found all its pages right."""
        try:
            output_of(self.copy_anew, "--check-primary", timeout=None)
        except subprocess.SubprocessError as error:
            return str(error)
        return ""

    def accepts_connections(self) -> bool:
        """Returns whether postmaster.pid says that PostgreSQL is ready."""
        with suppress(FileNotFoundError), open(f"{self.data}/postmaster.pid") as file:
            return file.read().split()[-1:] == ["ready"]
        return False

    def has_upstream(self) -> bool:
        """Returns whether a primary is configured. Patroni removes the setting while there is no leader."""
        with open(f"{self.data}/postgresql.conf") as file:
            return any(line.startswith("primary_conninfo") and "host=" in line for line in file)

    def dynamic(self) -> Json:
        """Returns the cluster's configuration, as Patroni has last read it from etcd."""
        with suppress(FileNotFoundError), open(f"{self.data}/patroni.dynamic.json") as file:
            return dict(json.load(file))
        return {}

    def lineage(self) -> Lineage:
        """Reads the newest history file, which a replica fetches from the primary before it streams."""
        files = sorted(glob.glob(f"{self.data}/pg_wal/*.history"))
        if not files:
            return Lineage.parse(1, "")
        with open(files[-1]) as file:
            return Lineage.parse(timeline_of(os.path.basename(files[-1])), file.read())

    def fetch_segment(self, repository: list[str], name: str) -> bool:
        """Returns whether this replica lacked some of the segment. Raises SubprocessError if it cannot be fetched."""
        path, fetched = f"{self.data}/pg_wal/{name}", f"{self.data}/pg_wal/fetched"
        output_of("pgbackrest", *repository, "--no-archive-async", "--io-timeout=5", "archive-get", name, fetched)
        if os.path.exists(path) and filecmp.cmp(fetched, path, shallow=False):
            os.unlink(fetched)
            return False
        flush(fetched)
        os.replace(fetched, path)
        return True

    def sql(self, query: str) -> list[str]:
        return output_of(*psql("-c", query, sockets=self.paths["sockets"], program=self.paths["psql"])).splitlines()

    def change(self, *words: str) -> None:
        output_of(*self.patronictl, *words)
