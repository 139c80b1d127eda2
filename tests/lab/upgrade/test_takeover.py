"""This version takes over a running site of each stored format and of the newest release, with all of its data."""

from __future__ import annotations

import json
from dataclasses import dataclass, replace
from pathlib import Path
from time import time

import pytest
import yaml

from colonnade.components import prometheus
from tests.lab.backups.queries import ask
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic
from tests.lab.upgrade.old_site import UPLOADS, add_to_table, old_site
from tests.lab.upgrade.sessions import ask_cache, counted_visits, new_session, visit
from tests.lab.uploaded_files import run
from tests.lab.waiting import until
from tests.promises.releases import FIRST_FORMAT, SECOND_FORMAT, TAKEN_OVER
from tests.promises.test_reading_commands import shared_files

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]

# Workers lose their connections to the cache when its primary changes. If they could not reach the new cache until
# their restart, about half of all visits would fail.
FAILED_VISITS = 0.1
NOW = "SELECT clock_timestamp()"
MIGRATIONS = {FIRST_FORMAT: {"1", "2"}, SECOND_FORMAT: {"2"}}
PORT = "apps.web.processes.port"


@dataclass
class Stored:
    """What the old release has stored."""

    keys: set[str]
    session: str
    moment: str = ""
    """A time after the last key and the backup. Empty for the release without backups."""
    backups: set[tuple[str, str]] | None = None


@pytest.mark.parametrize("commit", TAKEN_OVER, ids=lambda commit: commit[:7])
def test_the_site_of_a_release_is_taken_over_under_load(commit: str, tmp_path: Path) -> None:
    with old_site(commit, tmp_path) as old:
        stored, site = store_data(old, commit), replace(old, command=COMMAND)
        upgrade(site, commit)
        all_data_is_there(site, commit, stored)
        backups_and_releases_work(site, stored)


def has_uploads(site: LabSite) -> bool:
    return UPLOADS in site.spec.read_text()


def store_data(old: LabSite, commit: str) -> Stored:
    # First: the first release cannot read the lab's state files once this version has.
    if has_uploads(old):
        run(old, "a", "sh", "-c", "echo kept >media/photo")
    if commit == FIRST_FORMAT:
        assert ask_cache(old, "uploads", "INCR counter") == ":1"
    with traffic(old) as running:
        running.await_writes(20)
    stored = Stored(set(running.seen.acknowledged), new_session())
    assert [visit(old, stored.session), visit(old, stored.session)] == [1, 2]
    if commit != FIRST_FORMAT:
        old.run("backup", "now", "-e", "lab")
        stored.moment, stored.backups = ask(old, NOW), backup_list(old)
    return stored


def upgrade(site: LabSite, commit: str) -> None:
    plan, is_newest = read_plan(site), commit not in MIGRATIONS
    assert {title.partition(":")[0] for title in plan["migrations"]} - {"3", "4"} == MIGRATIONS.get(commit, set())
    assert ("requests can fail" in plan["interruption"]) != is_newest, plan["interruption"]
    if is_newest:
        assert not plan["refusals"] and not plan["migrations"]
    else:
        keep_old_defaults(site, plan)
    apply_under_load(site, may_fail_requests=not is_newest)
    if PORT in site.spec.read_text():
        processes_and_jobs_go_on(site)
        assert has_var_tmp_on_disk(site) == [not is_newest] * 2
    assert scrape_intervals(site) == {"20s"}


def all_data_is_there(site: LabSite, commit: str, stored: Stored) -> None:
    assert stored.keys <= keys(site)
    assert visit(site, stored.session) == 3
    # A name and its value.
    assert ask_cache(site, "web", "CONFIG GET maxmemory-policy") == "*2"
    if commit == FIRST_FORMAT:
        assert ask_cache(site, "uploads", "INCR counter") == ":2"
        assert asked(site, "files.example.com", "/")[2] == "second app\n"
    if has_uploads(site):
        assert run(site, "b", "sh", "-c", "cat media/photo && rm media/photo") == "kept\n"


def backups_and_releases_work(site: LabSite, stored: Stored) -> None:
    deploy_and_roll_back(site)
    if not stored.moment:
        assert "BACKUP_PASSPHRASE" in site.run("secrets", "list", "-e", "lab").stdout
        site.run("backup", "now", "-e", "lab")
        return
    open_copies(site)
    assert backup_list(site) == stored.backups, "the copies came from a backup of this version"
    site.run("restore", "-e", "lab", "--to", stored.moment, "--yes")
    site.await_verdict()
    assert keys(site) == stored.keys
    if has_uploads(site):
        assert run(site, "c", "cat", "media/photo") == "kept\n"


def read_plan(site: LabSite) -> dict:
    """Only `plan` and `apply` work on the old site, and `plan` leaves it to a colleague with the old release."""
    before = shared_files(site.spec.parent)
    status = site.run("status", "-e", "lab", check=False)
    assert status.returncode == 1 and "colonnade apply" in status.stderr, status.stderr
    plan = json.loads(site.run("plan", "-e", "lab", "-o", "json").stdout)
    assert shared_files(site.spec.parent) == before
    print(json.dumps({key: plan[key] for key in ("migrations", "defaults", "refusals", "interruption")}, indent=1))
    return plan


def keep_old_defaults(site: LabSite, plan: dict) -> None:
    """A second copy of the process with a port could not start, so `apply` refuses until the spec decides."""
    lines = {change["key"]: change["keep"] for change in plan["defaults"]}
    assert lines[f"{PORT}.overlap"] == f"overlap = false in [{PORT}]"
    assert lines["apps.web.env.TMPDIR"] == 'TMPDIR = "/var/tmp" in [apps.web.env]'
    assert {"apps.web.processes.queue.settle", "monitor.scrapes"} <= lines.keys()
    refused = site.run("apply", "-e", "lab", "--yes", check=False)
    assert refused.returncode == 1 and f"{PORT}.overlap: the new default would harm" in refused.stderr, refused.stderr
    add_to_table(site, PORT, "overlap = false")
    add_to_table(site, "apps.web", 'env.TMPDIR = "/var/tmp"')


def apply_under_load(site: LabSite, *, may_fail_requests: bool) -> None:
    with traffic(site) as running, counted_visits(site) as visits:
        print(site.run("apply", "-e", "lab", "--yes", timeout=1800).stderr)
        running.await_writes(30)
    print(f"{len(running.seen.failures)} failed requests; {visits.count(None)} of {len(visits)} visits had no cache")
    assert may_fail_requests or not running.seen.failures, running.seen.failures
    numbers = [number for number in visits if number]
    assert numbers and numbers == sorted(set(numbers)), "the session lost visits"
    assert visits.count(None) <= FAILED_VISITS * len(visits)
    site.await_verdict()
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout


def keys(site: LabSite, *options: str) -> set[str]:
    return set(ask(site, "SELECT key FROM entries", "--app", "web", *options).split())


def scrape_intervals(site: LabSite) -> set[str]:
    configs = (yaml.safe_load(on(site, server, f"cat {prometheus.CONFIG}")) for server in "abc")
    return {config["global"]["scrape_interval"] for config in configs}


def backup_list(site: LabSite) -> set[tuple[str, str]]:
    listed = json.loads(site.run("backup", "list", "-e", "lab", "-o", "json").stdout)
    return {(backup["server"], backup["label"]) for backup in listed["backups"]}


def open_copies(site: LabSite) -> None:
    """From the release's backup, through the WAL of the takeover, which may have changed PostgreSQL's limits."""
    assert site.run("backup", "verify", "-e", "lab").stdout.startswith("restored in ")
    site.run("restore", "-e", "lab", "--beside", "--to", ask(site, NOW, "--app", "web"))
    assert keys(site, "--beside") == keys(site)
    site.run("restore", "-e", "lab", "--end-beside")
    site.run("deploy", "-e", "lab", "--app", "web", "--rehearse")


def processes_and_jobs_go_on(site: LabSite) -> None:
    since = time()
    for server in ("a", "b", "c"):
        units = on(site, server, "systemctl list-units --plain --no-legend --state=active 'colonnade-web-queue@*'")
        assert [line.split()[0] for line in units.splitlines()] == [f"colonnade-web-queue@{n}b.service" for n in "12"]
        assert on(site, server, "pgrep -c -u app-web -x sleep") == "2\n"
    runs = f"SELECT count(*) FROM colonnade.runs WHERE status = 0 AND point > to_timestamp({since})"  # noqa: S608
    until(lambda: ask(site, runs, "--app", "web") != "0", "the job runs no more", 60)


def has_var_tmp_on_disk(site: LabSite) -> list[bool]:
    """Of a command, and of the process with a port. That process runs, so it has started after its predecessor."""
    pid = on(site, "a", "pgrep -u app-web -f 'http[.]server --bind' | tail -n 1").strip()
    of_command = site.run("exec", "-e", "lab", "--app", "web", "--", "sh", "-c", "stat -f -c %T /var/tmp").stdout
    return [kind.strip() != "tmpfs" for kind in (on(site, "a", f"stat -f -c %T /proc/{pid}/root/var/tmp"), of_command)]


def deploy_and_roll_back(site: LabSite) -> None:
    """Back to the release that the older colonnade has built."""
    api = next(site.spec.parents[1].rglob("guestbook/api.py"))
    with traffic(site) as running:
        with rewritten(api, api.read_text().replace('"ok\\n"', '"deployed\\n"')):
            site.run("deploy", "-e", "lab", "--app", "web")
        assert asked(site, "trio.example.com", "/healthz")[2] == "deployed\n"
        site.run("rollback", "-e", "lab", "--app", "web")
        assert asked(site, "trio.example.com", "/healthz")[2] == "ok\n"
    assert not running.seen.failures
