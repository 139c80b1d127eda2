"""Keeps files beside the backups, encrypted with the same passphrase.

`keep put|get|rm NAME` writes, reads or removes a file.
`keep ls` lists the files. It fails unless the bucket is this database's, so it comes before the first `put`.
`keep live APP-….json` copies that file to APP.json.
`keep partner ls` and `keep partner get NAME` read the partner's files.
"""

from __future__ import annotations

import io
import json
import os
import re
import sys

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.programs.pgbackrest.commands import call_pgbackrest, pgbackrest_output, put_file
from colonnade.onhost.programs.pgbackrest.keeper import UNREADABLE
from colonnade.onhost.programs.pgbackrest.settings import FILE, Settings

IDENTIFIER = "SELECT system_identifier FROM pg_control_system()"


def main(*words: str) -> None:
    settings: Settings = read_settings(beside_launcher(FILE))
    try:
        with open(settings["backup_config"]) as file:
            os.environ["PGBACKREST_CIPHER_PASS"] = re.findall(r"(?m)^repo1-cipher-pass=(.*)", file.read())[0]
    except OSError as error:
        sys.exit(f"the configuration of the backups cannot be read: {error}")
    pgbackrest = (*AS_POSTGRES, "pgbackrest", f"--config={settings['backup_config']}")
    match words:
        case ["partner", "ls" | "get" as verb, *name] if partner := settings["partner_config"]:
            path = "/".join(["releases", *name])
            call_pgbackrest(*AS_POSTGRES, "pgbackrest", f"--config={partner}", f"repo-{verb}", path)
        case ["ls"]:
            # After the loss of all servers, the release that was live then stays until its database is back.
            identifier = output(*AS_POSTGRES, *psql("-c", IDENTIFIER, sockets=settings["sockets"]))
            info = pgbackrest_output(*pgbackrest, f"--stanza={settings['stanza']}", "--output=json", "info")
            if problem := problem_of_bucket(json.loads(info, strict=False)[0], int(identifier)):
                sys.exit(problem)
            call_pgbackrest(*pgbackrest, "repo-ls", "releases")
        case ["live", file_name]:
            index = io.BytesIO(pgbackrest_output(*pgbackrest, "repo-get", f"releases/{file_name}").encode())
            put_file(*pgbackrest, "repo-put", f"releases/{file_name.rsplit('-', 1)[0]}.json", content=index)
        case ["put", file_name]:
            put_file(*pgbackrest, "repo-put", f"releases/{file_name}", content=sys.stdin.buffer)
        case ["get" | "rm" as verb, file_name]:
            call_pgbackrest(*pgbackrest, f"repo-{verb}", f"releases/{file_name}")
        case _:
            sys.exit("usage: keep put|get|rm|live NAME, keep ls, or with a partner keep partner ls|get NAME")


def problem_of_bucket(info: Document, identifier: int) -> str:
    """Returns why the bucket is not that of the database with this system identifier, or an empty string."""
    # The last database is the current database. The others are those of lost servers, which may have returned.
    if info["db"] and info["db"][-1]["system-id"] == identifier:
        return ""
    # pgBackRest succeeds also when it cannot read a repository.
    if any(part["status"]["code"] == UNREADABLE for part in (info, *info["repo"])):
        return "the bucket does not answer, or cannot be read"
    return "the bucket has no backups of this database"
