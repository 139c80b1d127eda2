"""What monitors learn from the servers themselves."""

from __future__ import annotations

import asyncio
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from time import time
from typing import cast

from colonnade.components.exporters.patched import METRIC, PATCHED
from colonnade.model.recovery import UNFINISHED_PATCH
from colonnade.model.resources import Task
from colonnade.model.site import Server
from colonnade.onhost.lib.metrics import FOLDER
from colonnade.operations.patch import marks
from colonnade.remote import marks as remote_marks
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.sites import designed, example

APP1 = example("guestbook").by_name["app1"]


@dataclass
class Folder:
    """A server's commands, run on a folder of the test."""

    server: Server
    root: Path

    async def run(self, words: str, stdin: bytes = b"") -> Result:
        return self.shell(words, stdin)

    def shell(self, words: str, stdin: bytes = b"") -> Result:
        words = words.replace(FOLDER, str(self.root / Path(FOLDER).name)).replace(
            UNFINISHED_PATCH, f"{self.root}{UNFINISHED_PATCH}"
        )
        done = subprocess.run(["/bin/sh", "-c", words], capture_output=True, input=stdin)
        return Result(done.returncode, done.stdout, done.stderr)

    require = Remote.require

    @property
    def patched(self) -> Path:
        return self.root / Path(FOLDER).name / "patched.prom"


def test_time_counts_from_the_first_apply_until_a_patch_ends_well(steps, tmp_path: Path) -> None:
    server = Folder(APP1, tmp_path)
    fleet = Fleet({"app1": cast(Remote, server)})
    begun = Path(f"{tmp_path}{UNFINISHED_PATCH}")
    begun.parent.mkdir(parents=True)
    steps.answer_marks(remote_marks, lambda _: tmp_path)
    (first,) = (task for _, task in designed("guestbook").servers["app1"].all(Task) if PATCHED in task.command)
    assert server.shell(first.command) == (0, b"", b"")
    assert abs(float(server.patched.read_text().split()[-1]) - time()) < 60
    server.patched.write_text("older")
    server.shell(first.command)
    asyncio.run(marks.mark_begun(fleet, "app1"))
    assert server.patched.read_text() == "older"
    assert begun.exists()
    asyncio.run(marks.mark_patched(fleet, ("app1",)))
    help_line, type_line, sample = server.patched.read_text().splitlines()
    assert help_line.startswith(f"# HELP {METRIC} ")
    assert type_line == f"# TYPE {METRIC} gauge"
    assert re.fullmatch(rf"{METRIC} \d+", sample)
    assert not begun.exists()
