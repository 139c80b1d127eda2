"""Installs and upgrades Debian packages. No package script starts or restarts a daemon meanwhile."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from colonnade.onhost.lib.answers import Failed, reply
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically

POLICY = "/usr/sbin/policy-rc.d"
MARK = "# colonnade: daemons start when they are configured, not when they are unpacked"
APT = ("apt-get", "-qq", "-o", "DPkg::Lock::Timeout=120")
IN_BACKGROUND = ("nice", "-n", "19", "ionice", "-c", "3")
KEEP = ("-o", "Dpkg::Options::=--force-confold", "-y")
# Its messages are read here, so they are English.
SILENT = {
    "DEBIAN_FRONTEND": "noninteractive",
    "APT_LISTCHANGES_FRONTEND": "none",
    "NEEDRESTART_SUSPEND": "1",
    "LC_ALL": "C.UTF-8",
}
# What dpkg had not recorded yet when it was interrupted. As long as there is any, apt-get does nothing.
JOURNAL = "/var/lib/dpkg/updates"
LOCKED, LOCK_SECONDS = "Could not get lock", 120
FAILED = re.compile(r"^dpkg: error processing (?:package|archive) (\S+)", re.MULTILINE)
# Of APT::Status-Fd: `dlstatus:3:41.5:Retrieving file 3 of 9`, `pmstatus:libc6:amd64:20.0:Unpacking libc6 (amd64)`.
STATUS = re.compile(r"^(dl|pm)status:.*?:(\d+)\.\d+:(.*)\n", re.MULTILINE)
ACTIVITY_SECONDS = 1.0
# Debian's own file: other programs read it too, and it ends with the boot.
REBOOT_REQUIRED = "/run/reboot-required"


@contextmanager
def without_restarts() -> Iterator[None]:
    """Debian's tools ask this file before they touch a daemon."""
    if not os.path.exists(POLICY):
        write_atomically(POLICY, f"#!/bin/sh\n{MARK}\nexit 101\n", 0o755)
    try:
        yield
    finally:
        lift_policy()


def lift_policy() -> None:
    try:
        with open(POLICY) as file:
            is_ours = MARK in file.read()
    except FileNotFoundError:
        return
    if is_ours:
        os.unlink(POLICY)


def apt(*words: str) -> subprocess.CompletedProcess[str]:
    """The finished process. Asks nothing, whatever a package would like to know."""
    return run([*APT, *words], env={**os.environ, **SILENT})


def apt_with_activity(stage: str, *words: str) -> subprocess.CompletedProcess[str]:
    """The same, while the operator gets apt's progress; `stage` until there is any."""
    # A file, not a pipe: apt must not stall or die in mid-install when the operator has disconnected.
    with tempfile.TemporaryFile() as status:
        ended, descriptor = threading.Event(), status.fileno()
        reporter = threading.Thread(target=_report_activity, args=(stage, descriptor, ended))
        reporter.start()
        try:
            command = [*APT, "-o", f"APT::Status-Fd={descriptor}", *words]
            return run(command, env={**os.environ, **SILENT}, pass_fds=[descriptor])
        finally:
            ended.set()
            reporter.join()


def _report_activity(stage: str, descriptor: int, ended: threading.Event) -> None:
    with suppress(BrokenPipeError):
        while not ended.wait(ACTIVITY_SECONDS):
            tail = os.pread(descriptor, 4096, max(0, os.fstat(descriptor).st_size - 4096))
            reply({"activity": activity(stage, tail.decode(errors="replace"))})


def activity(stage: str, status: str) -> str:
    """One line for the last whole line of apt's status."""
    lines = STATUS.findall(status)
    if not lines:
        return f"apt: {stage}"
    kind, percent, text = lines[-1]
    return f"apt: {stage}, downloaded {percent}%" if kind == "dl" else f"apt: {stage}, {percent}% done: {text}"


def apt_in_background(*words: str) -> subprocess.CompletedProcess[str]:
    """The same on a server that serves: requests come first."""
    return run([*IN_BACKGROUND, *APT, *words], env={**os.environ, **SILENT})


def fetch_lists(
    apt_get: Callable[..., subprocess.CompletedProcess[str]], *options: str
) -> subprocess.CompletedProcess[str]:
    """apt-get waits for dpkg's lock, and not for that of the lists: Debian's daily update may hold it for a while."""
    deadline = time.monotonic() + LOCK_SECONDS
    while True:
        done = apt_get(*options, "update")
        if done.returncode == 0 or LOCKED not in done.stdout or time.monotonic() > deadline:
            return done
        time.sleep(1)


def finish_interrupted() -> None:
    """What a lost server had begun to install."""
    if os.path.isdir(JOURNAL) and os.listdir(JOURNAL):
        with without_restarts():
            run(["dpkg", "--configure", "-a"], env={**os.environ, **SILENT})


def install_packages(names: list[str]) -> None:
    finish_interrupted()
    with without_restarts():
        done = fetch_lists(lambda *words: apt_with_activity("updating package lists", *words))
        if done.returncode == 0:
            done = apt_with_activity("installing packages", *KEEP, "--no-install-recommends", "install", *names)
        if done.returncode:
            raise Failed("apt-get could not install {}".format(" ".join(names)), done.stdout)


def require_reboot() -> None:
    """Before the upgrade, not after it: the next run must know it after a crash too."""
    write_atomically(REBOOT_REQUIRED, b"*** System restart required ***\n")


def upgrade_packages() -> None:
    """Everything that is newer by the lists as they are. Failed when a package is not fully installed afterwards."""
    with without_restarts():
        # What an interrupted upgrade left. Where that fails, a newer version may still be the cure.
        run(["dpkg", "--configure", "-a"], env={**os.environ, **SILENT})
        done = apt(*KEEP, "--no-remove", "dist-upgrade")
    if done.returncode:
        names = ", ".join(dict.fromkeys(FAILED.findall(done.stdout))) or "packages"
        raise Failed(f"{names} could not be upgraded", done.stdout)
    if left := audit():
        raise Failed("packages are not fully installed", left)
    # What was fetched would fill small disks within a year.
    apt("clean")


def audit() -> str:
    """What dpkg has to say about packages that are not fully installed."""
    return str(run(["dpkg", "--audit"]).stdout).strip()
