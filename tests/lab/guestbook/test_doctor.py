"""`colonnade doctor` is silent on a healthy site, and names each fault with its server.

A clock and a billion transactions cannot be had in a lab: tests/doctor has their readings.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from time import sleep, time

import pytest

from colonnade.components.exporters.patched import PATCHED
from colonnade.errors import Exit
from colonnade.model.rules import SCRAPE_SECONDS
from tests.lab.machines import on
from tests.lab.releases import applied
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
MIRROR, SOURCES = "/srv/mirror", "/etc/apt/apt.conf.d/99mirror"
# A mirror that a test can break: a folder on each server, which apt asks as it does any other.
WITH_MIRROR = f"""mkdir -p {MIRROR} && echo nothing >{MIRROR}/InRelease
echo 'deb [trusted=yes] file:{MIRROR} ./' >{MIRROR}/sources.list
echo 'Dir::Etc::SourceList "{MIRROR}/sources.list"; Dir::Etc::SourceParts "-";' >{SOURCES}"""
STEP = 6 * 3600
METRICS = "/var/lib/prometheus/metrics2"


@dataclass(frozen=True)
class Fault:
    server: str
    inject: str
    undo: str
    problem: str
    """How the finding begins."""


@pytest.fixture(scope="module")
def mirrored(guestbook: LabSite) -> Iterator[LabSite]:
    """The site, and a mirror for each server."""
    servers = guestbook.await_verdict()["servers"]
    for server in servers:
        on(guestbook, server, WITH_MIRROR)
    yield guestbook
    for server in servers:
        on(guestbook, server, f"rm -rf {SOURCES} {MIRROR}")


def findings(site: LabSite, code: int) -> set[tuple[str, str]]:
    done = site.run("doctor", "-e", "lab", "-o", "json", check=False)
    document = json.loads(done.stdout)
    assert done.returncode == code, document
    return {(finding["server"], finding["problem"]) for finding in document["findings"]}


@contextmanager
def broken(site: LabSite, faults: list[Fault]) -> Iterator[None]:
    with ExitStack() as stack:
        for fault in faults:
            stack.callback(on, site, fault.server, fault.undo)
            on(site, fault.server, fault.inject)
        yield


def test_a_healthy_site_is_silent(mirrored: LabSite) -> None:
    assert findings(mirrored, Exit.OK) == set()


def test_one_failed_scrape_hides_no_disk(mirrored: LabSite) -> None:
    unit = "prometheus-node-exporter.service"
    with broken(mirrored, [Fault("lb2", f"systemctl stop {unit}", f"systemctl start {unit}", "")]):
        sleep(SCRAPE_SECONDS + 1)
        assert findings(mirrored, Exit.OK) == set()


def test_each_fault_of_a_server_is_a_finding(mirrored: LabSite) -> None:
    old = "/usr/local/bin/doctor-sleep"
    faults = [
        Fault(
            "web1",
            "systemd-run -q --unit=photos false; sleep 1",
            "systemctl reset-failed photos",
            "photos.service has failed",
        ),
        Fault("web1", "apt-mark hold nginx", "apt-mark unhold nginx", "held, so without security fixes: nginx"),
        Fault("web2", f"rm {MIRROR}/InRelease", f"echo nothing >{MIRROR}/InRelease", "no security fixes: it cannot"),
        Fault(
            "lb1",
            "echo libc6 | tee /run/reboot-required >/run/reboot-required.pkgs",
            "rm /run/reboot-required*",
            "a reboot is required, for libc6",
        ),
        Fault(
            "lb2",
            "ln -s boot/vmlinuz-99 /vmlinuz && mkdir -p /lib/modules/$(uname -r)",
            "rm /vmlinuz && rmdir /lib/modules/$(uname -r)",
            "a reboot is required, for vmlinuz-99",
        ),
        Fault(
            "app1",
            f"cp /usr/bin/sleep {old} && systemd-run -q --unit=old {old} 900 && sleep 1 && rm {old}",
            "systemctl stop old",
            "run programs or libraries that an update has replaced: old.service",
        ),
        Fault(
            "db3",
            f"cp {PATCHED} /root/patched && sed -i '$s/ .*/ 1/' {PATCHED}",
            f"mv /root/patched {PATCHED}",
            "no `colonnade patch -e lab` has succeeded for",
        ),
    ]
    expect(mirrored, faults)


def test_each_fault_of_the_database_is_a_finding(mirrored: LabSite) -> None:
    primary = mirrored.primary("patroni")
    replica = next(name for name in ("db1", "db2", "db3") if name != primary)
    table = "CREATE TABLE doctor WITH (autovacuum_enabled = off) AS SELECT n % 9 AS a FROM generate_series(1, 200000) n"
    # Once the first session has written its statistics: else ANALYZE would count the new rows twice.
    dead = sql("web", "ANALYZE doctor", "DELETE FROM doctor WHERE a > 1")
    # As if it had been larger: 8 GB.
    larger = "UPDATE pg_class SET relpages = 1000000 WHERE relname = 'doctor'"
    twice = "CREATE UNIQUE INDEX CONCURRENTLY doctor_a ON doctor (a)"
    german = (
        "CREATE DATABASE german TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de'",
        "UPDATE pg_database SET datcollversion = '1' WHERE datname = 'german'",
    )
    drop = sql("web", "DROP TABLE IF EXISTS doctor")
    faults = [
        Fault(
            primary,
            f"{sql('web', table)} && sleep 1 && {dead}",
            drop,
            "vacuum does not get through table public.doctor",
        ),
        Fault(primary, f"{sql('web', twice)} || true", "true", "index public.doctor_a is invalid"),
        Fault(primary, sql("web", larger), "true", "table public.doctor takes 7.6 GB"),
        Fault(primary, sql("postgres", *german), sql("postgres", "DROP DATABASE IF EXISTS german"), "text sorts"),
    ]
    expect(mirrored, faults)
    stopped = Fault(replica, "systemctl stop patroni", "systemctl start patroni", "")
    with broken(mirrored, [stopped]):
        sleep(3)
        assert begins(findings(mirrored, Exit.OK), primary, f"replication slot {replica} has no reader")
    mirrored.await_verdict()


def test_a_disk_that_fills_has_a_day(mirrored: LabSite) -> None:
    """Five days that the monitor never saw are written into its memory: 2 GB less each day, and 10 GB left."""
    last = int(time()) // STEP * STEP
    labels = '{server="db1",mountpoint="/srv/photos"}'
    lines = [f"node_filesystem_avail_bytes{labels} {10e9 + n * 0.5e9:.0f} {last - n * STEP}" for n in range(20, -1, -1)]
    text = "\n".join(["# TYPE node_filesystem_avail_bytes gauge", *lines, "# EOF", ""])
    past = f"""printf %s {shlex.quote(text)} >/tmp/past
promtool tsdb create-blocks-from openmetrics /tmp/past {METRICS}
chown -R prometheus: {METRICS}
systemctl restart prometheus"""
    # What is younger than two hours is not in a block yet, and stays.
    forget = f"systemctl stop prometheus; rm -rf /tmp/past {METRICS}/01*; systemctl start prometheus"
    with broken(mirrored, [Fault("mon1", past, forget, "")]):
        mirrored.await_verdict()
        assert findings(mirrored, Exit.FAILED) == {("db1", "the disk /srv/photos is full: 1.9 GB more each day")}
    mirrored.await_verdict()


def test_alerts_that_cannot_leave_are_a_finding(mirrored: LabSite) -> None:
    # A port where nobody listens.
    destination = f"{mirrored.network.gateway}:9"
    with applied(mirrored, f'[alerts]\nwebhook = "http://{destination}/alerts"'):
        found = findings(mirrored, Exit.FAILED)
    assert found == {("mon1", f"alerts cannot be delivered: no connection to {destination}")}


def expect(site: LabSite, faults: list[Fault]) -> None:
    """All of them, and nothing else; nothing at all once they are undone."""
    with broken(site, faults):
        found = findings(site, Exit.FAILED)
        for fault in faults:
            assert begins(found, fault.server, fault.problem), (fault.problem, found)
        assert len(found) == len(faults), found
    assert findings(site, Exit.OK) == set()


def begins(found: set[tuple[str, str]], server: str, text: str) -> bool:
    return any(name == server and problem.startswith(text) for name, problem in found)


def sql(database: str, *statements: str) -> str:
    commands = " ".join(f"-c {shlex.quote(statement)}" for statement in statements)
    return f"cd / && runuser -u postgres -- psql -AtXq -d {database} {commands}"
