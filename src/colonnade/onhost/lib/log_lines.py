"""A line of a journal, and its form in journalctl's JSON."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass

# Priorities, as syslog has them.
ERROR, WARNING, INFO = 3, 4, 6
COLOURS = re.compile(r"\x1b\[[0-9;]*m")
MARK = "COLONNADE_MARK"
# The units that log requests.
BALANCER, WEB_SERVER, LOCAL_PROXY = "haproxy", "nginx", "colonnade-endpoints"


@dataclass(frozen=True, slots=True)
class Line:
    """One entry of a server's journal."""

    time: float
    """Seconds since 1970, by that server's clock."""
    server: str
    unit: str
    priority: int
    """As syslog has it: 0 emergency … 3 error, 4 warning, 6 information, 7 debug."""
    message: str
    cursor: str = ""
    """Where to go on reading after this line."""
    process: str = ""
    """The ID of the process that wrote it."""
    is_mark: bool = False
    """Stands for no entry. It only says how far a search has read."""

    @property
    def plain(self) -> str:
        """Returns the message without its colours."""
        return COLOURS.sub("", self.message)


def parsed(server: str, raw: bytes) -> Line | None:
    """Parses a line of journalctl's JSON. Returns None if it is no JSON."""
    try:
        entry = json.loads(raw)
    except ValueError:
        return None
    unit = entry.get("UNIT") or entry.get("_SYSTEMD_UNIT") or entry.get("SYSLOG_IDENTIFIER") or ""
    return Line(
        time=int(entry["__REALTIME_TIMESTAMP"]) / 1e6,
        server=server,
        unit=str(unit).removesuffix(".service"),
        priority=int(entry.get("PRIORITY", INFO)),
        message=_text(entry.get("MESSAGE")),
        cursor=str(entry["__CURSOR"]),
        process=str(entry.get("_PID", "")),
        is_mark=MARK in entry,
    )


def journal_entry(line: Line) -> dict[str, object]:
    """Returns the fields from which `parsed` makes the line."""
    position: dict[str, object] = {"__REALTIME_TIMESTAMP": round(line.time * 1e6), "__CURSOR": line.cursor}
    if line.is_mark:
        return {**position, MARK: 1}
    return {**position, "UNIT": line.unit, "PRIORITY": line.priority, "MESSAGE": line.message, "_PID": line.process}


def _text(message: object) -> str:
    """Returns a journal's message as text.

    journalctl writes what is not UTF-8 as a list of bytes, and what is too long as null.
    """
    if isinstance(message, list):
        return bytes(message).decode(errors="replace")
    return "" if message is None else str(message)
