"""A copy that takes longer than a command waits for a server that makes no progress."""

from __future__ import annotations

import re
import shlex
import signal
import subprocess
from time import time

import pytest

from colonnade.onhost.lib.manifest import MANIFEST
from colonnade.operations.patch.health import HEALTHY_SECONDS
from tests.lab.database import PROGRESS, journal, roles, slow_copies
from tests.lab.machines import on
from tests.lab.sites import COMMAND, LabSite
from tests.lab.updates import PATCH, power_button, publish, reboot_required, updates
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
AS_NEW = f'systemctl stop patroni && rm -r {DATA} && sed -i \'s/"patroni.service"/"unknown.service"/\' {MANIFEST}'
LOSES_ITS_DATA = (
    f"[Service]\nExecStartPre=+/bin/sh -c '[ -e /run/test-booted ] || {{ rm -r {DATA} && touch /run/test-booted; }}'\n"
)
DROP_IN = "/etc/systemd/system/patroni.service.d/99-test.conf"


def test_apply_waits_for_a_slow_copy_and_goes_on_with_it_after_an_interruption(site: LabSite):
    primary, replica, other = roles(site)
    # A start has 120 s.
    with slow_copies(site, primary, [other], 120):
        on(site, replica, AS_NEW)
        started = time()
        words = [COMMAND, "apply", "-e", "lab", "--yes"]
        with subprocess.Popen(words, cwd=site.spec.parent, stderr=subprocess.PIPE, text=True) as apply:
            assert apply.stderr and any(re.search(PROGRESS, line) for line in apply.stderr)
            apply.send_signal(signal.SIGKILL)
        assert any(re.search(PROGRESS, reason) for reason in site.status()["reasons"])
        assert re.search(PROGRESS, site.run("apply", "-e", "lab", "--yes").stderr)
    assert journal(site, replica, "patroni", started).count("waiting for checkpoint") == 1


def test_patch_waits_for_a_server_that_copies_the_database_after_its_reboot(site: LabSite):
    primary, replica, other = roles(site)
    on(site, replica, f"touch /run/test-booted; printf %s {shlex.quote(LOSES_ITS_DATA)} >{DROP_IN}")
    started = time()
    try:
        with updates(site), slow_copies(site, primary, [other], int(HEALTHY_SECONDS)), power_button(site):
            publish(site, 1, "keepalived")
            reboot_required(site, replica)
            assert re.search(PROGRESS, site.run(*PATCH, "--on", replica, timeout=850).stderr)
    finally:
        on(site, replica, f"rm {DROP_IN}; systemctl daemon-reload")
    assert journal(site, replica, "patroni", started).count("waiting for checkpoint") == 1
    assert site.await_verdict()["drained"] == []
