"""What is wrong with the attached volume of a database server. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.apply.preflight.facts import ServerFacts
from colonnade.components.patroni.api import UNIT as PATRONI
from colonnade.model.finding import Finding
from colonnade.model.postgres import first_postgres
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.database_volume import HOME, hint_for, mounts_above, problem_of


def volume_findings(server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Yields errors for a volume that is missing, and for a new database whose volume is mounted too far down.

    Patroni renames and deletes the data folder, and copies of the database lie beside that folder.
    """
    if not server.has(Role.DB):
        return
    if mount := server_facts.missing_mount:
        yield Finding("error", server.name, problem_of(mount), hint_for(mount))
    if PATRONI not in server_facts.actual.manifest["units"]:
        facts = server_facts.actual.facts
        data = first_postgres([facts.postgres_version, facts.debian_postgres]).data
        for mount in mounts_above(data, server_facts.database_mounts):
            text = f"has a volume at {mount}, and the database also needs the folders beside that one"
            yield Finding("error", server.name, text, f"mount the volume at {HOME}")
