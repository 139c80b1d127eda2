"""`forget COUNT`: the Sentinel of this server forgets all others, and finds the COUNT members that remain."""

from __future__ import annotations

import sys
import time

from colonnade.onhost.lib.valkey import ask_sentinel, parse_instances
from colonnade.onhost.programs.valkey.settings import load_settings


def main(count: str) -> None:
    apps, members = load_settings()["apps"], int(count)
    for app in apps:
        if not (ask_sentinel("RESET", app) and ask_sentinel("SET", app, "quorum", str(members // 2 + 1))):
            sys.exit("Sentinel does not answer")
    # colonnade resets the next Sentinel when this Sentinel can take part in a failover again.
    for app in apps:
        for _ in range(60):
            has_quorum = ask_sentinel("CKQUORUM", app).startswith("OK")
            if has_quorum and len(parse_instances(ask_sentinel("REPLICAS", app))) >= members - 1:
                break
            time.sleep(0.5)
        else:
            sys.exit(f"{app}: Sentinel does not find all {members} members again")
