"""The time of a restore of 2 GB, as a share of the time that release 994b366 takes for the same backup.

One server in a container, with its database and backups on this computer's disk. The two versions take turns.
"""

from __future__ import annotations

import json
import os
import shlex
import tempfile
from collections.abc import Iterable
from datetime import datetime
from pathlib import Path
from time import perf_counter

from tests.operations.restore.server import Server, booted
from tests.promises.releases import git
from tests.sites import VAULT

from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import Session
from colonnade.cli.lab import packages
from colonnade.components.pgbackrest.api import CONFIG, ROOT
from colonnade.lab import image
from colonnade.model.postgres import DEFAULT
from colonnade.operations.backup.recovery_target import Goal
from colonnade.spec import load

RELEASE = "994b366"
ROUNDS, TABLES = 2, 8
FOLDERS = ("postgresql", "pgbackrest")
# Rows of 1 kB, which zstd halves. Frozen, or the first reader would change every page.
FILL = """
CREATE TABLE :"table" AS SELECT i, encode(gen_random_bytes(480), 'hex') FROM generate_series(1, :count) AS i;
VACUUM (FREEZE) :"table";
"""
# The release's configuration differs only in these sections.
WITHOUT_SECTIONS = r"/^\[global:\(restore\|archive-get\)\]$/,/^$/d"


def against_release(spec: Path) -> Iterable[Row]:
    megabytes = int(os.environ.get("RESTORE_MB", "2000"))
    name = f"restore of {megabytes / 1000:g} GB to that of {RELEASE}"
    program = git("show", f"{RELEASE}:src/colonnade/components/pgbackrest/programs/restore.sh")
    if os.geteuid() != 0 or program.returncode:
        yield skipped(name, f"needs root, and a clone that has {RELEASE}")
        return
    root = image.ensure(packages(Session(load(spec), VAULT)), print)
    with tempfile.TemporaryDirectory(prefix="colonnade-restore-", dir="/var/tmp") as folder:
        for part in FOLDERS:
            Path(folder, part).mkdir()
        with booted(root, Path(folder), *(f"{folder}/{part}:/var/lib/{part}" for part in FOLDERS)) as server:
            moment = _fill(server, megabytes)
            # The release's script reads the settings as variables.
            settings = json.loads(server.run(f"cat {ROOT}/settings.json").stdout)
            variables = (f"{name.upper()}={shlex.quote(str(value))}\n" for name, value in settings.items())
            server.run(f"cat >>{ROOT}/settings", "".join(variables).encode())
            server.run(f"cat >{ROOT}/release-restore; chmod +x {ROOT}/release-restore", program.stdout)
            server.run(f"cp {CONFIG} {CONFIG}.ours; sed '{WITHOUT_SECTIONS}' {CONFIG} >{CONFIG}.release")
            rounds = [[_seconds(server, moment, version) for version in ("release", "ours")] for _ in range(ROUNDS)]
    theirs, ours = (sum(times) / ROUNDS for times in zip(*rounds, strict=True))
    remark = f"{ours:.1f} s to {theirs:.1f} s, {os.cpu_count()} cores"
    yield at_most(name, ours / theirs, 0.7, "times", remark=remark)


def _fill(server: Server, megabytes: int) -> datetime:
    """Backs up a database of this size, and returns a moment after the backup."""
    server.run("chown postgres: /var/lib/postgresql")
    server.begin_anew()
    # Without WAL, which would take as long to archive as the rest of the benchmark.
    server.start("wal_level = minimal", "archive_mode = off", "max_wal_senders = 0")
    server.ask("CREATE EXTENSION pgcrypto")
    for table in range(TABLES):
        server.ask(f"\\set table t{table}\n\\set count {megabytes * 1000 // TABLES}\n{FILL}")
    server.start("wal_level = replica", "archive_mode = on")
    server.back_up()
    moment = server.write(1)
    server.archive()
    return moment


def _seconds(server: Server, moment: datetime, version: str) -> float:
    """Restores into an empty folder. Only our time includes the choice of the backup."""
    server.stop()
    server.run(f"cat {CONFIG}.{version} >{CONFIG}; find {DEFAULT.data} -mindepth 1 -delete; sync")
    began = perf_counter()
    options = shlex.join(server.target(Goal(moment)).options)
    if version == "release":
        began = perf_counter()
    server.run(f"{ROOT}/{'release-' if version == 'release' else ''}restore {options} --target-action=promote")
    seconds = perf_counter() - began
    server.start("archive_mode = off")
    assert server.rows() == [1]
    return seconds
