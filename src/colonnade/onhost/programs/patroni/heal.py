"""Repairs replication where Patroni does not. Runs on each database server, and can be restarted at any time.

- A replica asks for WAL that the primary has removed: fetch it from the archive, or else copy the database anew,
  unless the primary has a bad page.
- A replication slot was invalidated: drop it, because it protects nothing any more. Patroni creates it again.
- The primary is lost while no replica is listed as synchronous: list them all, so that Patroni can elect.
- `colonnade recover` has let commits go without a replica: end that when a replica streams again.
"""

from __future__ import annotations

import filecmp
import glob
import json
import os
import re
import subprocess
import time
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import ABSENT
from colonnade.onhost.lib.files import flush
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.patroni import FAILURES, WITHOUT_REPLICA, Cluster, ClusterSettings
from colonnade.onhost.lib.systemd import notice, warn
from colonnade.onhost.lib.wal import Lineage, number_of, timeline_of

# Seconds between two checks.
INTERVAL = 10
# Segments that are fetched at a time, 512 MB. The next ones follow when the replica asks for them.
BATCH = 32
# The primary's answer. It also proves that the primary runs, and has all that this replica has.
REMOVED = r"could not receive data from WAL stream: .*requested WAL segment ([0-9A-F]{24}) has already been removed"
STREAMING_TITLE = rb"postgres: \S+ walreceiver streaming "
# States in Patroni: of a member whose copy has begun, and of one that will not stream whatever the others do.
COPYING = ("stopping", "stopped", "creating replica")
FAILED = ("crashed", "start failed", "restart failed")
# One statement: a replica connects to its slot again after 100 ms.
DROP_LOST_SLOTS = read_sql(__name__, "drop-lost-slots.sql")
# A copy that is being made streams WAL too, under another name.
STREAMING = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming'"

# The report of a drill finds these messages in the journal.
FETCHED = "fetched {count} WAL segments from the archive"
COPIES = "copies the database anew: neither the primary nor the archive has {segment}"
WAITS = "cannot stream, and is not copied yet: {reason}"
DROPPED = "dropped the invalidated slot {slot}"
LISTED = "listed {servers} as the replicas that may have the last commits"
STRICT = "commits wait for a replica again"


class Settings(ClusterSettings):
    members: list[str]
    copy_anew: str
    repositories: list[list[str]]
    """pgBackRest's options for each repository."""


def main() -> None:
    member = Member(read_settings())
    while True:
        repairs = (allow_election, repair_replica) if member.is_replica() else (require_replica_again,)
        for repair in (drop_lost_slots, *repairs):
            try:
                repair(member)
            except FAILURES as error:
                notice(f"{repair.__name__}: {error}")
        time.sleep(INTERVAL)


def repair_replica(member: Member) -> None:
    while segment := removed_segment():
        if count := fetch_wal(member, segment):
            warn(FETCHED.format(count=count))
        # Until the journal has what the replica asks for now.
        time.sleep(3)
        if not count and removed_segment() == segment:
            copy_anew(member, segment)
            return


def removed_segment() -> str:
    """Returns the segment that this replica asks for in vain, ten times a second, or nothing."""
    if is_streaming():
        return ""
    lines = output_of("journalctl", "--quiet", "--unit=patroni", "--output=cat", "--since=-2s")
    segments: list[str] = re.findall(REMOVED, lines)
    return segments[-1] if segments else ""


def is_streaming(processes: str = "/proc") -> bool:
    """Returns whether a process has the title of a WAL receiver that has received WAL. This starts no program."""
    for path in glob.glob(f"{processes}/[0-9]*/cmdline"):
        with suppress(OSError), open(path, "rb") as file:
            if re.match(STREAMING_TITLE, file.read()):
                return True
    return False


def fetch_wal(member: Member, first: str) -> int:
    """Puts archived segments into pg_wal, where PostgreSQL looks first. Returns how many were new."""
    names = segment_names(first, member.lineage())
    for repository in member.repositories:
        count = 0
        with suppress(subprocess.SubprocessError):
            for name in names:
                count += member.fetch_segment(repository, name)
        if count:
            return count
    return 0


def copy_anew(member: Member, segment: str) -> None:
    # The primary reads the whole database for its check, and the cluster may change meanwhile.
    if reason := member.reason_to_wait() or member.primary_problem() or member.reason_to_wait():
        warn(WAITS.format(reason=reason))
    else:
        warn(COPIES.format(segment=segment))
        member.change("reinit", member.site, member.server, "--force")


def drop_lost_slots(member: Member) -> None:
    """Asks PostgreSQL only after it has saved a slot, as it does when it invalidates the slot."""
    saved = member.saved_slots()
    if saved != member.checked_slots and member.accepts_connections():
        for row in member.sql(DROP_LOST_SLOTS):
            warn(DROPPED.format(slot=row.partition("|")[0]))
        member.checked_slots = saved


def allow_election(member: Member) -> None:
    dynamic = member.dynamic()
    if member.has_upstream() or not (
        dynamic.get("synchronous_mode") == "quorum" and dynamic.get("synchronous_mode_strict")
    ):
        return
    keys = member.patroni_keys()
    sync = keys.get("sync", ABSENT)
    known = {*member.members, *keys.get("failsafe", ABSENT).record}
    complete = None if "leader" in keys else completed_sync(sync.record, known)
    if complete and member.replace_sync(json.dumps(complete), sync, leader=ABSENT):
        warn(LISTED.format(servers=complete["sync_standby"]))


def require_replica_again(member: Member) -> None:
    if not (member.accepts_connections() and member.dynamic().get(WITHOUT_REPLICA)):
        return
    if set(member.sql(STREAMING)) & set(member.members):
        member.change("edit-config", "--force", "--quiet", "--replace", member.dynamic_file)
        warn(STRICT)


# Decisions


def segment_names(first: str, lineage: Lineage) -> list[str]:
    """Returns the names of a batch of segments, from this segment on."""
    return [lineage.segment(number_of(first) + offset) for offset in range(BATCH)]


def reason_to_wait(server: str, cluster: Json, primary: Json) -> str:
    """Returns why this replica must keep its data for now, or nothing. The arguments are answers of Patroni.

    The replica that is furthest behind goes first: another may have the only second copy of a commit.
    """
    if cluster.get("pause"):
        return "Patroni is paused"
    if (primary.get("role"), primary.get("state")) != ("primary", "running"):
        return "no primary answers"
    streaming = {
        sender["application_name"] for sender in primary.get("replication", ()) if sender["state"] == "streaming"
    }
    stuck = [
        member
        for member in cluster["members"]
        if member["role"] != "leader" and member["name"] not in streaming and member["state"] not in FAILED
    ]
    first = max(stuck, key=rank_for_copy, default=None)
    if first is None or first["name"] == server:
        return "" if first else "it streams"
    return f"{first['name']} goes first"


def rank_for_copy(member: Json) -> tuple[bool, float, str]:
    lag = member.get("lag")
    return member["state"] in COPYING, lag if isinstance(lag, int) else float("inf"), member["name"]


def completed_sync(sync: Json, members: set[str]) -> Json | None:
    """Returns Patroni's /sync with all replicas if it names none, and otherwise None.

    Patroni lists no replica that is catching up, and elects none while its list is empty. In strict mode any replica
    may have confirmed a commit then. So all must take part; the furthest ahead has every commit.
    """
    replicas = sorted(members - {sync.get("leader")})
    if not sync.get("leader") or sync.get("sync_standby") or not replicas:
        return None
    return {"leader": sync["leader"], "sync_standby": ",".join(replicas), "quorum": len(replicas) - 1}


# This server


class Member(Cluster):
    """PostgreSQL, Patroni and the archive, as this server reaches them."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(settings)
        self.members, self.copy_anew = settings["members"], settings["copy_anew"]
        self.repositories, self.dynamic_file = settings["repositories"], self.paths["dynamic"]
        self.checked_slots: dict[str, int] = {}

    def saved_slots(self) -> dict[str, int]:
        """Returns when the file of each replication slot was written."""
        return {path: os.stat(path).st_mtime_ns for path in glob.glob(f"{self.data}/pg_replslot/*/state")}

    def reason_to_wait(self) -> str:
        cluster = self.ask(f"{self.url}/cluster")
        leader = next((other for other in cluster.get("members", ()) if other["role"] == "leader"), None)
        return reason_to_wait(self.server, cluster, self.ask(leader["api_url"]) if leader else {})

    def primary_problem(self) -> str:
        """Returns nothing if the primary has just found all its pages right."""
        try:
            output_of(self.copy_anew, "--check-primary", timeout=None)
        except subprocess.SubprocessError as error:
            return str(error)
        return ""

    def accepts_connections(self) -> bool:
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
        return output_of(self.paths["psql"], "-AtqX", "-h", self.paths["sockets"], "-c", query).splitlines()

    def change(self, *words: str) -> None:
        output_of(*self.patronictl, *words)
