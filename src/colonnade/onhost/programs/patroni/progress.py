"""Prints one line while this server gets a copy of the database, or replays WAL before it accepts connections.

The line changes for as long as that work makes progress.
"""

import os
import re
import time
from typing import TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.sizes import format_size

# pg_basebackup logs "  1024/4096 kB (25%), 0/1 tablespace" once a second.
COPIED = re.compile(r"^(\d+\.\d+) \S+ \S+ +(\d+)/(\d+) kB", re.MULTILINE)


class Settings(TypedDict):
    site: str
    data: str


def main() -> None:
    settings: Settings = read_settings()
    if line := progress(settings["site"], settings["data"]):
        print(line)


def progress(site: str, data: str) -> str:
    """Returns a line on how far a copy, verification, rewind or WAL replay is, or an empty string."""
    now = time.strftime("%T")
    # The lowest number for each name: pg_basebackup forks a second process, which logs no progress.
    pids = sorted((int(name) for name in os.listdir("/proc") if name.isdigit()), reverse=True)
    processes = {text_or_empty(f"/proc/{pid}/comm").strip(): pid for pid in pids}
    if pid := processes.get("pg_basebackup"):
        options = ["--quiet", "--output=short-unix", "--lines=30", "--boot", r"--grep= kB \([0-9]+%\)"]
        return f"copies the database: {copied(run(['journalctl', *options, f'_PID={pid}']).stdout, now)}"
    commands = "\0".join(text_or_empty(f"/proc/{pid}/cmdline") for pid in pids)
    if "application_name=colonnade-verify" in commands:
        return f"waits until the primary has verified its pages, at {now}"
    if pid := processes.get("pg_rewind"):
        done = re.search(r"rchar: (\d+)", text_or_empty(f"/proc/{pid}/io"))
        return f"rewinds: {format_size(int(done[1]), 'MB')} read" if done else ""
    replay = re.search(rf"postgres: {site}: startup recovering (\w+)", commands)
    return f"replays WAL: {replay[1]}" if replay and "\nstarting" in text_or_empty(f"{data}/postmaster.pid") else ""


def copied(journal: str, now: str) -> str:
    """Returns how much pg_basebackup has copied, and how long the rest takes at the speed of these lines."""
    lines = sorted((float(moment), int(done), int(total)) for moment, done, total in COPIED.findall(journal))
    # Before its first line it waits for a checkpoint, and after its last line for the disk.
    if not lines or lines[-1][1] >= lines[-1][2]:
        return f"waits for the disk, at {now}"
    (began, at_first, _), (moment, done, total) = lines[0], lines[-1]
    amount = f"{format_size(done << 10, 'MB')} of {format_size(total << 10, 'MB')}"
    if done <= at_first:
        return amount
    left = (total - done) * (moment - began) / (done - at_first)
    return f"{amount}, {int(left)} s left" if left < 100 else f"{amount}, {int(left / 60 + 0.5)} min left"
