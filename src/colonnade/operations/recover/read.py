"""Asks the servers what `recover` must know. A question without an answer is an error, never a no."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from colonnade.components.etcd import api as etcd
from colonnade.components.etcd.api import HEALTH_URL
from colonnade.components.patroni import api as patroni
from colonnade.components.patroni.api import POSTGRES_PORT, PRINT_PROGRESS, REST_PORT, rest_url
from colonnade.components.pgbackrest.api import REPOSITORY, STANZA
from colonnade.errors import UserError
from colonnade.model.layout import Layout
from colonnade.model.probe import TIMED_OUT
from colonnade.model.recovery import LOST, UNFINISHED_RECOVERY
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.database_volume import require_volume
from colonnade.onhost.lib.patroni import STAMP_FILE, STAMPS
from colonnade.onhost.steps.patroni_keys import read_patroni_keys
from colonnade.onhost.steps.patroni_probe import question, run_with_patroni
from colonnade.operations.recover.state import Cluster, Member, State, Voter
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

SECONDS = 30
METRICS_URL = HEALTH_URL.replace("health", "metrics")
COMMITTED, HAS_LEADER = "etcd_server_proposals_committed_total", "etcd_server_has_leader"
ARCHIVE_INFO = f"{REPOSITORY}/archive/{STANZA}/archive.info"


async def read_state(layout: Layout, fleet: Fleet, lost: Collection[str]) -> State:
    site = layout.site

    async def read(remote: Remote) -> dict[str, str]:
        return await _answers(remote, _questions(layout, remote.server))

    async def read_keys(remote: Remote) -> dict[str, str] | None:
        return await ask(remote, read_patroni_keys, patroni.cluster_settings(layout, remote.server))

    databases = fleet.reached(site.with_role(Role.DB))
    # Such a server would seem to have no data, although it may have the latest commits.
    await fleet.run_or_raise(lambda remote: ask(remote, require_volume), databases)
    # First, because a stamp reaches etcd after the disk.
    seen = await fleet.run_or_raise(read_keys, databases)
    keys = next((values for name in databases if (values := seen[name]) is not None), None)
    answers = await fleet.run_or_raise(read)
    voters = [_voter(s.name, answers[s.name]) for s in site.with_role(Role.ETCD) if s.name in answers]
    members = {s.name: answers[s.name] for s in site.with_role(Role.DB) if s.name in answers}
    serving = {name for name in answers if name not in lost}
    return State(
        tuple(voters),
        tuple(_member(name, answer, (keys or {}).get(STAMPS + name, "")) for name, answer in members.items()),
        None if keys is None else _cluster(keys),
        len(site.with_role(Role.ETCD)) // 2 + 1,
        len(site.with_role(Role.DB)),
        tuple(name for name in outvoted(site, serving) if not answers[name]["exempt"]),
        await _compare_etcd(site, fleet, [voter.name for voter in voters if voter.has_quorum]),
    )


async def _compare_etcd(site: Site, fleet: Fleet, names: list[str]) -> etcd.Comparison:
    if not names:
        return etcd.Comparison()
    questions = {"hashes": etcd.hashes_command({name: etcd.client_url(site.by_name[name]) for name in names})}
    answers = await fleet.run_or_raise(lambda remote: _answers(remote, questions), names[:1])
    return etcd.compare_hashes(answers[names[0]]["hashes"])


def outvoted(site: Site, serving: Collection[str]) -> list[str]:
    """Returns the servers that stop serving because too few others are left.

    A load balancer that reaches no other server gives up its addresses. Sentinel needs a majority.
    """
    caches = [server.name for server in site.with_role(Role.CACHE)]
    left = [name for name in caches if name in serving]
    names = left if 2 * len(left) <= len(caches) else []
    if len(serving) == 1 < len(site.servers):
        names += [server.name for server in site.with_role(Role.LB) if server.name in serving]
    return sorted(set(names))


async def still_running(site: Site, fleet: Fleet, names: Iterable[str]) -> list[str]:
    """Returns the servers whose PostgreSQL, Patroni or etcd accepts connections from a server of the fleet."""
    questions = {
        name: "; ".join(
            f"timeout 2 bash --norc -c ': </dev/tcp/{site.by_name[name].address}/{port}' "
            f"2>/dev/null && echo {port}; true"
            for port in (POSTGRES_PORT, REST_PORT, etcd.PEER_PORT)
        )
        for name in names
    }
    answers = await fleet.run_or_raise(lambda remote: _answers(remote, questions))
    return [name for name in questions if any(answer[name] for answer in answers.values())]


async def _answers(remote: Remote, questions: Mapping[str, str]) -> dict[str, str]:
    """Runs the named commands on the server, and returns each one's output. Raises if one times out."""
    outputs = await ask(remote, run_with_patroni, list(questions.values()), SECONDS) if questions else []
    if any(code == TIMED_OUT for code, _ in outputs):
        raise UserError(remote.server.name, f"does not answer within {SECONDS} s", "run the command again")
    return {name: text.strip() for name, (_, text) in zip(questions, outputs, strict=True)}


def _questions(layout: Layout, server: Server) -> dict[str, str]:
    """Returns the shell commands that read the server's state, by name."""
    questions = {"exempt": f"[ ! -e {LOST} ] || echo yes"}
    if server.has(Role.ETCD):
        questions |= {
            "etcd data": f"[ ! -d {etcd.DATA}/member ] || echo yes",
            "etcd configured": f"[ ! -e {etcd.JOIN} ] || echo yes",
            "etcd unit": _unit_state("etcd"),
            "etcd health": f"curl -s -m 5 {HEALTH_URL}",
            "etcd metrics": f"curl -s -m 5 {METRICS_URL} | grep -E '^({COMMITTED}|{HAS_LEADER}) '",
        }
    if server.has(Role.DB):
        ca = layout.certificate("postgres", server).ca_path
        questions |= {
            "data": f"[ ! -e {layout.postgres.data}/global/pg_control ] || echo yes",
            "unit": _unit_state("patroni"),
            "member": question(f"{rest_url(server)}/patroni", ca, 10),
            "progress": PRINT_PROGRESS,
            "repository": f"[ ! -e {ARCHIVE_INFO} ] || echo yes",
            "held": f"[ ! -e {UNFINISHED_RECOVERY} ] || echo yes",
            "configured": f"[ ! -e {patroni.CONFIG} ] || echo yes",
            "stamp": f"cat {layout.postgres.data}/{STAMP_FILE} 2>/dev/null",
        }
    return questions


def _unit_state(unit: str) -> str:
    """Returns a command that prints a unit's state and job.

    A unit whose start waits for another unit is inactive too, but has a job.
    """
    return f"systemctl is-active {unit}; systemctl show -P Job {unit}"


def _voter(name: str, answer: Mapping[str, str]) -> Voter:
    metrics = dict(line.split() for line in answer["etcd metrics"].splitlines())
    return Voter(
        name,
        has_data=bool(answer["etcd data"]),
        is_started=not answer["etcd configured"] or answer["etcd unit"] not in ("inactive", "failed"),
        has_quorum=str(_json(answer["etcd health"]).get("health")).lower() == "true",
        index=int(float(metrics.get(COMMITTED, 0))),
        hears_leader=metrics.get(HAS_LEADER) == "1",
    )


def _member(name: str, answer: Mapping[str, str], stamp_in_etcd: str) -> Member:
    member = _json(answer["member"])
    return Member(
        name,
        has_data=bool(answer["data"]),
        # A blank server has no Patroni that could be started: that is for `apply`.
        is_started=not answer["configured"] or answer["unit"] not in ("inactive", "failed"),
        role=member["role"] if member.get("state") == "running" else "",
        is_confirming=any(
            sender["state"] == "streaming" and sender["sync_state"] in ("sync", "quorum")
            for sender in member.get("replication", ())
        ),
        progress=answer["progress"],
        is_configured=bool(answer["configured"]),
        has_repository=bool(answer["repository"]),
        is_held=bool(answer["held"]),
        has_current_disk=stamp_in_etcd.isdigit()
        and answer["stamp"].isdigit()
        and int(answer["stamp"]) >= int(stamp_in_etcd),
    )


def _cluster(keys: Mapping[str, str]) -> Cluster:
    sync, status, config = (_json(keys.get(name, "")) for name in ("sync", "status", "config"))
    return Cluster(
        last_primary=sync.get("leader") or "",
        confirming=frozenset(filter(None, (sync.get("sync_standby") or "").split(","))),
        quorum=sync.get("quorum") or 0,
        position=status.get("optime") or 0,
        is_strict=bool(config.get("synchronous_mode") and config.get("synchronous_mode_strict")),
        is_paused=bool(config.get("pause")),
    )


def _json(text: str) -> dict[str, Any]:
    """Parses a JSON object. Returns an empty dictionary for invalid JSON."""
    try:
        return dict(json.loads(text))
    except ValueError:
        return {}
