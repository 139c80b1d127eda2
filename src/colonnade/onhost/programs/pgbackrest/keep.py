"""Keeps files beside the backups, encrypted with the same passphrase.

`keep put|get|rm NAME` writes, reads or removes a file.
`keep ls` lists the files. It fails unless the bucket is this database's, so it comes before the first `put`.
`keep live APP-….json` copies that file to APP.json.
`keep partner ls` and `keep partner get NAME` read the partner's files.
"""

from __future__ import annotations

import json
import mmap
import os
import re
import subprocess
import sys
import tempfile

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.commands import output, succeeds
from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.repository import read_bytes
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.programs.pgbackrest import storage
from colonnade.onhost.programs.pgbackrest.commands import call_pgbackrest, pgbackrest_output
from colonnade.onhost.programs.pgbackrest.keeper import UNREADABLE
from colonnade.onhost.programs.pgbackrest.settings import FILE, Settings

IDENTIFIER = "SELECT system_identifier FROM pg_control_system()"
# The format of pgBackRest's own files.
CIPHER = ("openssl", "enc", "-aes-256-cbc", "-md", "sha1", "-pass", "env:PASSPHRASE")
# /tmp is in memory, and a release can be large.
SCRATCH = "/var/tmp"  # noqa: S108


def main(*words: str) -> None:
    settings: Settings = read_settings(beside_launcher(FILE))
    try:
        with open(settings["backup_config"]) as file:
            os.environ["PASSPHRASE"] = re.findall(r"(?m)^repo1-cipher-pass=(.*)", file.read())[0]
    except OSError as error:
        sys.exit(f"the configuration of the backups cannot be read: {error}")
    try:
        run_verb(settings, *words)
    except (Failed, OSError, subprocess.SubprocessError) as error:
        sys.exit(str(error))


def run_verb(settings: Settings, *words: str) -> None:
    pgbackrest = (*AS_POSTGRES, "pgbackrest", f"--config={settings['backup_config']}")
    of_partner = (*AS_POSTGRES, "pgbackrest", f"--config={settings['partner_config']}")
    match words:
        case ["partner", "ls"] if settings["partner_config"]:
            call_pgbackrest(*of_partner, "repo-ls", "releases")
        case ["partner", "get", name] if settings["partner_config"]:
            print_file(of_partner, name)
        case ["ls"]:
            # After the loss of all servers, the release that was live then stays until its database is back.
            identifier = output(*AS_POSTGRES, *psql("-c", IDENTIFIER, sockets=settings["sockets"]))
            info = pgbackrest_output(*pgbackrest, f"--stanza={settings['stanza']}", "--output=json", "info")
            if problem := problem_of_bucket(json.loads(info, strict=False)[0], int(identifier)):
                sys.exit(problem)
            call_pgbackrest(*pgbackrest, "repo-ls", "releases")
        case ["live", name]:
            index = read_bytes(*pgbackrest, "--raw", "repo-get", f"releases/{name}")
            storage.put(f"releases/{name.rsplit('-', 1)[0]}.json", index)
        case ["put", name]:
            store_input(name)
        case ["get", name]:
            print_file(pgbackrest, name)
        case ["rm", name]:
            storage.delete(f"releases/{name}")
        case _:
            sys.exit("usage: keep put|get|rm|live NAME, keep ls, or with a partner keep partner ls|get NAME")


def store_input(name: str) -> None:
    """Encrypts standard input into a file, which is sent from the page cache."""
    with tempfile.TemporaryFile(dir=SCRATCH) as file:
        # It warns of the old way to derive a key, which the stored files have.
        if not succeeds(*CIPHER, stdout=file, stderr=subprocess.DEVNULL):
            sys.exit(f"{name} cannot be encrypted: check the room in {SCRATCH}")
        storage.put(f"releases/{name}", memoryview(mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)))


def print_file(pgbackrest: tuple[str, ...], name: str) -> None:
    """Decrypts a file while it arrives."""
    source, sink = os.pipe()
    with subprocess.Popen([*CIPHER, "-d"], stdin=source, stderr=subprocess.DEVNULL) as openssl:
        os.close(source)
        try:
            call_pgbackrest(*pgbackrest, "--raw", "repo-get", f"releases/{name}", stdout=sink)
        finally:
            os.close(sink)
    if openssl.returncode:
        sys.exit(f"{name} cannot be decrypted: it is damaged, or has another passphrase")


def problem_of_bucket(info: Document, identifier: int) -> str:
    """Returns why the bucket is not that of the database with this system identifier, or an empty string."""
    # The last database is the current database. The others are those of lost servers, which may have returned.
    if info["db"] and info["db"][-1]["system-id"] == identifier:
        return ""
    # pgBackRest succeeds also when it cannot read a repository.
    if any(part["status"]["code"] == UNREADABLE for part in (info, *info["repo"])):
        return "the bucket does not answer, or cannot be read"
    return "the bucket has no backups of this database"
