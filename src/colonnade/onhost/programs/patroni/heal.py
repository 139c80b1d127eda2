"""Repairs replication where Patroni does not. Runs on each database server, and can be restarted at any time.

- A replica asks for WAL that the primary has removed: fetch it from the archive, or else copy the database anew,
  unless the primary has a bad page.
- A replica makes no progress for another reason: copy the database anew, unless it has commits that the primary lacks.
- A replica has started without a leader, and needs more WAL to open: stop it, and Patroni starts it with the leader.
- A member's disk may be reset some day: keep its stamp. If it was reset and has caught up, let it vote again.
- No member can be elected: write down why, for `status`.
- A replication slot was invalidated: drop it, because it protects nothing any more. Patroni creates it again.
- The primary is lost while no replica is listed as synchronous: list them all, so that Patroni can elect.
- `colonnade recover` has let commits go without a replica: end that when a replica streams again.
"""

from __future__ import annotations

import json
import re
import subprocess
import time
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import ABSENT, Key
from colonnade.onhost.lib.files import remove, write_atomically
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.patroni import BAR_FILE, ELECTION_FILE, FAILURES, RESET_TAG, WITHOUT_REPLICA
from colonnade.onhost.lib.systemd import notice, warn
from colonnade.onhost.lib.wal import Lineage, number_of
from colonnade.onhost.programs.patroni import election, stalls, stamps
from colonnade.onhost.programs.patroni.election import Position
from colonnade.onhost.programs.patroni.member import Member

# Seconds between two checks. After a crash, a stamp does not show a reset to a snapshot from after the last check.
INTERVAL = 5
# Segments that are fetched at a time, 512 MB. The next ones follow when the replica asks for them.
BATCH = 32
# The primary's answer. It also proves that the primary runs, and has all that this replica has.
REMOVED = r"could not receive data from WAL stream: .*requested WAL segment ([0-9A-F]{24}) has already been removed"
# States in Patroni: of a member whose copy has begun, and of one that will not stream whatever the others do.
COPYING = ("stopping", "stopped", "creating replica")
FAILED = ("crashed", "start failed", "restart failed")
# One statement: a replica connects to its slot again after 100 ms.
DROP_LOST_SLOTS = read_sql(__name__, "drop-lost-slots.sql")
# A copy that is being made streams WAL too, under another name.
STREAMING = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming'"

# The report of a drill finds these messages in the journal.
FETCHED = "fetched {count} WAL segments from the archive"
COPIES = "copies the database anew: {reason}"
WAITS = "cannot stream, and is not copied yet: {reason}"
RESTARTS = "restarts PostgreSQL, which cannot open without WAL from the leader"
DROPPED = "dropped the invalidated slot {slot}"
LISTED = "listed {servers} as the replicas that may have the last commits"
STRICT = "commits wait for a replica again"


def main() -> None:
    member = Member(read_settings())
    of_replica = (allow_election, repair_replica, replace_stuck_replica)
    while True:
        repairs = of_replica if member.is_replica() else (require_replica_again,)
        for repair in (watch_election, drop_lost_slots, *repairs):
            try:
                repair(member)
            except FAILURES as error:
                notice(f"{repair.__name__}: {error}")
        time.sleep(INTERVAL)


def repair_replica(member: Member) -> None:
    """Fetches from the archive the WAL that the primary has removed, or copies the replica anew if that fails."""
    while segment := removed_segment():
        if count := fetch_wal(member, segment):
            warn(FETCHED.format(count=count))
        # Until the journal has what the replica asks for now.
        time.sleep(3)
        if not count and removed_segment() == segment:
            copy_anew(member, f"neither the primary nor the archive has {segment}")
            return


def removed_segment() -> str:
    """Returns the segment that this replica asks for in vain, ten times a second, or nothing."""
    if stalls.find_receiver(stalls.read_processes()):
        return ""
    lines = output_of("journalctl", "--quiet", "--unit=patroni", "--output=cat", "--since=-2s")
    segments: list[str] = re.findall(REMOVED, lines)
    return segments[-1] if segments else ""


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


def replace_stuck_replica(member: Member) -> None:
    """Copies a replica anew that makes no progress beside a primary, unless it has commits that the primary lacks."""
    processes = stalls.read_processes()
    receiver = stalls.find_receiver(processes)
    is_streaming = bool(receiver) and receiver == member.receiver
    member.receiver = receiver
    if is_streaming:
        member.stall = None
        member.was_copied = False
        return
    look = stalls.look_at(member.status(), processes)
    _, primary = member.cluster_and_primary() if look.state else ({}, {})
    if stalls.waits_to_open(look, primary) and not member.has_upstream():
        warn(RESTARTS)
        member.stop_postgresql()
        return
    member.stall = stalls.track(member.stall, look, primary.get("xlog", {}).get("location"), time.monotonic())
    if not stalls.is_stuck(member.stall, look, time.monotonic()):
        return
    if member.was_copied:
        warn(WAITS.format(reason="a new copy has not helped"))
    elif member.is_disk_full():
        warn(WAITS.format(reason="its disk is full"))
    elif commits := member.commits_only_here():
        warn(WAITS.format(reason=f"{commits}. To give them up, run {member.copy_anew}"))
    else:
        member.was_copied = copy_anew(member, "it makes no progress")


def copy_anew(member: Member, why: str) -> bool:
    """Lets Patroni erase this replica and copy the primary, if that is safe now. Returns whether the copy has begun."""

    def objection() -> str:
        return reason_to_wait(member.server, *member.cluster_and_primary())

    # The primary reads the whole database for its check, and the cluster may change meanwhile.
    if reason := objection() or member.primary_problem() or objection():
        warn(WAITS.format(reason=reason))
        return False
    warn(COPIES.format(reason=why))
    member.change("reinit", member.site, member.server, "--force")
    return True


def watch_election(member: Member) -> None:
    """Says why no member can be elected, if that is so, and keeps this member's stamp."""
    keys = member.patroni_keys()
    if reason := explain_election(keys):
        write_atomically(ELECTION_FILE, reason, durable=False)
    else:
        remove(ELECTION_FILE)
    if member.accepts_connections():
        renew_stamp(member, keys)


def renew_stamp(member: Member, keys: dict[str, Key]) -> None:
    """Renews the stamp, and lifts the bar. A member that was reset must first have what a primary has had since."""
    if stamps.is_reset(member, keys):
        member.goal = choose_goal(member.goal, member.cluster_and_primary()[1])
        if not has_caught_up(member.status(), member.goal):
            return
    member.goal = None
    stamps.renew(member, keys)
    if RESET_TAG in keys.get(f"members/{member.server}", ABSENT).record.get("tags", {}):
        remove(BAR_FILE)
        member.change("reload", member.site, member.server, "--force")


def drop_lost_slots(member: Member) -> None:
    """Asks PostgreSQL only after it has saved a slot, as it does when it invalidates the slot."""
    saved = member.saved_slots()
    if saved != member.checked_slots and member.accepts_connections():
        for row in member.sql(DROP_LOST_SLOTS):
            warn(DROPPED.format(slot=row.partition("|")[0]))
        member.checked_slots = saved


def allow_election(member: Member) -> None:
    """Completes Patroni's `sync` key when a cluster in strict quorum mode has no leader, so that it can elect one."""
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
    """Restores the configured settings once a replica streams to a primary that has been committing without one."""
    if not (member.accepts_connections() and member.dynamic().get(WITHOUT_REPLICA)):
        return
    if set(member.sql(STREAMING)) & set(member.members):
        member.change("edit-config", "--force", "--quiet", "--replace", member.dynamic_file)
        warn(STRICT)


# Decisions


def explain_election(keys: dict[str, Key]) -> str:
    """Returns why the cluster with these keys elects no primary, or nothing."""
    records = {name.removeprefix("members/"): key.record for name, key in keys.items() if name.startswith("members/")}
    if "status" not in keys or any(record.get("role") in ("primary", "promoted") for record in records.values()):
        return ""
    members = {}
    for name, record in records.items():
        if record.get("state") == "running":
            position, tags = (record.get("timeline", 0), record.get("xlog_location", 0)), record.get("tags", {})
            members[name] = election.Member(position, RESET_TAG in tags, bool(tags.get("nofailover")))
    sync, config, failsafe = (keys.get(name, ABSENT).record for name in ("sync", "config", "failsafe"))
    return election.reason_to_wait(election.read_election(sync, config), members, failsafe)


def choose_goal(goal: Position | None, primary: Json) -> Position | None:
    """Returns the position that a replica must reach. It stays for a timeline, because a busy primary runs ahead."""
    position = primary.get("xlog", {}).get("location")
    if not position or (goal and goal[0] == primary["timeline"]):
        return goal
    return primary["timeline"], position


def has_caught_up(status: Json, goal: Position | None) -> bool:
    """Returns whether a member has reached the goal. Only replayed WAL counts: a forked replica receives WAL too."""
    wal = status.get("xlog", {})
    position = wal.get("location") or wal.get("replayed_location") or 0
    return goal is not None and status.get("timeline") == goal[0] and position >= goal[1]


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
    stuck = [member for member in cluster["members"] if member["role"] != "leader" and member["name"] not in streaming]
    first = max(stuck, key=rank_for_copy, default=None)
    if first is None or first["name"] == server:
        return "" if first else "it streams"
    return f"{first['name']} goes first"


def rank_for_copy(member: Json) -> tuple[bool, bool, float, str]:
    """Returns a sort key: failed members first, then by least lag, and members that are being copied last."""
    lag = member.get("lag")
    return (
        member["state"] in COPYING,
        member["state"] not in FAILED,
        lag if isinstance(lag, int) else float("inf"),
        member["name"],
    )


def completed_sync(sync: Json, members: set[str]) -> Json | None:
    """Returns Patroni's /sync with all replicas if it names none, and otherwise None.

    Patroni lists no replica that is catching up, and elects none while its list is empty. In strict mode any replica
    may have confirmed a commit then. So all must take part; the furthest ahead has every commit.
    """
    replicas = sorted(members - {sync.get("leader")})
    if not sync.get("leader") or sync.get("sync_standby") or not replicas:
        return None
    return {"leader": sync["leader"], "sync_standby": ",".join(replicas), "quorum": len(replicas) - 1}
