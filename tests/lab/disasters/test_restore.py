"""A restore on a site that does not answer in time, and one that fails midway."""

from __future__ import annotations

import shlex
import signal
import subprocess

import pytest

from tests.lab.backups.queries import ask, keys
from tests.lab.disasters.documented import run_documented
from tests.lab.machines import on
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# Patroni's answers to its own server are lost, as if it were too busy. The others still get theirs.
CHAIN = "{ type filter hook input priority -310; iif lo tcp dport 8008 drop; }"
SILENT = f"nft 'add table inet test; add chain inet test input {CHAIN}'"


def test_a_silent_primary_is_archived_and_an_unfinished_restore_blocks_other_commands(site: LabSite):
    primary, spec = site.primary("patroni"), site.spec.read_text()
    site.run("backup", "now", "-e", "lab")
    with traffic(site) as running:
        running.await_writes(20)
    moment = ask(site, "SELECT pg_sleep(2), clock_timestamp()").strip("|")
    ask(site, "CREATE TABLE later ()")
    ask(site, "DELETE FROM entries")
    on(site, primary, SILENT)
    words = [COMMAND, "restore", "-e", "lab", "--to", moment, "--yes"]
    with subprocess.Popen(words, cwd=site.spec.parent, stderr=subprocess.PIPE, text=True) as operator:
        assert operator.stderr and any("is restored" in line for line in operator.stderr)
        operator.send_signal(signal.SIGKILL)
    on(site, primary, "nft delete table inet test")

    for command in (["apply", "--yes"], ["patch"], ["deploy"], ["scale", "web.workers=1", "--yes"], ["recover"]):
        refused = site.run(*command, "-e", "lab", check=False)
        assert refused.returncode == 1 and "a restore is unfinished" in refused.stderr, command
    assert site.spec.read_text() == spec
    hint = shlex.split(refused.stderr.partition("try: colonnade ")[2])
    site.run(*hint, "--yes")
    assert ask(site, "SELECT to_regclass('later') IS NULL") == "t"
    assert set(running.seen.acknowledged) <= keys(site)

    run_documented(site, "A restore has failed midway")
    assert ask(site, "SELECT to_regclass('later') IS NULL") == "f"
    site.await_verdict()
