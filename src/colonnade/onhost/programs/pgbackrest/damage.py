"""Finds out which database servers have the bad pages of a marked backup.

A backup lists its bad files, but not the member that it was copied from. So each member verifies those files itself.
"""

from __future__ import annotations

import subprocess

from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.keeper import Settings

# A member's mark holds no more files.
REPORTED_FILES = 20
# How many bad files a message names.
NAMED_FILES = 5
# A member looks for reports every 20 s, and then reads the files.
CONFIRMATION_SECONDS = 45


def likely_source(members: list[str], primary: str, corrupt: set[str]) -> str:
    """Returns the member that pgBackRest copies if all members answer: the first replica that is not left out."""
    for member in members:
        if member != primary and member not in corrupt:
            return member
    return primary


def members_to_leave_out(members: list[str], source: str, confirmed: set[str], corrupt: set[str]) -> set[str]:
    """Returns the members that a repeated backup must not copy, beyond those that are known to be `corrupt`.

    If no further member has confirmed the damage, as without etcd, that is the likely source. The set is empty if the
    backup need not be repeated, because no healthy member is left.
    """
    suspects = (confirmed - corrupt) or ({source} - corrupt)
    if set(members) <= corrupt | suspects:
        return set()
    return suspects


def describe_damage(members: set[str], files: list[str]) -> str:
    """Returns a sentence such as "b has corrupt pages in base/5/16384"."""
    named = ", ".join(files[:NAMED_FILES])
    if len(files) > NAMED_FILES:
        named += f" and {len(files) - NAMED_FILES} more"
    subject = " and ".join(sorted(members)) or "a database server"
    verb = "have" if len(members) > 1 else "has"
    return f"{subject} {verb} corrupt pages in {named}"


def confirm_damage(settings: Settings, files: list[str], source: str) -> set[str]:
    """Reports the files to all members, and waits for the likely source. Returns the members that have confirmed."""
    for member in settings["members"]:
        run_corruption(settings, "report", member["name"], *files[:REPORTED_FILES])
    for _ in poll(CONFIRMATION_SECONDS, 1):
        if source in (marks := read_marks(settings)):
            break
    return {member for member, bad_files in marks.items() if member == source or bad_files.intersection(files)}


def read_marks(settings: Settings) -> dict[str, set[str]]:
    """Returns the bad files of each corrupt member. Without etcd there are none."""
    marks: dict[str, set[str]] = {}
    for line in run_corruption(settings, "list").splitlines():
        member, _, name = line.partition(" ")
        marks.setdefault(member, set()).add(name)
    return marks


def run_corruption(settings: Settings, *arguments: str) -> str:
    """Runs the program that knows the corrupt members, and returns its output. If it fails, the backup goes on."""
    try:
        return output(settings["corruption"], *arguments, check=False, timeout=60)
    except (OSError, subprocess.TimeoutExpired) as error:
        log(f"<4>{error}")
        return ""
