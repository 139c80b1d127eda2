"""What `status` says of a database server: its role, whether it follows the primary, and whether a write commits."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import Any

from colonnade.components.patroni import corruption
from colonnade.components.patroni.configuration import ASYNCHRONOUS_LAG, rest_url
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.components.shared.postgres.replication import with_progress
from colonnade.model.layout import Layout
from colonnade.model.postgres import Postgres
from colonnade.model.probe import (
    CURL_TIMED_OUT,
    NO_ANSWER,
    NO_FACTS,
    TIMED_OUT,
    Output,
    Probe,
    ProbeFacts,
    Reading,
    Result,
    Status,
)
from colonnade.model.scripts import shell_script, sql_script
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.database_volume import NOT_MOUNTED
from colonnade.onhost.lib.patroni import ELECTION_FILE
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.programs.patroni import forks
from colonnade.onhost.steps.patroni_probe import question

UNIT = "patroni.service"
PROGRESS = "/etc/colonnade/patroni/progress"
VOLUME = "/etc/colonnade/patroni/volume"
# `apply` probes a server before it installs these programs.
PRINT_PROGRESS = f"[ ! -x {PROGRESS} ] || {PROGRESS}"
WHY_NOT_RUNNING = f"if [ ! -x {VOLUME} ] || {VOLUME} check 2>&1; then {PRINT_PROGRESS}; fi"
REPLICAS = sql_script("components/patroni", "confirming-replicas")
COMMIT = "SELECT 'committed' FROM pg_logical_emit_message(true, 'colonnade', 'status')"
KILLED = 137
END = "end"
RECENT_FORKS = f"[ ! -d {forks.FOLDER} ] || find {forks.FOLDER} -name summary -mtime -7 -exec cat {{}} +"
# `heal` writes the file every few seconds, but not while etcd is silent.
WHY_NO_ELECTION = f"find {ELECTION_FILE} -newermt '-20 seconds' -exec cat {{}} + 2>/dev/null || true; echo; echo {END}"


def try_commit(postgres: Postgres) -> str:
    """Returns the shell script with which the probe tests a commit."""
    psql = f"{AS_POSTGRES} {postgres.bin}/psql -AtqX -h {SOCKETS}"
    return shell_script(
        "components/patroni", "try-commit", DATA=postgres.data, PSQL=psql, REPLICAS=REPLICAS, COMMIT=COMMIT
    )


def read_member(output: Output) -> Result:
    """Returns a member's state from `GET /patroni`, and a line of progress while its PostgreSQL does not run."""
    if output.code in (TIMED_OUT, CURL_TIMED_OUT):
        return Status.UNKNOWN, "patroni does not answer in time", NO_FACTS
    answer, _, rest = output.text.partition("\n")
    if rest.startswith(NOT_MOUNTED):
        return Status.DOWN, rest.strip(), NO_FACTS
    progress = rest.strip() or None
    try:
        member = json.loads(answer)
    except ValueError:
        return Status.DOWN, progress or "patroni does not answer", ProbeFacts(progress=progress)
    facts = _member_facts(member)
    if member.get("state") != "running":
        return Status.DOWN, progress or f"{facts.role}, {member.get('state')}", replace(facts, progress=progress)
    if facts.role == "primary":
        senders = {sender["application_name"]: sender["state"] for sender in member.get("replication", ())}
        return Status.OK, "primary", replace(facts, senders=senders)
    if facts.replication != "streaming":
        return Status.DOWN, f"{facts.role}, receives no WAL", with_progress(facts)
    return Status.OK, f"{facts.role}, streaming" + (", never promoted" if facts.promotion else ""), facts


def _member_facts(member: dict[str, Any]) -> ProbeFacts:
    role = "primary" if member.get("role") in ("primary", "master") else str(member.get("role", "unknown"))
    xlog = member.get("xlog", {})
    wal = str(xlog.get("location", xlog.get("replayed_location", "?")))
    return ProbeFacts(
        role=role,
        replication=None if role == "primary" else str(member.get("replication_state", "none")),
        promotion="never" if member.get("tags", {}).get("nofailover") else None,
        wal=int(wal) if wal.isdigit() else None,
        # The JSON has `wal` also where it is not known.
        details={"timeline": str(member.get("timeline", "?")), "wal": wal},
    )


def read_commit(needs_replica: bool, output: Output) -> Result:
    """Returns the probe's result for the test commit: whether writes succeed, hang, fail or lack a replica."""
    words = output.text.split()
    if not words:
        return Status.UNKNOWN, NO_ANSWER, NO_FACTS
    if output.code in (TIMED_OUT, KILLED):
        if "unconfirmed" in words:
            return Status.DOWN, "writes hang: no replica confirms commits", NO_FACTS
        return Status.DEGRADED, "writes hang or are slow: a commit takes more than 2 s", NO_FACTS
    if output.code:
        return Status.DOWN, f"writes fail: {output.text.strip().splitlines()[-1]}", NO_FACTS
    if needs_replica and "asynchronous" in words:
        return Status.DEGRADED, "commits are on this server only", ProbeFacts(serves="alone")
    # What commits is the primary, also while its Patroni is too busy to say so.
    return Status.OK, "", ProbeFacts(role="primary") if "committed" in words else NO_FACTS


def read_promotion(server: str, output: Output) -> Result:
    """Returns whether the member's lag blocks its promotion. `GET /cluster` has it also without a primary."""
    if output.code:
        return Status.UNKNOWN, "patroni does not say how far it is behind", NO_FACTS
    lag = next((member.get("lag") for member in json.loads(output.text)["members"] if member["name"] == server), None)
    if isinstance(lag, int) and lag > ASYNCHRONOUS_LAG:
        text = f"{format_size(lag, 'MB')} behind, which blocks its promotion; without a primary: colonnade recover"
        return Status.DEGRADED, text, NO_FACTS
    return Status.OK, "", NO_FACTS


def read_forks(output: Output) -> Result:
    """Returns the commits that this member has given up. They do not lower the verdict, since the site is whole."""
    lines = output.text.splitlines()
    if lines[-1:] != [END]:
        return Status.UNKNOWN, f"{forks.FOLDER} cannot be read", NO_FACTS
    return Status.OK, "", ProbeFacts(given_up=tuple(lines[:-1]) or None)


def read_election(output: Output) -> Result:
    """Returns the reason for which no primary is elected, as the member has written it down."""
    lines = output.text.splitlines()
    if lines[-1:] != [END]:
        return Status.UNKNOWN, NO_ANSWER, NO_FACTS
    reason = " ".join(lines[:-1]).strip()
    return Status.DEGRADED if reason else Status.OK, reason, NO_FACTS


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    ca, url = layout.certificate("postgres", server).ca_path, rest_url(server)
    yield Probe("patroni", UNIT, question(f"{url}/patroni", ca, 2, unless_running=WHY_NOT_RUNNING), read_member)
    yield corruption.PROBE
    has_replicas = len(layout.with_role(Role.DB)) > 1
    is_asynchronous = layout.site.option(PatroniOptions).durability == "none"
    needs_replica = has_replicas and not is_asynchronous
    read = partial(read_commit, needs_replica)
    yield Probe("patroni", "commits", try_commit(layout.postgres), read, reads_timeouts=True)
    if has_replicas:
        yield Probe("patroni", "forks", f"{RECENT_FORKS} && echo {END}", read_forks)
        yield Probe("patroni", "election", WHY_NO_ELECTION, read_election)
    if has_replicas and is_asynchronous:
        yield Probe("patroni", "promotion", question(f"{url}/cluster", ca, 2), partial(read_promotion, server.name))


def promotable(readings: tuple[Reading, ...]) -> bool:
    return not any(reading.facts.promotion for reading in readings)


def role_of(readings: tuple[Reading, ...]) -> str:
    """Returns "primary" or the replica's replication state, or an empty string without a healthy reading."""
    for reading in readings:
        if reading.name == UNIT and reading.status is Status.OK:
            return "primary" if reading.facts.role == "primary" else reading.facts.replication or ""
    return ""


def is_unknown(readings: tuple[Reading, ...]) -> bool:
    return any(reading.name == UNIT and reading.status is Status.UNKNOWN for reading in readings)
