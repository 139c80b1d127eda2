"""On the primary of an app's Valkey: makes a replica the primary, and loses no write.

Sentinel alone would promote a replica while this server still takes writes, and demote this server 8 s later.
"""

from __future__ import annotations

import re
import time

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.valkey import ask, ask_sentinel, has_begun_failover

CATCH_UP_SECONDS, FAILOVER_SECONDS = 3, 11
# Each proxy leaves a paused primary after two checks. From then on, new connections wait there for the next primary.
PROXIES_LEAVE_SECONDS = 1.2


def hand_over_caches(address: str, apps: list[str]) -> None:
    """Hands over each app whose primary is at `address`. Raises Failed after it has tried all."""
    if problems := [problem for app in apps if (problem := _hand_over(address, app))]:
        raise Failed("; ".join(problems))


def _hand_over(address: str, app: str) -> str:
    """Returns what has failed, or nothing."""
    old = _primary(app)
    if old[:1] != [address]:
        return ""
    try:
        # The pause ends by itself if this step does not get to its end.
        ask(app, "CLIENT", "PAUSE", "20000", "WRITE")
        paused, deadline = ask(app, "INFO", "replication"), time.monotonic() + CATCH_UP_SECONDS
        time.sleep(PROXIES_LEAVE_SECONDS)
        # If a replica stays behind, Sentinel prefers another.
        while is_replica_behind(paused, ask(app, "INFO", "replication")) and time.monotonic() < deadline:
            time.sleep(0.1)
        # Once its replicas have left, this server would answer NOREPLICAS.
        ask(app, "CLIENT", "KILL", "USER", app)
        if not has_begun_failover(answer := ask_sentinel("FAILOVER", app)):
            return f"{app}: {answer.strip() or 'Sentinel does not answer'}"
        deadline = time.monotonic() + FAILOVER_SECONDS
        while (new := _primary(app)) in ([], old):
            if time.monotonic() > deadline:
                return f"{app}: Sentinel promotes no replica"
            time.sleep(0.1)
        # Clients repeat a command whose connection has ended, but not a command that a replica has refused.
        ask(app, commands=f"MULTI\nCLIENT KILL TYPE normal\nREPLICAOF {' '.join(new)}\nEXEC\n")
        return ""
    finally:
        ask(app, "CLIENT", "UNPAUSE")


def is_replica_behind(paused: str, now: str) -> bool:
    """Returns whether a replica lacks writes from before the pause. Both texts are the primary's INFO replication."""
    written = re.search(r"^master_repl_offset:(\d+)", paused, re.MULTILINE)
    offsets = re.findall(r"^slave\d+:.*state=online.*offset=(\d+)", now, re.MULTILINE)
    return written is not None and any(int(offset) < int(written[1]) for offset in offsets)


def _primary(app: str) -> list[str]:
    """Returns the primary's address and port. Empty if Sentinel does not answer."""
    return ask_sentinel("GET-PRIMARY-ADDR-BY-NAME", app).split()
