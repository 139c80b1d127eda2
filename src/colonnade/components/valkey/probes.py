"""What `status` says of Valkey and its Sentinels."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from colonnade.components.valkey.instance import unit
from colonnade.model.layout import Layout
from colonnade.model.plurals import counted
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Reading, Result, Status
from colonnade.model.site import Server
from colonnade.onhost.lib.valkey import ASK, ASK_SENTINEL


def read_server(app: str, several: bool, output: Output) -> Result:
    """Reads `INFO replication` of the app's Valkey. The text names the app where the site has several apps."""
    status, text, facts = _read_replication_info(output)
    return status, f"{text} ({app})" if several else text, replace(facts, app=app)


def _read_replication_info(output: Output) -> Result:
    """Returns the probe's result for Valkey's replication info: its role, and its replicas or its link."""
    info = dict(line.split(":", 1) for line in output.text.splitlines() if ":" in line)
    role = info.get("role", "").strip()
    if not role:
        return Status.DOWN, "valkey does not answer", NO_FACTS
    if role == "master":
        replicas = info.get("connected_slaves", "0").strip()
        alone = "alone" if replicas == "0" and "min_slaves_good_slaves" not in info else None
        refuses = ", refuses writes" if info.get("min_slaves_good_slaves", "").strip() == "0" else ""
        return (
            Status.OK,
            "primary, keeps the only copy" if alone else f"primary with {counted(int(replicas), 'replica')}{refuses}",
            ProbeFacts(role="primary", serves=alone, details={"replicas": replicas}),
        )
    linked = info.get("master_link_status", "").strip() == "up"
    facts = ProbeFacts(role="replica", details={"primary": info.get("master_host", "").strip()})
    return (Status.OK if linked else Status.DEGRADED), "replica" if linked else "replica without its primary", facts


def read_sentinel(output: Output) -> Result:
    answers = "PONG" in output.text
    return (Status.OK, "healthy", NO_FACTS) if answers else (Status.DOWN, "sentinel does not answer", NO_FACTS)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields a probe of each app's Valkey, and a probe of Sentinel."""
    several = len(layout.site.apps) > 1
    for app in layout.site.apps:
        read = partial(read_server, app.name, several)
        yield Probe("valkey", unit(app), f"{ASK} {app.name} INFO replication", read)
    if not layout.site.has_one_server:
        yield Probe("valkey", "valkey-sentinel.service", f"{ASK_SENTINEL} PING", read_sentinel)


def primaries_on(readings: Iterable[Reading]) -> tuple[str, ...]:
    """Returns the apps whose cache has its primary on the server of these readings."""
    all_facts = (reading.facts for reading in readings if reading.component == "valkey")
    return tuple(facts.app or "" for facts in all_facts if facts.role == "primary")
