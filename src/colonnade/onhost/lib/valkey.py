"""Asks Valkey and Sentinel on this server, through the two scripts that have their passwords."""

from __future__ import annotations

import os
import subprocess

ROOT = "/etc/colonnade/valkey"
ASK, ASK_SENTINEL = f"{ROOT}/ask", f"{ROOT}/ask-sentinel"


def ask(app: str, *words: str, commands: str = "") -> str:
    """Returns the answer of the app's Valkey to one command, or to the lines of `commands`. Empty without an answer."""
    return subprocess.run([ASK, app, *words], input=commands, stdout=subprocess.PIPE, text=True).stdout


def ask_sentinel(*words: str, host: str = "") -> str:
    """Returns the answer to `SENTINEL WORDS`, of this server or of `host`. Empty without an answer."""
    command, variables = [ASK_SENTINEL, "SENTINEL", *words], {**os.environ, "ASK_HOST": host}
    errors = subprocess.DEVNULL if host else None
    return subprocess.run(command, input="", stdout=subprocess.PIPE, stderr=errors, env=variables, text=True).stdout


def has_begun_failover(answer: str) -> bool:
    """Returns whether Sentinel's answer to FAILOVER says that a failover is under way."""
    return answer.startswith(("OK", "INPROG"))


def parse_instances(answer: str) -> list[dict[str, str]]:
    """Returns the fields of each Valkey in Sentinel's answer to PRIMARY or REPLICAS. An error has no instances."""
    lines, instances = answer.splitlines(), list[dict[str, str]]()
    for field, value in zip(lines[::2], lines[1::2], strict=False):
        if field == "name":
            instances.append({})
        if instances:
            instances[-1][field] = value
    return instances
