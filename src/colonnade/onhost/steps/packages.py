"""Installs and upgrades Debian packages. No package script starts or restarts a daemon meanwhile."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from colonnade.onhost.lib.answers import Failed, reply
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import text_or_empty, write_atomically
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.lib.slices import BACKGROUND
from colonnade.onhost.lib.transient_units import unit_command

POLICY = "/usr/sbin/policy-rc.d"
MARK = "# colonnade: daemons start when they are configured, not when they are unpacked"
APT = ("apt-get", "-qq", "-o", "DPkg::Lock::Timeout=120")
IN_BACKGROUND = unit_command("--scope", f"--slice={BACKGROUND}", "ionice", "-c", "3")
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
    """Keeps packages from starting or restarting daemons. Debian's tools ask the file POLICY first."""
    if not os.path.exists(POLICY):
        write_atomically(POLICY, f"#!/bin/sh\n{MARK}\nexit 101\n", 0o755)
    try:
        yield
    finally:
        lift_policy()


def lift_policy() -> None:
    """Removes colonnade's policy file that keeps package scripts from starting daemons."""
    if MARK in text_or_empty(POLICY):
        os.unlink(POLICY)


def apt(*words: str) -> subprocess.CompletedProcess[str]:
    """Runs apt-get, which asks no questions."""
    return run([*APT, *words], env={**os.environ, **SILENT})


def apt_with_activity(stage: str, *words: str) -> subprocess.CompletedProcess[str]:
    """Runs apt-get, and reports its progress to the operator. Reports `stage` until there is any."""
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
    """Replies with the current activity, read from the end of the output, at intervals until `ended` is set."""
    with suppress(BrokenPipeError):
        while not ended.wait(ACTIVITY_SECONDS):
            tail = os.pread(descriptor, 4096, max(0, os.fstat(descriptor).st_size - 4096))
            reply({"activity": activity(stage, tail.decode(errors="replace"))})


def activity(stage: str, status: str) -> str:
    """Returns a line of progress for the last whole line of apt's status."""
    lines = STATUS.findall(status)
    if not lines:
        return f"apt: {stage}"
    kind, percent, text = lines[-1]
    return f"apt: {stage}, downloaded {percent}%" if kind == "dl" else f"apt: {stage}, {percent}% done: {text}"


def apt_in_background(*words: str) -> subprocess.CompletedProcess[str]:
    """Runs apt-get at a low priority, so that a server's requests come first."""
    return run([*IN_BACKGROUND, *APT, *words], env={**os.environ, **SILENT})


def fetch_lists(
    apt_get: Callable[..., subprocess.CompletedProcess[str]], *options: str
) -> subprocess.CompletedProcess[str]:
    """Runs `update`, again while Debian's daily update has the lists locked. apt-get waits only for dpkg's lock."""
    for _ in poll(LOCK_SECONDS, 1):
        done = apt_get(*options, "update")
        if done.returncode == 0 or LOCKED not in done.stdout:
            break
    return done


def finish_interrupted() -> None:
    """Configures the packages whose installation a crash has interrupted."""
    if os.path.isdir(JOURNAL) and os.listdir(JOURNAL):
        with without_restarts():
            run(["dpkg", "--configure", "-a"], env={**os.environ, **SILENT})


def install_packages(names: list[str]) -> None:
    """Updates the package lists and installs the packages, without restarting services."""
    finish_interrupted()
    with without_restarts():
        # A broken source of another vendor fails the update, although the packages can be installed.
        update = fetch_lists(lambda *words: apt_with_activity("updating package lists", *words))
        done = apt_with_activity("installing packages", *KEEP, "--no-install-recommends", "install", *names)
        if done.returncode:
            raise Failed("apt-get could not install {}".format(" ".join(names)), update.stdout + done.stdout)


def require_reboot() -> None:
    """Marks the server for a reboot. Call it before the upgrade, so that the mark is there after a crash too."""
    write_atomically(REBOOT_REQUIRED, b"*** System restart required ***\n")


def upgrade_packages() -> None:
    """Upgrades all packages by the present lists. Raises Failed if a package is not fully installed afterwards."""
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
    """Returns dpkg's report on packages that are not fully installed."""
    return str(run(["dpkg", "--audit"]).stdout).strip()
