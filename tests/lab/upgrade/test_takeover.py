"""This version takes over a running site of each release, with all that it has stored."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from time import time

import pytest
import yaml

from colonnade.components import prometheus
from colonnade.components.pgbackrest.api import CONFIG as PGBACKREST_CONFIG
from tests.lab.backups.queries import ask
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic
from tests.lab.upgrade.old_site import BEFORE_0_4, BEFORE_0_5, has_command, old_site
from tests.lab.upgrade.sessions import ask_cache, counted_visits, new_session, visit
from tests.lab.uploaded_files import run
from tests.lab.waiting import until
from tests.promises.releases import RELEASES
from tests.promises.test_reading_commands import shared_files

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]

# The share of requests whose connection may fail. b61844d resets connections whenever an address moves, and on a busy
# computer its addresses also move by themselves.
RESETS = {RELEASES[0]: 0.02}
# Workers lose their connections to the cache when its primary changes. If they could not reach the new cache until
# their restart, about half of all visits would fail.
FAILED_VISITS = 0.1
NOW = "SELECT clock_timestamp()"


@pytest.mark.parametrize("commit", RELEASES, ids=lambda commit: commit[:7])
def test_the_site_of_a_release_is_taken_over_under_load(commit: str, tmp_path: Path) -> None:
    with old_site(commit, tmp_path) as old:
        take_over(old, commit)


def take_over(old: LabSite, commit: str) -> None:
    resets = RESETS.get(commit, 0)
    site, session = replace(old, command=COMMAND), new_session()
    has_uploads, has_backups = has_command(old, "uploads"), has_command(old, "backup")
    # First: b61844d cannot read the lab's state files once this version has.
    if has_uploads:
        run(old, "a", "sh", "-c", "echo kept >media/photo")
    else:
        assert ask_cache(old, "uploads", "INCR counter") == ":1"
    with traffic(site) as before:
        before.await_writes(20)
    assert [visit(site, session), visit(site, session)] == [1, 2]
    if has_backups:
        old.run("backup", "now", "-e", "lab")
        moment = ask(old, NOW)
        backups = backup_list(old)

    read_without_changes(site, is_older=commit in BEFORE_0_4)
    if commit == RELEASES[-1]:
        # Before the first apply, as a pipeline does that has upgraded colonnade alone.
        deploy_and_roll_back(site)
    apply_under_load(site, resets)
    processes_and_jobs_go_on(site)
    defaults_stay(site, is_older=commit in BEFORE_0_4)
    assert scrape_intervals(site) == {"10s" if commit in BEFORE_0_5 else "20s"}
    assert "-s3-" not in on(site, "a", f"cat {PGBACKREST_CONFIG}")
    assert set(before.seen.acknowledged) <= keys(site)
    assert visit(site, session) == 3
    # A name and its value.
    assert ask_cache(site, "web", "CONFIG GET maxmemory-policy") == "*2"
    if not has_uploads:
        assert ask_cache(site, "uploads", "INCR counter") == ":2"
        assert asked(site, "files.example.com", "/")[2] == "second app\n"
    if has_backups:
        open_copies(site, moment, set(before.seen.acknowledged))
        assert backup_list(site) == backups, "the copies came from a backup of this version"
    deploy_and_roll_back(site)

    if has_uploads:
        assert run(site, "b", "sh", "-c", "cat media/photo && rm media/photo") == "kept\n"
    if has_backups:
        site.run("restore", "-e", "lab", "--to", moment, "--yes")
        site.await_verdict()
        assert keys(site) == set(before.seen.acknowledged)
    else:
        assert "BACKUP_PASSPHRASE" in site.run("secrets", "list", "-e", "lab").stdout
        site.run("backup", "now", "-e", "lab")
    if has_uploads:
        assert run(site, "c", "cat", "media/photo") == "kept\n"


def read_without_changes(site: LabSite, *, is_older: bool) -> None:
    """A colleague with the older colonnade can go on after this version has only looked."""
    before = shared_files(site.spec.parent)
    plan, status = (site.run(command, "-e", "lab", check=False) for command in ("plan", "status"))
    assert plan.stdout and status.stdout
    assert ("apps.web keeps its defaults" in plan.stderr) == ("scripts that read logs" in plan.stderr) == is_older
    assert shared_files(site.spec.parent) == before


def keys(site: LabSite, *options: str) -> set[str]:
    return set(ask(site, "SELECT key FROM entries", "--app", "web", *options).split())


def scrape_intervals(site: LabSite) -> set[str]:
    configs = (yaml.safe_load(on(site, server, f"cat {prometheus.CONFIG}")) for server in "abc")
    return {config["global"]["scrape_interval"] for config in configs}


def backup_list(site: LabSite) -> set[tuple[str, str]]:
    listed = json.loads(site.run("backup", "list", "-e", "lab", "-o", "json").stdout)
    return {(backup["server"], backup["label"]) for backup in listed["backups"]}


def open_copies(site: LabSite, before_takeover: str, keys_then: set[str]) -> None:
    """From the release's backup, through the WAL of the takeover, which may have changed PostgreSQL's limits."""
    assert site.run("backup", "verify", "-e", "lab").stdout.startswith("restored in ")
    for moment, expected in ((before_takeover, keys_then), (ask(site, NOW, "--app", "web"), keys(site))):
        site.run("restore", "-e", "lab", "--beside", "--to", moment)
        assert keys(site, "--beside") == expected
    site.run("restore", "-e", "lab", "--end-beside")
    site.run("deploy", "-e", "lab", "--app", "web", "--rehearse")


def apply_under_load(site: LabSite, resets: float) -> None:
    with traffic(site) as running, counted_visits(site) as visits:
        print(site.run("apply", "-e", "lab", "--yes", timeout=1800).stderr)
        running.await_writes(30)
    failures = [failure for _, failure in running.seen.failures]
    assert all(failure.split()[1].startswith(("ClientOSError", "ClientConnectorError")) for failure in failures), (
        failures
    )
    assert len(failures) <= resets * (running.seen.reads + len(running.seen.acknowledged)), failures
    numbers = [number for number in visits if number]
    assert numbers and numbers == sorted(set(numbers)), "the session lost visits"
    assert visits.count(None) <= FAILED_VISITS * len(visits)
    site.await_verdict()
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout


def processes_and_jobs_go_on(site: LabSite) -> None:
    since = time()
    for server in ("a", "b", "c"):
        units = on(site, server, "systemctl list-units --plain --no-legend --state=active 'colonnade-web-queue@*'")
        assert [line.split()[0] for line in units.splitlines()] == [f"colonnade-web-queue@{n}b.service" for n in "12"]
        assert on(site, server, "pgrep -c -u app-web -x sleep") == "2\n"
    runs = f"SELECT count(*) FROM colonnade.runs WHERE status = 0 AND point > to_timestamp({since})"  # noqa: S608
    until(lambda: ask(site, runs, "--app", "web") != "0", "the job runs no more", 60)


def defaults_stay(site: LabSite, *, is_older: bool) -> None:
    """The process with a port runs, so it has started after its predecessor. /var/tmp is where it was."""
    pid = on(site, "a", "pgrep -u app-web -f 'http[.]server --bind' | tail -n 1").strip()
    of_command = site.run("exec", "-e", "lab", "--app", "web", "--", "sh", "-c", "stat -f -c %T /var/tmp").stdout
    kinds = (on(site, "a", f"stat -f -c %T /proc/{pid}/root/var/tmp"), of_command)
    assert [kind.strip() != "tmpfs" for kind in kinds] == [is_older, is_older], kinds


def deploy_and_roll_back(site: LabSite) -> None:
    """Back to the release that the older colonnade has built."""
    api = site.spec.parents[1] / "guestbook/guestbook/api.py"
    with traffic(site) as running:
        with rewritten(api, api.read_text().replace('"ok\\n"', '"deployed\\n"')):
            site.run("deploy", "-e", "lab", "--app", "web")
        assert asked(site, "trio.example.com", "/healthz")[2] == "deployed\n"
        site.run("rollback", "-e", "lab", "--app", "web")
        assert asked(site, "trio.example.com", "/healthz")[2] == "ok\n"
    assert not running.seen.failures
