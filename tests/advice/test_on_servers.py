"""The commands that the runbooks and `doctor` advise run on real servers, and end their faults."""

from __future__ import annotations

import json
import re
import shlex
from functools import partial

import pytest

from colonnade.components.base.diagnostics import PACKAGES, read_packages
from colonnade.components.databases.analyze import SERVICE as ANALYZE
from colonnade.components.keepalived.haproxy_watch import CHECK, LOST
from colonnade.components.patroni.configuration import CONFIG
from colonnade.model.diagnostic import Answer, Problem
from tests.advice.runbooks import ADVICE, advised, filled
from tests.lab.aged_site import full_disk
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.trio_fixtures import site, three_servers
from tests.lab.waiting import until

__all__ = ["site", "three_servers"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
PATRONICTL = f"patronictl -c {CONFIG}"
SERVERS = ("a", "b", "c")
NEED_A_KERNEL = ("chronyc", "iotop")
"""tests/lab/kernel runs these programs."""


def attempt(site: LabSite, server: str, command: str) -> tuple[int, str]:
    """Returns the exit status, and the errors."""
    *errors, status = on(site, server, f"({command}) </dev/null 2>&1 >/dev/null; echo $?").splitlines()
    return int(status), "\n".join(errors)


def sql(site: LabSite, server: str, query: str) -> str:
    return on(site, server, f"cd /; runuser -u postgres -- psql -AtqX web -c {shlex.quote(query)}").strip()


def replica_of(site: LabSite) -> str:
    return next(server for server in SERVERS if server != site.primary("patroni"))


def test_each_command_that_a_runbook_looks_at_runs(site):
    values = {"APP": "web", "UNIT": "nginx", "ADDRESS": site.address_of("a")}
    looks = {each.text for each in ADVICE if not (each.is_step or each.is_sql or each.is_of_colonnade)}
    failures = {}
    for command in sorted(command for command in looks if not any(words in command for words in NEED_A_KERNEL)):
        # The whole disk takes a minute.
        status, errors = attempt(site, "a", re.sub(r"(?<=depth=3 )/\S*", "/etc", filled(command, **values)))
        # A search of a journal ends with 1 if nothing matches.
        if status and (errors or not re.search(r"\bgrep\b| -g ", command)):
            failures[command] = errors
    assert failures == {}
    site.run("logs", "-e", "lab", "-u", "patroni", "--grep", "archive-push", "--since", "1d")


def test_stopped_daemons_return(site):
    server = next(server for server in SERVERS if server != site.primary("valkey"))
    for unit, step in (
        ("haproxy", advised("AddressUnheld", "systemctl restart")),
        ("prometheus-alertmanager", advised("AlertmanagersApart", "systemctl restart")),
        ("prometheus-node-exporter", advised("TargetDown", "systemctl restart", UNIT="prometheus-node-exporter")),
        ("nginx", f"{advised('WebServerOut', 'nginx -t')} && {advised('WebServerOut', 'systemctl restart')}"),
    ):
        on(site, server, f"systemctl stop {unit}; {step}; systemctl is-active {unit}")
    site.await_verdict()


def test_a_cache_replica_finds_its_primary_again(site):
    server = next(server for server in SERVERS if server != site.primary("valkey"))
    ask = "/etc/colonnade/valkey/ask web"
    for step in (
        advised("CacheReplicaAlone", "systemctl restart", APP="web"),
        advised("TwoCachePrimaries", "systemctl restart", APP="web"),
    ):
        assert "role:master" in on(site, server, f"{ask} REPLICAOF NO ONE; {ask} INFO replication")
        on(site, server, step)
        until(lambda: "master_link_status:up" in on(site, server, f"{ask} INFO replication"), "no link", 60)


def test_a_cache_replica_restarts_while_it_writes_its_first_file(site):
    """Valkey ignores SIGTERM in that state, which follows each full copy from the primary."""
    primary = site.primary("valkey")
    server = next(server for server in SERVERS if server != primary)
    ask = "/etc/colonnade/valkey/ask web"
    on(site, primary, f"{ask} SET kept 1")
    until(lambda: on(site, server, f"{ask} GET kept").strip() == "1", "the replica lacks the key", 30)
    on(site, server, f"{ask} CONFIG SET rdb-key-save-delay 10000000 appendonly no; {ask} CONFIG SET appendonly yes")
    assert "aof_rewrite_in_progress:1" in on(site, server, f"{ask} INFO persistence")

    restart = advised("CacheReplicaAlone", "systemctl restart", APP="web")
    assert attempt(site, server, f"timeout 60 sh -c {shlex.quote(restart)}") == (0, "")
    assert "Writing initial AOF" in on(site, server, "journalctl -u valkey-server@web")
    until(lambda: "master_link_status:up" in on(site, server, f"{ask} INFO replication"), "no link", 60)
    assert on(site, server, f"{ask} GET kept").strip() == "1"


def test_a_load_balancer_gives_its_address_up(site):
    address, (holder,) = next(iter(site.status()["holders"].items()))
    addresses = on(site, holder, f"{advised('AddressHeldTwice', 'systemctl stop')}; ip -o address")
    on(site, holder, "systemctl start keepalived")
    assert f" {address}/" not in addresses


def test_the_last_load_balancer_takes_the_address(site):
    def has_address() -> bool:
        return f" {site.session.site.addresses[0]}/" in on(site, "a", "ip -o address")

    with lost(site, "b", "c"):
        until(lambda: on(site, "a", f"cat {LOST}").strip() == "1" and not has_address(), "it keeps the address", 60)
        on(site, "a", advised("AddressUnheld", "haproxy-alive"))
        until(has_address, "nobody has the address", 60)
    site.run("apply", "-e", "lab", "--yes")
    assert on(site, "a", f"cat {CHECK}") != "#!/bin/sh\n"


def test_patroni_resumes_and_restarts(site):
    replica = replica_of(site)
    on(site, replica, f"{PATRONICTL} pause {site.name}; {advised('FailoverPaused', 'resume', SITE=site.name)}")
    assert "Maintenance mode" not in on(site, replica, f"{PATRONICTL} list")

    sql(site, replica, "ALTER SYSTEM SET max_files_per_process = 999")
    restart = advised("RestartPending", "restart SITE", SITE=site.name, SERVER=replica)
    # It asks when, whether, and for which version.
    on(site, replica, f"printf 'now\\ny\\n\\n' | {restart}")
    assert sql(site, replica, "SHOW max_files_per_process") == "999"

    sql(site, replica, "ALTER SYSTEM RESET max_files_per_process")
    on(site, replica, f"{advised('TwoPrimaries', 'systemctl restart')}")
    site.await_verdict()
    assert sql(site, replica, "SELECT pg_is_in_recovery(), current_setting('max_files_per_process')") == "t|1000"


def test_room_is_freed(site):
    on(site, "a", "touch /var/cache/apt/archives/old.deb")
    on(site, "a", f"{advised('DiskFull', 'journalctl --vacuum')} && {advised('DiskFull', 'apt-get clean')}")
    on(site, "a", "test ! -e /var/cache/apt/archives/old.deb")

    site.run("backup", "now", "--full", "-e", "lab")
    listed = site.run("backup", "list", "-e", "lab", "-o", "json").stdout
    label = max(re.findall(r"\d{8}-\d{6}F\b", listed))
    keeper = next(
        server for server in SERVERS if not attempt(site, server, f"ls /var/lib/pgbackrest/backup/*/{label}")[0]
    )
    on(site, keeper, advised("BackupFailed", "expire --set", LABEL=label))
    assert attempt(site, keeper, f"ls /var/lib/pgbackrest/backup/*/{label}")[0]


def follow(site: LabSite, problem: Problem, words: str) -> None:
    assert words in problem.hint
    on(site, "a", problem.hint)


def test_held_and_half_installed_packages(site):
    def problems() -> list[Problem]:
        return list(read_packages(Answer(0, on(site, "a", PACKAGES))))

    unpacked = "sed -i '/^Package: socat$/,/^Status/s/ok installed/ok unpacked/' /var/lib/dpkg/status"
    on(site, "a", f"apt-mark hold nginx; {unpacked}")
    held, half_installed = problems()
    follow(site, held, "apt-mark unhold")
    follow(site, half_installed, "dpkg --configure -a")
    assert problems() == []


def test_doctor_warns_of_a_disk_without_room_for_a_copy(site):
    with full_disk(partial(on, site, "b")):
        done = site.run("doctor", "-e", "lab", "-o", "json", check=False)
    errors = [finding for finding in json.loads(done.stdout)["findings"] if finding["severity"] == "error"]
    assert [error["server"] for error in errors if error["problem"].startswith("no backup can be tested")] == ["b"]
    assert done.returncode == 1


def test_a_new_primary_counts_dead_rows_anew(site):
    former, table = site.primary("patroni"), "CREATE TABLE counted AS SELECT generate_series(1, 50000) AS n"
    dead = "SELECT n_dead_tup FROM pg_stat_user_tables WHERE relname = 'counted'"
    sql(site, former, table)
    sql(site, former, "VACUUM ANALYZE counted")
    sql(site, former, "DELETE FROM counted WHERE n % 20 = 0")
    successor = replica_of(site)
    on(site, former, f"{PATRONICTL} switchover {site.name} --force --leader {former} --candidate {successor}")
    site.await_verdict()
    on(site, successor, f"systemctl is-active colonnade-analyze.timer && systemctl start {ANALYZE.rpartition('/')[2]}")
    assert sql(site, successor, dead) == "2500"
    findings = json.loads(site.run("doctor", "-e", "lab", "-o", "json", check=False).stdout)["findings"]
    assert [finding for finding in findings if re.search("cannot be checked|be tested", finding["problem"])] == []
    sql(site, successor, "DROP TABLE counted")
