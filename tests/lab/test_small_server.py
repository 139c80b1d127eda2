"""A site of one server fits into 2 GB, and its limits follow when the server grows."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from colonnade.components.shared.sizing import MB
from colonnade.design.memory_budget import budget
from tests.lab.conftest import example
from tests.lab.curl import asked
from tests.lab.database import sql
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

# What the kernel leaves of 2 GB.
SMALL = '"1930M"'
SPEC = f"""
domain = "trio.example.com"
servers.all.a = {{ address = "10.0.0.11", memory = {SMALL} }}

[apps.web]
path = "../guestbook"
asgi = "guestbook.main:app"
health = "/healthz"
migrate = "python -m guestbook.migrate"
uploads = "media"
canary = 0
watch = 0
cache.policy = "volatile-lru"
"""
# Of each process: its unit, and kB that the kernel cannot drop. Pages of programs are page cache.
PROCESSES = r"""
for process in /proc/[0-9]*; do
    unit=$(grep -o '[^/]*\.service' $process/cgroup | tail -n 1)
    awk -v unit="${unit:-other}" '/^Pss_(Anon|Shmem):/ { kb += $2 } END { print unit, kb + 0 }' $process/smaps_rollup
done 2>/dev/null; true
"""
FILL = "INSERT INTO filling SELECT n, repeat('x', 500) FROM generate_series(1, 400000) n"
FILL_CACHE = """EVAL "for n = 1, 20 do redis.call('SETRANGE', ARGV[1] .. n, 999999, 'x')
redis.call('EXPIRE', ARGV[1] .. n, 900) end" 0"""


def small(site: LabSite) -> None:
    site.spec.write_text(f'name = "{site.name}"{SPEC}')


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with example("trio", tmp_path_factory, small) as site:
        yield site


def used(site: LabSite, title: str) -> Counter[str]:
    """Bytes by unit."""
    units: Counter[str] = Counter()
    for unit, kilobytes in map(str.split, on(site, "a", PROCESSES).splitlines()):
        units[unit] += int(kilobytes) << 10
    print(f"{title}: {units.total() // MB} MB", {unit: size // MB for unit, size in units.most_common()})
    return units


def test_an_idle_server_stays_within_the_budget_of_its_daemons(site: LabSite) -> None:
    print(explained := site.run("explain", "--limits", "-e", "lab").stdout)
    assert "a: 1,930 MB" in explained
    assert "    left " in explained
    units, parts = used(site, "idle"), budget(site.session.layout(), site.session.site.servers[0])
    workers = sum(size for unit, size in units.items() if unit.startswith("colonnade-web@"))
    assert 0 < 2 * workers <= parts["app web"].value
    assert 100 * MB < units.total() - workers <= parts["daemons"].value


def test_it_fits_with_full_buffers_and_a_full_cache_during_a_deploy(site: LabSite) -> None:
    sql(site, "a", "CREATE TABLE filling (n int, t text)", FILL, "CREATE INDEX ON filling (n)")
    # A buffer counts only while a process has mapped it.
    sql(site, "a", "UPDATE filling SET n = -n", "CHECKPOINT")
    assert used(site, "with full buffers")["patroni.service"] > 160 * MB
    on(site, "a", f"for key in $(seq 30); do /etc/colonnade/valkey/ask web {FILL_CACHE} key$key-; done; true")
    assert "evicted_keys:0" not in on(site, "a", "/etc/colonnade/valkey/ask web INFO stats")
    with traffic(site) as visitors, ThreadPoolExecutor() as pool:
        deploy, samples = pool.submit(site.run, "deploy", "-e", "lab", "--again"), []
        while not deploy.done():
            samples.append(used(site, "in a deploy").total())
            visitors.await_writes(20)
        deploy.result()
    assert visitors.seen.failures == []
    print("with programs and libraries:", json.loads(site.run("lab", "ps", "-o", "json").stdout)[0]["memory"] // MB)
    assert max(samples) < 1930 * MB
    sql(site, "a", "DROP TABLE filling")


def test_workers_restart_no_database(site: LabSite) -> None:
    started, text = sql(site, "a", "SELECT pg_postmaster_start_time()"), site.spec.read_text()
    site.spec.write_text(text + "workers = 1\n")
    assert "web: 2 workers" in site.run("scale", "web.workers=auto", "-e", "lab", "--yes").stderr
    assert "workers = 2" in site.spec.read_text()
    assert sql(site, "a", "SELECT pg_postmaster_start_time()") == started


def test_a_larger_server_gets_larger_limits_and_the_plan_says_so(site: LabSite) -> None:
    site.spec.write_text(site.spec.read_text().replace(SMALL, '"6G"'))
    plan = site.run("plan", "-e", "lab").stdout
    for line in ("-shared_buffers = 160MB", "+shared_buffers = 512MB", "+maxmemory = 1536mb", "patroni.service"):
        assert line in plan
    site.run("apply", "-e", "lab", "--yes")
    site.await_verdict()
    shown = sql(site, "a", "SHOW shared_buffers", "SHOW autovacuum_work_mem", "SHOW max_connections")
    assert shown.split() == ["512MB", "42MB", "300"]
    assert "Pending restart" not in on(site, "a", "patronictl -c /etc/patroni/config.yml list")
    limits = on(site, "a", "cat /proc/$(systemctl show -P MainPID nginx)/limits")
    files = min(site.session.layout().facts["a"].open_files, 20_000)
    assert f"Max open files {files} {files}" in " ".join(limits.split())
    assert asked(site, "trio.example.com", "/healthz")[0] == 200
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout


def test_a_smaller_server_gets_smaller_ones(site: LabSite) -> None:
    site.spec.write_text(site.spec.read_text().replace('"6G"', SMALL))
    site.run("apply", "-e", "lab", "--yes")
    site.await_verdict()
    assert sql(site, "a", "SHOW shared_buffers", "SHOW max_connections").split() == ["160MB", "100"]
