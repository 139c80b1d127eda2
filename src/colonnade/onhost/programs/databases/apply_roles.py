"""apply-roles [again]: runs roles.sql on the primary. A replica waits until it has replicated the result.

This holds if the primary changes meanwhile. With `again`, the primary runs the file even if it has run before.
"""

import subprocess
import sys
import time
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.postgres import psql

# The last line of roles.sql sets this comment to a fingerprint of the file.
COMMENT = "SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'postgres'"


class Settings(TypedDict):
    roles: str
    sockets: str


def main(again: str = "") -> int:
    settings: Settings = read_settings()
    command = ("runuser", "-u", "postgres", "--", *psql(sockets=settings["sockets"]))
    with open(settings["roles"], "rb") as file:
        roles = file.read()
    for _ in range(120):
        in_recovery = answer(command, "SELECT pg_is_in_recovery()")
        is_done = roles.endswith(f"COMMENT ON DATABASE postgres IS '{answer(command, COMMENT)}';\n".encode())
        if in_recovery == "f" and (again == "again" or not is_done):
            return subprocess.run([*command, "-f", "-"], input=roles).returncode
        if in_recovery and is_done:
            return 0
        time.sleep(0.5)
    sys.exit(f"no primary has run {settings['roles']} within a minute")


def answer(command: tuple[str, ...], query: str) -> str:
    """Returns the result of a query, or nothing while PostgreSQL does not answer."""
    with suppress(subprocess.SubprocessError):
        return output_of(*command, "-c", query).strip()
    return ""
