"""Which critical alerts the monitors have now. Without a monitor that answers there are none."""

from __future__ import annotations

import math
import shlex
from collections.abc import Iterable

from colonnade.dashboard.snapshot import Alert
from colonnade.dashboard.sources.prometheus import ALERTS, alerts
from colonnade.dashboard.sources.ssh import curl
from colonnade.model.layout import Layout
from colonnade.model.rules import Severity
from colonnade.model.site import Role
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


async def critical_alerts(layout: Layout, fleet: Fleet, within: float = math.inf) -> tuple[str, ...]:
    """Those whose cause began at most so many seconds ago, by the monitor's own clock."""

    async def read(remote: Remote) -> list[str]:
        command = f"date +%s; {curl(layout, remote.server, (ALERTS,))}"
        _, output, _ = await remote.run(f"/bin/sh -c {shlex.quote(command)}")
        now, _, answer = output.decode(errors="replace").partition("\n")
        return recent_critical(alerts(answer) or (), float(now or 0) - within)

    monitors = [server.name for server in layout.with_role(Role.MONITOR) if server.name in fleet.remotes]
    answers, _ = await fleet.run_on(read, monitors)
    return tuple(sorted({text for answer in answers.values() for text in answer}))


def recent_critical(alerts: Iterable[Alert], since: float) -> list[str]:
    return [f"{a.name}: {a.summary}" for a in alerts if a.severity == Severity.CRITICAL and a.since > since]
