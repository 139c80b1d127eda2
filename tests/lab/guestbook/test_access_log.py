"""nginx's access log on real machines: `logs` shows each request, also after a rotation."""

from __future__ import annotations

import json

import pytest

from colonnade.components.nginx.access_log import ACCESS_LOG, PROGRAMS
from tests.lab.browser import Browser
from tests.lab.machines import on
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
        assert "Permission denied" not in on(guestbook, server, "journalctl -u nginx --since=-2min")
        on(guestbook, server, f"test -s {ACCESS_LOG.path}.1")
