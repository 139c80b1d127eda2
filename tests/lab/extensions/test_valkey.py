"""An app's Valkey, compared with a plain one."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from colonnade.onhost.steps.cache_hand_over import hand_over_caches
from colonnade.remote.agent import COMMAND, payload
from tests.lab.machines import on
from tests.lab.releases import applied
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
BEHAVIOURS = Path(__file__).with_name("valkey_behaviours.py").read_text()
PLAIN = "valkey-server --bind 127.0.0.1 --port 7399 --dir /tmp --notify-keyspace-events Ex"
FILL = """
import os, valkey
client, written = valkey.from_url(os.environ["VALKEY_URL"]), 0
try:
    while written < 400:
        written += client.set(f"job:{written}", "x" * 100_000, ex=3600)
except valkey.exceptions.OutOfMemoryError:
    print("refused", written == len(client.keys("job:*")) > 0)
client.flushdb()
"""
COUNTS = """
import os, time, valkey
client, numbers = valkey.from_url(os.environ["VALKEY_URL"]), []
client.delete("counter", "end")
print("ready", flush=True)
while True:
    try:
        numbers.append(client.incr("counter"))
        if client.get("end"):
            break
    except valkey.exceptions.ValkeyError:
        pass
    time.sleep(0.002)
print("repeated", len(numbers) - len(set(numbers)))
"""


@pytest.fixture(scope="module", autouse=True)
def queue(site: LabSite) -> Iterator[None]:
    with applied(site, '[apps.web.cache]\nqueue = true\nnotifications = "Ex"\nmax_memory = "16mb"'):
        yield


def python(site: LabSite, program: str, *words: str) -> str:
    return site.run("exec", "-e", "lab", "--on", "a", "--", "python", "-", *words, stdin=program).stdout


def test_libraries_get_the_same_answers_but_nothing_of_the_server(site: LabSite) -> None:
    on(
        site,
        "a",
        f"systemd-run --unit=plain-valkey --uid=app-web -p Type=notify -p PrivateTmp=yes {PLAIN} --supervised systemd",
    )
    try:
        plain: dict[str, Any] = json.loads(python(site, BEHAVIOURS, "valkey://127.0.0.1:7399"))
    finally:
        on(site, "a", "systemctl stop plain-valkey")
    own = json.loads(python(site, BEHAVIOURS))
    assert own["alike"] == plain["alike"]
    assert all(plain["alike"].values()) and plain["alike"]["notifications"] == "short"
    assert (set(plain["refused"].values()), set(own["refused"].values())) == ({"allowed"}, {"NoPermissionError"})


def test_a_full_queue_refuses_writes_and_drops_no_key(site: LabSite) -> None:
    assert python(site, FILL).strip() == "refused True"


def test_a_switchover_loses_no_write_and_shows_the_app_no_password(site: LabSite) -> None:
    primary = site.await_verdict()["primary"]["valkey"]
    command = (site.command, "exec", "-e", "lab", "--on", "a", "--", "python", "-c", COUNTS)
    with subprocess.Popen(command, cwd=site.spec.parent, stdout=subprocess.PIPE, text=True) as counting:
        try:
            assert counting.stdout.readline() == "ready\n"
            step = payload(hand_over_caches, site.session.site.by_name[primary].address, ["web"]).decode()
            assert json.loads(on(site, primary, f"{COMMAND} <<'END'\n{step}END")) == {"answer": None}
            successor = site.await_verdict()["primary"]["valkey"]
            assert successor != primary
            on(site, successor, "/etc/colonnade/valkey/ask web SET end 1")
            assert counting.stdout.readline() == "repeated 0\n"
        finally:
            counting.terminate()
    # Its verdict has shown that the former primary replicates, so it has its password back.
    ask = "/etc/colonnade/valkey/ask web"
    assert on(site, successor, f"{ask} CONFIG GET primaryauth").split() == ["primaryauth"]
    assert on(site, successor, f"{ask} ACL DRYRUN web CONFIG GET hz").strip() == "OK"
    for replica in set("abc") - {successor}:
        assert "no permissions" in on(site, replica, f"{ask} ACL DRYRUN web CONFIG GET hz")
