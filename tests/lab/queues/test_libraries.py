"""Celery with its beat, RQ, Huey, Procrastinate and a plain loop, as `init` writes them, through failures."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Event
from uuid import uuid4

import pytest

from tests.advice.runbooks import advised
from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.database import PATRONICTL, sql
from tests.lab.machines import on
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
HOST = "queues.example.com"
CLIENTS = ("celery", "rq", "huey", "procrastinate", "loop")
LOOP = '{ command = "python manage.py loop", health = "find $COLONNADE_TMP/alive -mmin -0.5 | grep -q ." }'
TAKEN_BY_RQ = """
import django_rq
queue = django_rq.get_queue()
for job_id in queue.intermediate_queue.get_job_ids() + queue.failed_job_registry.get_job_ids():
    job = queue.fetch_job(job_id)
    if not job.started_at:
        print(job.args)
"""
FORGOTTEN_TASKS = """
import os, redis
from shop.tasks import by_celery
by_celery.apply_async(["forgotten"], queue="unused")
print("waiting:", redis.from_url(os.environ["REDIS_URL"]).llen("unused"))
"""
DRILL = """
[apps.web.drill]
write = "/accept"
body = '{"key": "{key}"}'
done = "/done/{key}"
rate = 3
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = shutil.copytree(Path(__file__).with_name("app"), tmp_path_factory.mktemp("libraries") / "queues")
    site = LabSite(folder / "colonnade.toml")
    site.run("init", "--yes")
    text = site.spec.read_text().replace('"python manage.py loop"', LOOP)
    keys = '[apps.web]\nworkers = 1\nhealth = "/healthz"\n'
    site.spec.write_text('vip = "203.0.113.10"\n' + text.replace("[apps.web]\n", keys) + DRILL)
    renamed(site.spec)
    with standing(site):
        yield site


def query(site: LabSite, server: str, statement: str) -> list[str]:
    return sql(site, server, "\\connect web", statement).split()


def accept(site: LabSite) -> str | None:
    """Gives each client a task, and returns its key if the app has accepted it."""
    key = str(uuid4())
    with suppress(subprocess.CalledProcessError):
        if asked(site, HOST, "/accept", "--max-time", "30", "-d", json.dumps({"key": key}))[0] == 200:
            return key
    return None


def ledger(site: LabSite, server: str, keys: list[str]) -> dict[str, tuple[int, int]]:
    """Returns for each client how many of the keys are not done, and how many were done more than once."""
    rows = Counter(query(site, server, "SELECT client, key FROM done"))
    runs = {client: [rows[f"{client}|{key}"] for key in keys] for client in CLIENTS}
    return {client: (counts.count(0), sum(count > 1 for count in counts)) for client, counts in runs.items()}


@contextmanager
def with_tasks(site: LabSite) -> Iterator[list[str]]:
    """Sends tasks during the block, and yields the keys that were accepted."""
    keys, end = [], Event()

    def send() -> None:
        while not end.wait(2):
            keys.extend(filter(None, [accept(site)]))

    with ThreadPoolExecutor(1) as threads:
        sending = threads.submit(send)
        try:
            until(lambda: bool(keys), "the app accepts no task", 60)
            yield keys
        finally:
            end.set()
    sending.result()


def require_all_work(site: LabSite, server: str, servers: int = 3) -> None:
    """Waits for beat and for the loop of every server, and then until each client has done new tasks."""
    (now,) = query(site, server, "SELECT extract(EPOCH FROM now())")
    since = f"at > to_timestamp({now})"
    loops, beats = f"SELECT server FROM loops WHERE {since}", f"SELECT 1 FROM done WHERE client = 'beat' AND {since}"  # noqa: S608
    until(lambda: len(query(site, server, loops)) == servers, "a loop stays without its connection", 180)
    until(lambda: bool(query(site, server, beats)), "beat sends nothing", 180)
    keys = [accept(site) for _ in range(6)]
    assert all(keys), "a request meets a dead connection"
    until(lambda: set(ledger(site, server, keys).values()) == {(0, 0)}, "a client does not work", 120)


def report(site: LabSite, server: str, keys: list[str]) -> dict[str, tuple[int, int]]:
    counts = ledger(site, server, keys)
    print(f"{len(keys)} accepted; (not done, repeated): {counts}")
    return counts


def require_queued_tasks_done(site: LabSite, server: str, keys: list[str]) -> None:
    """RQ drops a job if its stop signal arrives between taking the job and beginning it. Its own lists show that."""
    taken = site.run("exec", "-e", "lab", "--", "python", "manage.py", "shell", "-c", TAKEN_BY_RQ).stdout
    dropped = sum(key in taken for key in keys)
    assert report(site, server, keys) == dict.fromkeys(CLIENTS, (0, 0)) | {"rq": (dropped, 0)}


def test_after_a_switchover_no_request_fails_and_every_loop_works_again(site: LabSite) -> None:
    primary = site.primary("patroni")
    require_all_work(site, primary)
    on(site, primary, f"{PATRONICTL} switchover --force --leader {primary}")
    assert all(accept(site) for _ in range(12))
    require_all_work(site, site.primary("patroni"))


def test_a_drain_of_the_queues_server_loses_no_queued_task(site: LabSite) -> None:
    server = site.primary("valkey")
    with with_tasks(site) as keys:
        site.run("drain", server, "-e", "lab")
        site.run("undrain", server, "-e", "lab")
    primary = site.primary("patroni")
    require_all_work(site, primary)
    require_queued_tasks_done(site, primary, keys)
    assert not re.search("READONLY|read only replica", site.run("logs", "-e", "lab", "--since", "10min").stdout)


def test_a_deploy_loses_no_task_and_keeps_beats_schedule(site: LabSite) -> None:
    (holder,) = (name for name in "abc" if on(site, name, "systemctl list-units -q 'colonnade-web-beat@*-run*'"))
    created = "stat -c %w /run/colonnade-states/web.beat/celerybeat"
    before, primary = on(site, holder, created), site.primary("patroni")
    (site.spec.parent / "shop/changed.py").touch()
    with with_tasks(site) as keys:
        site.run("deploy", "-e", "lab")
    require_all_work(site, primary)
    require_queued_tasks_done(site, primary, keys)
    assert on(site, holder, created) == before


@pytest.mark.parametrize("component", ["valkey", "patroni"])
@pytest.mark.parametrize("failure", ["pause", "stop"])
def test_every_client_works_again_unaided(site: LabSite, component: str, failure: str) -> None:
    server = site.primary(component)
    with with_tasks(site) as keys:
        site.lab(failure, server)
        try:
            until(lambda: site.primary(component) != server, "no other server takes over", 120)
        finally:
            site.lab("start", server)
        primary = site.await_verdict(within=240)["primary"]["patroni"]
    require_all_work(site, primary)
    # The libraries lose the tasks that run at that moment. The loop takes and does its task in one transaction.
    assert report(site, primary, keys)["loop"] == (0, 0)


def test_hueys_periodic_task_has_not_run_on_each_server(site: LabSite) -> None:
    runs = "SELECT count(*), extract(EPOCH FROM max(at) - min(at)) / 60 FROM done WHERE client = 'periodic'"
    count, minutes = map(float, query(site, site.primary("patroni"), runs)[0].split("|"))
    # A consumer that restarts can repeat the task of that minute.
    assert 0 < count < 2 * (minutes + 1)


def test_a_process_whose_health_command_fails_is_replaced(site: LabSite) -> None:
    listed = "ls /srv/colonnade/web/processes | grep queue_loop"
    unit = on(site, "a", listed).strip()
    on(site, "a", f"systemctl kill --signal=STOP {unit}")
    until(lambda: unit not in on(site, "a", listed), "the frozen loop stays", 240)
    require_all_work(site, site.primary("patroni"))


def test_the_runbooks_command_empties_a_queue_that_no_worker_takes(site: LabSite) -> None:
    add_task = ("exec", "-e", "lab", "--", "python", "manage.py", "shell", "-c", FORGOTTEN_TASKS)
    site.run(*add_task)
    assert "waiting: 2" in site.run(*add_task).stdout
    purge = advised("QueueStuck", "purge", MODULE="shop", NAME="unused").removeprefix("colonnade exec")
    site.run("exec", "-e", "lab", *purge.split())
    assert "waiting: 1" in site.run(*add_task).stdout


def test_a_drill_asks_whether_the_accepted_work_was_done(site: LabSite) -> None:
    done = site.run("drill", "run", "switchover", "-e", "lab", "--anyway", check=False)
    assert re.search(r"work: (\d+ accepted writes, all done|the app has not done [1-3] of)", done.stdout), done.stdout
