"""Makes the file system of an app's uploads, once for the site, and gives it its size."""

from __future__ import annotations

import json
import os
import secrets
import shlex
import subprocess
import sys
from typing import TypedDict

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.postgres_client import Client

PLACES = {"postgres": "the database", "s3": "a bucket"}


class Settings(TypedDict):
    juicefs: str
    metadata: str
    keys: str | None
    storage: str
    options: dict[str, str | int]


def main(path: str) -> None:
    settings: Settings = read_settings(path)
    client = Client(settings["metadata"])
    client.execute("BEGIN")
    # The app servers begin together, and two would make the same tables. Held until this program ends.
    client.execute("SELECT pg_advisory_xact_lock(20)")
    # In a bucket the name is a folder: a site that is built anew must not write into the old one's.
    volume = present_volume(client) or {"Name": f"uploads-{secrets.token_hex(4)}", "Storage": settings["storage"]}
    if volume["Storage"] != settings["storage"]:
        sys.exit(
            f"the uploaded files are in {PLACES[volume['Storage']]} and stay there: change uploads in the spec back"
        )
    options = [word for name, value in settings["options"].items() for word in (f"--{name}", str(value))]
    words = [settings["juicefs"], "format", "--storage", volume["Storage"], "--block-size", "1M", *options]
    subprocess.run([*words, settings["metadata"], volume["Name"]], env=environment(settings["keys"]), check=True)


def present_volume(client: Client) -> Document | None:
    """Returns JuiceFS's settings from the database, or None if the file system was never formatted."""
    if client.execute("SELECT to_regclass('jfs_setting')").fetchone()[0] is None:
        return None
    row = client.execute("SELECT value FROM jfs_setting WHERE name = 'format'").fetchone()
    return json.loads(row[0]) if row else None


def environment(keys: str | None) -> dict[str, str]:
    """Returns this program's environment with the variables of the file, if there is a file."""
    if not keys:
        return dict(os.environ)
    with open(keys) as file:
        return os.environ | dict(word.split("=", 1) for word in shlex.split(file.read(), comments=True))
