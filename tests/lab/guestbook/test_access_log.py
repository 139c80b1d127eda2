"""Logs on real machines: `logs` shows each request, also after a rotation, and lines soon reach the disk."""

from __future__ import annotations

import json
from pathlib import Path
from uuid import uuid4

import pytest

from colonnade.components.nginx.access_log import ACCESS_LOG, PROGRAMS
from colonnade.lab.spec import machines_on_disk
from colonnade.spec import load
from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.page_cache import dirty_kilobytes
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]
WEB_SERVERS = ("web1", "web2")
# With no space, for one run.
ROTATE = f"cd {PROGRAMS}; echo SPACE=0 >>settings; systemctl start colonnade-access-log; sed -i '$d' settings"


def workers_of(site: LabSite, path: str) -> list[str]:
    output = site.run("logs", "-e", "lab", "-o", "json", "--unit", "nginx", "--since", "2min").stdout
    messages = (json.loads(line)["message"] for line in output.splitlines())
    return [json.loads(message)["worker"] for message in messages if f'"path":"{path}"' in message]


def test_no_request_is_lost_in_a_rotation(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    browser = Browser(guestbook)
    steps = (ROTATE, "systemctl reload nginx", f"test -s {ACCESS_LOG.path}")
    for step in steps:
        for address in guestbook.addresses * 2:
            assert browser.get(f"{address}rotation")[0] == 404
        for server in WEB_SERVERS:
            on(guestbook, server, step)
    until(lambda: len(workers_of(guestbook, "/rotation")) == 12, "logs should show all twelve requests", 30)
    assert all(worker.startswith("app") for worker in workers_of(guestbook, "/rotation"))
    for server in WEB_SERVERS:
        assert "Permission denied" not in on(guestbook, server, "journalctl --namespace='*' -u nginx --since=-2min")
        on(guestbook, server, f"test -s {ACCESS_LOG.path}.1")


def files_of_web_servers(site: LabSite, pattern: str) -> list[Path]:
    """Where this computer keeps them."""
    machines = machines_on_disk(load(site.spec, "lab").site.name)
    return [path for machine in machines if machine.name in WEB_SERVERS for path in machine.upper.glob(pattern[1:])]


def await_on_disk(text: str, paths: list[Path]) -> None:
    """Left to the kernel, a line waits for up to 35 s: three in a row are not there sooner by chance."""

    def is_on_disk() -> bool:
        return any(text.encode() in path.read_bytes() and not dirty_kilobytes(path) for path in paths)

    until(is_on_disk, f"{text} is not on the disk in any of {paths}", 15)


def test_a_request_is_synced_to_the_disk(guestbook: LabSite) -> None:
    paths = files_of_web_servers(guestbook, ACCESS_LOG.path)
    for text in (uuid4().hex for _ in range(3)):
        Browser(guestbook).get(f"{guestbook.addresses[0]}{text}")
        await_on_disk(text, paths)


def test_a_line_of_the_journal_is_synced_to_the_disk(guestbook: LabSite) -> None:
    paths = files_of_web_servers(guestbook, "/var/log/journal/*/system.journal")
    for text in (uuid4().hex for _ in range(3)):
        on(guestbook, "web1", f"logger {text}")
        await_on_disk(text, paths)
