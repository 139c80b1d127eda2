"""What only a kernel of the server's own can show: shares of the processor, kills for memory, volumes and the clock."""

from __future__ import annotations

import json
import platform
import shlex
from collections.abc import Iterator
from time import time

import pytest

from colonnade.cli.lab import spec_of
from colonnade.onhost.lib.database_volume import HOME
from colonnade.onhost.lib.metrics import FOLDER as METRICS
from colonnade.onhost.lib.slices import APPS, BACKGROUND, slice_of
from tests.advice.runbooks import advised
from tests.lab.conftest import example
from tests.lab.database import sql
from tests.lab.kernel.time_server import time_server
from tests.lab.kernel.user_mode_linux import LABEL, VOLUME, booted, make_disks
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [
    pytest.mark.lab,
    pytest.mark.timeout(900),
    pytest.mark.skipif(platform.machine() != "x86_64", reason="Debian has user-mode-linux only for x86"),
]

SPEC = """
domain = "trio.example.com"
servers.all.a = { address = "10.0.0.11" }
ssh.timeout = 120

[apps.web]
path = "../guestbook"
asgi = "guestbook.main:app"
health = "/healthz"
migrate = "python -m guestbook.migrate"
canary = 0
watch = 0
database.pool = "transaction"
"""
GROUPS = "/sys/fs/cgroup/system.slice"
PSQL = "runuser -u postgres -- psql -AtqX"
BUSY_QUERY = "DO 'BEGIN LOOP END LOOP; END'"
RUNNING_QUERIES = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'DO %'"
LEAKING_QUERY = "SELECT octet_length(repeat(repeat('x', 1000000), 700)), pg_sleep(200)"
"""It takes its memory in a short loop. A sort would wait for its own evicted code, for many minutes in this kernel."""
LEAKING_APP = "leak = [b'x' * (1 << 20) for _ in range(10000)]"


def one_server(site: LabSite) -> None:
    site.spec.write_text(f'name = "{site.name}"{SPEC}')


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with example("trio", tmp_path_factory, one_server) as site:
        sql(site, "a", "CREATE TABLE before_the_boot AS SELECT 42")
        folder = tmp_path_factory.mktemp("disks")
        make_disks(site, "a", folder)
        with booted(site, "a", folder):
            yield site


def test_no_database_starts_until_its_volume_is_there(site: LabSite) -> None:
    missing = f"the database's volume is not mounted at {HOME}"
    until(lambda: missing in on(site, "a", "journalctl -b -u patroni"), "Patroni has not refused to start", 120)
    until(lambda: missing in json.dumps(site.status()), "status does not say what is missing", 120)
    for words in (("apply", "--yes"), ("recover", "--yes")):
        refused = site.run(*words, "-e", "lab", check=False)
        assert refused.returncode and missing in refused.stderr, refused.stderr
    on(site, "a", "! systemctl start colonnade-ballast")
    assert on(site, "a", f"find {HOME} -mindepth 1") == ""

    on(site, "a", f"e2label {VOLUME} {LABEL} && udevadm trigger {VOLUME}")
    site.await_verdict(within=300)
    assert sql(site, "a", "TABLE before_the_boot") == "42"
    assert {"17", "lost+found"} <= set(on(site, "a", f"ls {HOME}").split())


def test_the_limits_follow_the_machine_without_a_restart(site: LabSite) -> None:
    before = processes(site)
    site.run("apply", "--yes", "-e", "lab")
    total = int(on(site, "a", "awk '/MemTotal/ { print $2 }' /proc/meminfo")) << 10
    assert 0.7 < int(on(site, "a", f"cat {GROUPS}/{APPS}/memory.max")) / total < 0.8
    entries = int(on(site, "a", "cat /proc/sys/net/netfilter/nf_conntrack_max"))
    assert 0.9 < entries * 8192 / total <= 1
    assert processes(site) == before
    print(on(site, "a", f"cat /proc/meminfo | head -n 8; cd {GROUPS}/{APPS}; cat memory.max memory.current"))


def test_each_part_keeps_its_share_beside_many_busy_queries_and_workers(site: LabSite) -> None:
    worker = worker_of(site)
    loops = {group_of(site, "patroni"): 1, group_of(site, "etcd"): 1, group_of(site, worker): 20}
    assert f"/{slice_of('web')}/" in group_of(site, worker)
    on(site, "a", f"cd /; for n in $(seq 30); do {PSQL} -c {shlex.quote(BUSY_QUERY)} >/dev/null 2>&1 & done")
    try:
        until(lambda: sql(site, "a", RUNNING_QUERIES) == "30", "the queries do not run", 120)
        before, after = map(json.loads, on(site, "a", measurement(loops)).splitlines())
    finally:
        sql(site, "a", "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'DO %'")
    used = [end - start for start, end in zip(before, after, strict=True)]
    shares = {group: round(100 * time / sum(used), 1) for group, time in zip(WEIGHTS, used, strict=True)}
    print(shares)
    expected = {group: 100 * weight / sum(WEIGHTS.values()) for group, weight in WEIGHTS.items()}
    assert shares == pytest.approx(expected, rel=0.3)


WEIGHTS = {
    "patroni.service/patroni": 200,
    "patroni.service/postgres": 200,
    "etcd.service": 100,
    APPS: 100,
    BACKGROUND: 20,
}


def measurement(loops: dict[str, int]) -> str:
    """Returns a script that runs busy loops in these groups and in the background, and prints cpu.stat twice."""
    loop = "while :; do :; done"
    files = " ".join(f"{GROUPS}/{group}/cpu.stat" for group in WEIGHTS)
    read = f"echo [$(awk '/^usage_usec/ {{ print $2 }}' {files} | paste -sd,)]"
    starts = [
        f"for n in $(seq {count}); do (echo $BASHPID >{group}/cgroup.procs; {loop}) & done"
        for group, count in loops.items()
    ]
    background = f"systemd-run -q --unit=test-loop --slice={BACKGROUND} sh -c '{loop}'"
    end = "kill -KILL $(jobs -p); systemctl stop test-loop"
    return "\n".join([background, *starts, "sleep 3", read, "sleep 15", read, end])


def test_an_app_that_leaks_is_killed_and_nothing_else(site: LabSite) -> None:
    site.await_verdict()
    before, checkpointer = processes(site), on(site, "a", "pgrep -f 'postgres:.* [c]heckpointer'")
    leaked = site.run("exec", "-e", "lab", "--", "python3", "-c", LEAKING_APP, check=False)
    assert leaked.returncode
    assert [f"/{APPS}/" in kill for kill in kills(site)] == [True]
    assert processes(site) == before
    assert on(site, "a", "pgrep -f 'postgres:.* [c]heckpointer'") == checkpointer


def test_a_query_that_leaks_is_killed_and_neither_an_app_nor_patroni(site: LabSite) -> None:
    before, earlier = processes(site), len(kills(site))
    # Each scattered page is a mapping on the computer, which allows one process only 65,530. So four queries leak.
    on(site, "a", "sync; echo 3 >/proc/sys/vm/drop_caches; echo 1 >/proc/sys/vm/compact_memory")
    leak = f"{PSQL} -c {shlex.quote(LEAKING_QUERY)}"
    on(site, "a", f"cd /; for n in 1 2 3 4; do {leak} & done; wait")
    assert {"/patroni.service,task=postgres," in kill for kill in kills(site)[earlier:]} == {True}
    site.await_verdict()
    assert processes(site) == before
    event = "a process of PostgreSQL on a was killed"
    until(lambda: event in on(site, "a", f"cat {METRICS}/*.prom"), "no event has the kill")


def test_a_new_patroni_takes_over_the_running_postgres(site: LabSite) -> None:
    before = processes(site)
    on(site, "a", "systemctl reload patroni && systemctl kill --signal=KILL --kill-whom=main patroni")
    until(lambda: processes(site)["patroni"] not in ("0", before["patroni"]), "Patroni did not start again", 120)
    site.await_verdict()
    assert processes(site)["postmaster"] == before["postmaster"]
    assert group_of(site, "patroni") == f"{GROUPS}/patroni.service/patroni"


def test_the_runbook_finds_who_writes_to_the_disk(site: LabSite) -> None:
    on(site, "a", f"yes | {advised('EtcdDiskSlow', 'install iotop')}")
    writer = "while :; do dd if=/dev/zero of=/var/tmp/written bs=4k count=50000 oflag=direct; done"
    on(site, "a", f"systemd-run -q --unit=test-writer sh -c '{writer}'")
    try:
        assert "of=/var/tmp/written" in on(site, "a", f"{advised('EtcdDiskSlow', 'iotop -o')} --batch --iter=3")
    finally:
        on(site, "a", "systemctl stop test-writer; rm /var/tmp/written")


def test_the_runbook_sets_a_wrong_clock(site: LabSite) -> None:
    def skew() -> float:
        return abs(float(on(site, "a", "date +%s.%N")) - time())

    gateway = spec_of(site.session).gateway
    with time_server(gateway) as port:
        on(site, "a", f"echo 'server {gateway} port {port} iburst' >/etc/chrony/sources.d/test.sources")
        on(site, "a", "systemctl stop chrony; date --set='+30 seconds'")
        assert skew() > 20
        on(site, "a", f"{advised('ClockSkew', 'systemctl restart chrony')} && {advised('ClockSkew', 'makestep')}")
        until(lambda: skew() < 1, "the clock stays wrong", 120)
        assert gateway in on(site, "a", advised("ClockSkew", "chronyc sources"))
        assert gateway in on(site, "a", advised("ClockSkew", "chronyc tracking"))


def worker_of(site: LabSite) -> str:
    return on(site, "a", "systemctl list-units --plain --no-legend --state=active 'colonnade-web@*'").split()[0]


def group_of(site: LabSite, unit: str) -> str:
    """Returns the folder of the control group of the unit's main process."""
    return "/sys/fs/cgroup" + on(site, "a", f"cut -d: -f3 /proc/$(systemctl show -P MainPID {unit})/cgroup").strip()


def processes(site: LabSite) -> dict[str, str]:
    """Returns the process IDs of what must stay."""
    units = ("patroni", "etcd", "haproxy", "valkey-server@web", "prometheus", worker_of(site))
    ids = on(site, "a", f"systemctl show -P MainPID {' '.join(units)}; head -n 1 {HOME}/17/colonnade/postmaster.pid")
    return dict(zip((*units, "postmaster"), ids.split(), strict=True))


def kills(site: LabSite) -> list[str]:
    lines = [line for line in on(site, "a", "dmesg").splitlines() if "oom-kill:" in line]
    print(*lines, sep="\n")
    return lines
