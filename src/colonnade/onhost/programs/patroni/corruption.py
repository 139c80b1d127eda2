"""Finds and marks the members that have pages with a wrong checksum. Runs on each database server.

    corruption watch                  marks this member while it has such a page
    corruption report SERVER FILE...  asks that member to verify these files, such as base/16384/16390
    corruption check                  verifies all files of this member
    corruption list                   prints each marked member with its files

The mark is a file of Patroni's configuration with the tag `corrupt`, which Patroni shows to all other servers. It lasts
until the pages are right or gone, so a new copy, a restore or a dropped table ends it.
"""

from __future__ import annotations

import json
import os
import re
import sys
import time
from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.etcd import ABSENT
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.https import Json
from colonnade.onhost.lib.metrics import Sample, write_metrics
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import FAILURES, Cluster, ClusterSettings, exit_on_failure
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.systemd import warn
from colonnade.onhost.programs.patroni.pages import PAGES_PER_FILE, RELATION_FILE, first_bad_page, relation_files

# Seconds between two checks, and while this member is marked: then an election may wait for two checks.
INTERVAL = 20
INTERVAL_WHILE_MARKED = 10
# A failing disk can spoil thousands of files. Each file in the mark is a metric and an alert.
MOST_FILES = 20
# Seconds. PostgreSQL remembers its last failure for good, and an old one is not worth reading the whole database.
RECENT = 3600
LAST_FAILURE = "SELECT floor(extract(epoch FROM max(checksum_last_failure))) FROM pg_stat_database"
# What PostgreSQL logs when a query, and when a copy, reads a bad page.
FAILED_READ = rf"invalid page in block (\d+) of relation \"?({RELATION_FILE})"
FAILED_COPY = rf"checksum verification failed in file \"\./({RELATION_FILE})\""
METRIC = "colonnade_postgres_corrupt"

# The number of one bad page in each file.
Pages = dict[str, int]


class Settings(ClusterSettings):
    mark: str
    metrics: str


def main() -> None:
    member = Member(read_settings())
    with exit_on_failure(" ".join(["corruption", *sys.argv[1:2]])):
        match sys.argv[1:]:
            case ["watch"]:
                watch(member)
            case ["report", server, *files] if files:
                member.report(server, files)
            case ["check"]:
                sys.exit(check(member))
            case ["list"]:
                for server, name in corrupt_members(member):
                    print(server, name)
            case _:
                sys.exit(__doc__)


def watch(member: Member) -> None:
    watcher = Watcher(member)
    while True:
        watcher.check()
        time.sleep(INTERVAL_WHILE_MARKED if member.read_mark() else INTERVAL)


def check(member: Member) -> str | None:
    """Verifies all files, and reports the bad files. Returns the error."""
    names = list(relation_files(member.data))
    if not names:
        return f"{member.server} has no database in {member.data}"
    bad = []
    for done, name in enumerate(names, 1):
        if sys.stderr.isatty():
            print(f"{done} of {len(names)} files", end="\r", file=sys.stderr)
        if first_bad_page(member.data, name) is not None:
            bad.append(name)
    if not bad:
        print(f"{member.server}: all pages of {len(names)} files are right")
        return None
    with suppress(*FAILURES):
        member.report(member.server, bad)
    return f"{member.server} has bad pages in {', '.join(bad)}"


def corrupt_members(cluster: Cluster) -> list[tuple[str, str]]:
    members = cluster.etcd.keys(f"{cluster.prefix}members/")
    return [(server, name) for server, key in members.items() for name in key.record.get("tags", {}).get("corrupt", ())]


class Watcher:
    """Keeps the mark of this member. It goes on if PostgreSQL or etcd does not answer."""

    def __init__(self, member: Member) -> None:
        self.member = member
        self.last_failure = 0
        self.checks_without_leader = 0
        self.leader = ""

    def check(self) -> None:
        """Verifies marked and reported files, and updates this member's corruption mark and metrics."""
        member = self.member
        marked = member.read_mark().get("corrupt", {})
        pages: Pages = {}
        self.verify(pages, list(marked), marked)
        if may_hide_damage(len(marked), len(pages)):
            self.verify(pages, list(relation_files(member.data)), {})
        reported: list[str] = []
        with suppress(*FAILURES):
            self.follow_postgres(pages)
        with suppress(*FAILURES):
            reported = self.verify(pages, list(member.etcd.keys(member.reports(member.server))), {})
            if pages:
                self.leader = member.patroni_keys().get("leader", ABSENT).value
                self.checks_without_leader = 0 if self.leader else self.checks_without_leader + 1
        for name in pages.keys() - marked.keys():
            warn(f"{member.server} is corrupt: page {pages[name]} of {name} has a wrong checksum")
        for name in marked.keys() - pages.keys():
            warn(f"{name} has no bad page any more")
        member.write_metrics(pages)
        is_follower = member.is_replica() and self.leader != member.server
        member.write_mark(tags(pages, is_follower=is_follower, checks_without_leader=self.checks_without_leader))
        with suppress(*FAILURES):
            for name in reported:
                member.etcd.delete(member.reports(member.server) + name)

    def follow_postgres(self, pages: Pages) -> None:
        """Verifies the files of a checksum failure that PostgreSQL has counted. Only its log names them."""
        failure = self.member.last_failure()
        if failure in (0, self.last_failure):
            return
        names = files_in_log(self.member.log_before(failure))
        if not names and not pages and time.time() - failure < RECENT:
            names = list(relation_files(self.member.data))
        self.verify(pages, names, {})
        self.last_failure = failure

    def verify(self, pages: Pages, names: list[str], known: Pages) -> list[str]:
        """Adds the files that have a bad page. Returns the names that need no further look."""
        for done, name in enumerate(names):
            if len(pages) >= MOST_FILES:
                return names[:done]
            if name not in pages and re.fullmatch(RELATION_FILE, name):
                number = first_bad_page(self.member.data, name, known.get(name))
                if number is not None:
                    pages[name] = number
        return names


# Decisions


def may_hide_damage(marked: int, still_bad: int) -> bool:
    """Returns whether all files must be verified: the mark had no room for further files, and would now end."""
    return marked >= MOST_FILES and not still_bad


def files_in_log(log: str) -> list[str]:
    """Returns the files in which PostgreSQL's log names a bad page."""
    names = set(re.findall(FAILED_COPY, log))
    for block, relation in re.findall(FAILED_READ, log):
        segment = int(block) // PAGES_PER_FILE
        names.add(f"{relation}.{segment}" if segment else relation)
    return sorted(names)


def tags(pages: Pages, *, is_follower: bool, checks_without_leader: int) -> Json:
    """Returns Patroni's tags for a member with these bad pages.

    With priority 0 a replica is not promoted, and a healthy replica confirms commits in its place. If Patroni has
    elected nobody for two checks, the corrupt replica may be the only one with all commits. A primary with priority 0
    would drop the slots of its replicas.
    """
    if not pages:
        return {}
    is_excluded = is_follower and checks_without_leader < 2
    return {"corrupt": pages, "noloadbalance": True, **({"failover_priority": 0} if is_excluded else {})}


# This server


class Member(Cluster):
    def __init__(self, settings: Settings) -> None:
        super().__init__(settings)
        self.mark = settings["mark"]
        self.metrics = settings["metrics"]
        self.reload_is_due = bool(self.read_mark())

    def reports(self, server: str) -> str:
        return f"/colonnade/{self.site}/suspect/{server}/"

    def report(self, server: str, names: list[str]) -> None:
        """Reports files of `server` in etcd, to be verified there. Raises `ValueError` afterwards for a wrong name."""
        valid = [name for name in names if re.fullmatch(RELATION_FILE, name)]
        for name in valid[:MOST_FILES]:
            self.etcd.put(self.reports(server) + name)
        if others := [name for name in names if name not in valid]:
            raise ValueError(f"{others[0]} is not the file of a table or an index, such as base/16384/16390")

    def last_failure(self) -> int:
        """Returns the Unix time of the last checksum failure that PostgreSQL has counted, or 0."""
        command = psql("-c", LAST_FAILURE, sockets=self.paths["sockets"], program=self.paths["psql"])
        return int(output_of("setpriv", "--reuid=postgres", *command, timeout=5).strip() or 0)

    def log_before(self, moment: int) -> str:
        period = (f"--since=@{moment - 60}", f"--until=@{moment + 5}")
        return output_of("journalctl", "--quiet", "--unit=patroni", "--output=cat", *period)

    def read_mark(self) -> Json:
        """Returns the Patroni tags in the mark file, or no tags if there is no such file."""
        with suppress(FileNotFoundError), open(self.mark) as file:
            return dict(json.load(file)["tags"])
        return {}

    def write_mark(self, new_tags: Json) -> None:
        """Writes changed tags or removes the mark, and reloads Patroni. The next call retries a failed reload."""
        if new_tags != self.read_mark():
            if new_tags:
                # Half a file, also after a power cut, would keep Patroni from starting.
                write_atomically(self.mark, json.dumps({"tags": new_tags}) + "\n")
            else:
                os.unlink(self.mark)
            self.reload_is_due = True
        if self.reload_is_due:
            with suppress(*FAILURES):
                # The signal would end a Patroni that has just begun to start, and does not answer yet.
                self.ask(f"{self.url}/patroni")
                output_of("systemctl", "reload", "patroni.service", timeout=5)
                self.reload_is_due = False

    def write_metrics(self, pages: Pages) -> None:
        samples = [Sample(METRIC, 1, {"file": name}) for name in pages] or [Sample(METRIC, 0)]
        write_metrics(self.metrics, samples, {METRIC: "1 for each file of PostgreSQL with a known bad page"})
