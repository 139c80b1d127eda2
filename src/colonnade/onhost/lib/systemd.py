"""Asks systemd about units, and tells it about this program."""

from __future__ import annotations

import os

from colonnade.onhost.lib.commands import run


def unit_states(names: list[str]) -> dict[str, list[str]]:
    """Returns each unit's ActiveState, UnitFileState and ConditionResult."""
    keys = ("ActiveState", "UnitFileState", "ConditionResult")
    properties = shown_by_systemd(names, ",".join(keys))
    return {name: [values.get(key, "") for key in keys] for name, values in properties.items()}


def shown_by_systemd(names: list[str], properties: str) -> dict[str, dict[str, str]]:
    """Returns each unit's values of these properties, which are separated by commas."""
    if not names:
        return {}
    done = run(["systemctl", "show", "-p", f"Id,{properties}", *names])
    # One block for each name, in the order asked; an alias shows another Id, so the order decides.
    blocks = [dict(line.split("=", 1) for line in b.splitlines() if "=" in line) for b in done.stdout.split("\n\n")]
    return dict(zip(names, blocks, strict=False))


def notify(message: str = "READY=1") -> None:
    """Sends a message to systemd, if this program runs in a unit that listens for one."""
    # Here, not above: each `plan` sends this module.
    import socket

    if path := os.environ.get("NOTIFY_SOCKET"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.sendto(message.encode(), path.replace("@", "\0", 1) if path.startswith("@") else path)


def warn(message: str) -> None:
    """Writes a line to the journal with the priority `warning`."""
    print(f"<4>{message}", flush=True)


def notice(message: str) -> None:
    """Writes a line to the journal with the priority `notice`."""
    print(f"<5>{message}", flush=True)
