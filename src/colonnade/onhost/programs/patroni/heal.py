"""Repairs replication where Patroni does not. Runs on each database server, and keeps nothing between two checks.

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

from colonnade.onhost.lib.own_files import launcher, read_sql
from colonnade.onhost.programs.patroni.cluster import ABSENT, FAILURES, Cluster, run, warn

SETTINGS = f"{launcher()}.json"
# Seconds between two checks.
INTERVAL = 10
# Segments that are fetched at a time, 512 MB. The next ones follow when the replica asks for them.
BATCH = 32
SEGMENT_BITS = 24
# The primary's answer. It also proves that the primary runs, and has all that this replica has.
REMOVED = r"could not receive data from WAL stream: .*requested WAL segment ([0-9A-F]{24}) has already been removed"
# States in Patroni: of a member whose copy has begun, and of one that will not stream whatever the others do.
COPYING = ("stopping", "stopped", "creating replica")
FAILED = ("crashed", "start failed", "restart failed")
WITHOUT_REPLICA = "colonnade_without_replica"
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


def main() -> None:
    with open(SETTINGS) as file:
        member = Member(json.load(file))
    while True:
        repairs = (allow_election, repair_replica) if member.is_replica() else (require_replica_again,)
        for repair in (drop_lost_slots, *repairs):
            try:
                repair(member)
            except FAILURES as error:
                print(f"<5>{repair.__name__}: {error}", flush=True)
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
    """The segment that this replica asks for in vain, ten times a second. Empty if there is none."""
    lines = run("journalctl", "--quiet", "--unit=patroni", "--output=cat", "--since=-2s")
    segments: list[str] = re.findall(REMOVED, lines)
    return segments[-1] if segments else ""


def fetch_wal(member: Member, first: str) -> int:
    """Puts archived segments into pg_wal, where PostgreSQL looks before it asks the primary. How many were new."""
    names = segment_names(first, member.timeline_history())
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
        member.patronictl("reinit", member.site, member.server, "--force")


def drop_lost_slots(member: Member) -> None:
    for row in member.sql(DROP_LOST_SLOTS) if member.accepts_connections() else ():
        warn(DROPPED.format(slot=row.partition("|")[0]))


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
        member.patronictl("edit-config", "--force", "--quiet", "--replace", member.dynamic_file)
        warn(STRICT)


# Decisions


def segment_names(first: str, history: list[tuple[int, int]]) -> list[str]:
    """A batch from this segment on. `history`: each timeline, and the position where it begins, the oldest first."""
    start = int(first[8:16], 16) << 8 | int(first[16:], 16)
    names = []
    for number in range(start, start + BATCH):
        # The segment in which a timeline begins has all that came before, too.
        timeline = max(timeline for timeline, begin in history if begin >> SEGMENT_BITS <= number)
        names.append(f"{timeline:08X}{number >> 8:08X}{number & 0xFF:08X}")
    return names


def reason_to_wait(server: str, cluster: dict, primary: dict) -> str:
    """Why this replica must keep its data for now; empty if it need not. From the REST answers of Patroni.

    Of two that cannot stream, the one further behind goes first: the other may have the only second copy of a commit.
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
    first = max(stuck, key=turn, default=None)
    if first is None or first["name"] == server:
        return "" if first else "it streams"
    return f"{first['name']} goes first"


def turn(member: dict) -> tuple[bool, float, str]:
    lag = member.get("lag")
    return member["state"] in COPYING, lag if isinstance(lag, int) else float("inf"), member["name"]


def completed_sync(sync: dict, members: set[str]) -> dict | None:
    """Patroni's /sync with all replicas, if it names none; None if it needs no change.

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

    def __init__(self, settings: dict) -> None:
        super().__init__(settings)
        self.members, self.copy_anew = settings["members"], settings["copy_anew"]
        self.data, self.dynamic_file = self.paths["data"], self.paths["dynamic"]
        # pgBackRest's options for each.
        self.repositories = settings["repositories"]

    def is_replica(self) -> bool:
        return os.path.exists(f"{self.data}/standby.signal")

    def reason_to_wait(self) -> str:
        cluster = self.ask(f"{self.url}/cluster")
        leader = next((other for other in cluster.get("members", ()) if other["role"] == "leader"), None)
        return reason_to_wait(self.server, cluster, self.ask(leader["api_url"]) if leader else {})

    def primary_problem(self) -> str:
        """Return nothing if the primary has just found all its pages right."""
        try:
            run(self.copy_anew, "--check-primary", timeout=None)
        except subprocess.SubprocessError as error:
            return str(error)
        return ""

    def accepts_connections(self) -> bool:
        with suppress(FileNotFoundError), open(f"{self.data}/postmaster.pid") as file:
            return file.read().split()[-1:] == ["ready"]
        return False

    def has_upstream(self) -> bool:
        """Patroni removes the setting while there is no leader."""
        with open(f"{self.data}/postgresql.conf") as file:
            return any(line.startswith("primary_conninfo") and "host=" in line for line in file)

    def dynamic(self) -> dict:
        """The cluster's configuration, as Patroni has last read it from etcd."""
        with suppress(FileNotFoundError), open(f"{self.data}/patroni.dynamic.json") as file:
            return dict(json.load(file))
        return {}

    def timeline_history(self) -> list[tuple[int, int]]:
        """From the newest history file, which a replica fetches from the primary before it streams."""
        files = sorted(glob.glob(f"{self.data}/pg_wal/*.history"))
        if not files:
            return [(1, 0)]
        with open(files[-1]) as file:
            ends = re.findall(r"^(\d+)\t([0-9A-F]+)/([0-9A-F]+)", file.read(), re.MULTILINE)
        timelines = [*(int(timeline) for timeline, _, _ in ends), int(os.path.basename(files[-1])[:8], 16)]
        return list(zip(timelines, [0, *(int(high, 16) << 32 | int(low, 16) for _, high, low in ends)], strict=True))

    def fetch_segment(self, repository: list[str], name: str) -> bool:
        """Whether this replica lacked some of it. Raises SubprocessError if the repository does not give it."""
        path, fetched = f"{self.data}/pg_wal/{name}", f"{self.data}/pg_wal/fetched"
        run("pgbackrest", *repository, "--no-archive-async", "--io-timeout=5", "archive-get", name, fetched)
        if os.path.exists(path) and filecmp.cmp(fetched, path, shallow=False):
            os.unlink(fetched)
            return False
        run("sync", fetched)
        os.replace(fetched, path)
        return True

    def sql(self, query: str) -> list[str]:
        return run(self.paths["psql"], "-AtqX", "-h", self.paths["sockets"], "-c", query).splitlines()

    def patronictl(self, *words: str) -> None:
        run("patronictl", "-c", self.paths["config"], *words)
