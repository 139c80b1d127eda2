"""A table fills the disks of all three servers, and the commands of the runbook DiskFull bring the site back."""

from __future__ import annotations

import re
import shlex
import time

import pytest

from colonnade.components.ballast import FILES
from colonnade.components.reserved_blocks import GROUP
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from tests.lab.backups.queries import ask, keys
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.waiting import until
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
SERVERS = ("a", "b", "c")
FILLERS = "/var/lib/filler /var/lib/postgresql/filler"
# It stands for the rest of a large database.
FILL = "fallocate -l $(($(df --output=avail -B1 /var/lib | tail -n 1) - 60000000)) /var/lib/filler"
# What a server has left after the others have stopped the writes, also of the blocks that ext4 reserves.
FILL_REST = (
    f"setpriv --reuid=postgres --regid=postgres --groups={GROUP}"
    " sh -c 'cat /dev/zero >>/var/lib/postgresql/filler' 2>/dev/null || true"
)
ROWS = "INSERT INTO events SELECT (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 220))"
INSERT = f'{AS_POSTGRES} timeout -s INT -k 1 15 psql -q -d web -c "{ROWS} FROM generate_series(1, 1000)"'


def runbook_command(beginning: str) -> str:
    """Returns the first command of the runbook that begins so."""
    commands = re.findall(r"`([^`]+)`", (ROOT / "docs/runbooks/DiskFull.md").read_text())
    return next(command for command in commands if command.startswith(beginning))


def run_in_lab(site: LabSite, line: str) -> str:
    """Runs commands that are joined by `&&`, and returns what they print."""
    output = ""
    for command in line.split(" && "):
        words = shlex.split(command)[1:]
        end = words.index("--") if "--" in words else len(words)
        done = site.run(*words[:end], "-e", "lab", *words[end:])
        output += done.stderr + done.stdout
    print(output)
    return output


def grow_until_writes_stop(site: LabSite) -> None:
    """Inserts rows on whichever server takes them, until none has for half a minute and no disk has room."""
    last_commit = time.monotonic()
    while time.monotonic() < last_commit + 30:
        for server in SERVERS:
            if on(site, server, f"while {INSERT} 2>/dev/null; do echo committed; done"):
                last_commit = time.monotonic()
        if time.monotonic() > last_commit + 5:
            for server in SERVERS:
                on(site, server, FILL_REST)
        time.sleep(1)


def free_bytes(site: LabSite, server: str) -> int:
    """Returns the free room with the reserved blocks."""
    return int(on(site, server, "echo $(($(stat -f -c '%f * %S' /var/lib/postgresql)))"))


def ballast(site: LabSite) -> list[int]:
    """Lets each server create the files that fit, and returns how many it has."""
    count = f"systemctl start colonnade-ballast; ls {' '.join(FILES)} 2>/dev/null | wc -l"
    return [int(on(site, server, count)) for server in SERVERS]


def test_a_table_that_has_filled_all_disks_is_emptied_without_a_larger_disk(site: LabSite) -> None:
    with traffic(site) as running:
        running.await_writes(20)
    ask(site, "CREATE TABLE events (body text STORAGE PLAIN)")
    assert "entries" in run_in_lab(site, runbook_command('colonnade psql -- -c "SELECT'))
    try:
        for server in SERVERS:
            on(site, server, f"ls {' '.join(FILES)} && {FILL}")
        grow_until_writes_stop(site)
        assert site.status()["verdict"] != "serving"

        listed = run_in_lab(site, runbook_command("colonnade db make-room"))
        assert re.search(r"TABLE\n.* [MG]B +web +events\n", listed)
        # The app is faster than the operator.
        grow_until_writes_stop(site)
        assert ballast(site) == [1, 1, 1]

        run_in_lab(site, runbook_command("colonnade db make-room &&"))
        until(lambda: all(free_bytes(site, server) > 200e6 for server in SERVERS), "a server still has the table", 180)
        ask(site, "DROP TABLE events")
        assert set(running.seen.acknowledged) <= keys(site)
        assert ballast(site) == [0, 0, 0]
    finally:
        for server in SERVERS:
            on(site, server, f"rm -f {FILLERS}")
    site.await_verdict(within=300)
    assert "ballast files are missing" in site.run("doctor", "-e", "lab", check=False).stdout
    assert ballast(site) == [2, 2, 2]
    site.run("backup", "now", "-e", "lab")
    site.run("backup", "verify", "-e", "lab")
