"""A copy that takes longer than a unit's start may."""

from __future__ import annotations

import re
import signal
import subprocess
from time import time

import pytest

from colonnade.components.shared.postgres.paths import DATA
from colonnade.onhost.manifest import MANIFEST
from tests.lab.database import journal, limited, roles, rows, sql
from tests.lab.machines import on
from tests.lab.sites import COMMAND, LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
AS_NEW = f'systemctl stop patroni && rm -r {DATA} && sed -i \'s/"patroni.service"/"unknown.service"/\' {MANIFEST}'
PROGRESS = r"copies the database: \d+ of \d+ MB, \d+ (s|min) left"


def test_apply_waits_for_a_slow_copy_and_goes_on_with_it_after_an_interruption(site: LabSite):
    primary, replica, _ = roles(site)
    # 150 s at least, of which a start has 120.
    sql(site, primary, "DROP TABLE IF EXISTS large", rows("large", 270))
    on(site, replica, AS_NEW)
    started = time()
    with limited(site, replica, rule="limit rate over 2 mbytes/second drop"):
        words = [COMMAND, "apply", "-e", "lab", "--yes"]
        with subprocess.Popen(words, cwd=site.spec.parent, stderr=subprocess.PIPE, text=True) as apply:
            assert apply.stderr and any(re.search(PROGRESS, line) for line in apply.stderr)
            apply.send_signal(signal.SIGKILL)
        assert any(re.search(PROGRESS, reason) for reason in site.status()["reasons"])
        assert re.search(PROGRESS, site.run("apply", "-e", "lab", "--yes").stderr)
    assert journal(site, replica, "patroni", started).count("waiting for checkpoint") == 1
    site.await_verdict()
    sql(site, primary, "DROP TABLE large")
