"""A request as one readable line, from the JSON that load balancer, web server and local proxy each log. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from colonnade.onhost.lib.log_lines import BALANCER, LOCAL_PROXY, WEB_SERVER, Line

Record = dict[str, Any]
# HAProxy's words for a value that is not set, and for the first two letters of an ordinary termination state.
UNSET = ("", "-", "<NOSRV>")
# HAProxy's name for the server of a request that its cache has answered.
CACHE = "<CACHE>"
ORDINARY_STATES = ("", "--", "LR")
LABELS = "ms app= client= worker= cache=hit state= retries= cause= agent= id="


@dataclass(frozen=True, slots=True)
class Request:
    """A field is empty if no line of the request has it."""

    status: int
    method: str
    host: str
    path: str
    milliseconds: int
    app: str
    client: str
    worker: str
    cache: str
    """`hit` if a load balancer has answered from its page cache."""
    state: str
    """HAProxy's termination state, if the request did not end as usual."""
    retries: str
    cause: str
    id: str
    agent: str = ""

    def __str__(self) -> str:
        words = [str(self.status), self.method, self.host + self.path, f"{self.milliseconds} ms"]
        for name in ("app", "client", "worker", "cache", "state", "retries", "cause", "agent", "id"):
            if value := getattr(self, name):
                words.append(f'{name}="{value}"' if " " in value else f"{name}={value}")
        return " ".join(filter(None, words))


def request_record(line: Line) -> Record | None:
    """Returns the fields of a proxy's line about a request, and None for every other line."""
    if line.unit not in (BALANCER, WEB_SERVER, LOCAL_PROXY) or not line.message.startswith("{"):
        return None
    try:
        record: Record = json.loads(line.message)
    except ValueError:
        return None
    return record if isinstance(record.get("status"), int) else None


def merged_request(records: Sequence[Record]) -> Request:
    """Returns the request that these records describe. Its status and time are those nearest to the visitor."""
    web = [record for record in reversed(records) if "seconds" in record]
    proxies = [record for record in reversed(records) if str(record.get("frontend")).startswith("app-")]
    balancers = [record for record in records if "tls" in record]
    outermost = (*balancers, *web, *proxies, *records)[0]
    # HAProxy logs -1 when it has sent no status.
    statuses = [record["status"] for record in (*balancers, *web, *proxies) if record["status"] > 0]
    states = (_field("state", [record])[:2] for record in (*proxies, *balancers))
    return Request(
        status=statuses[0] if statuses else outermost["status"],
        method=_field("method", records),
        host=_field("host", [*web, *balancers]),
        path=_field("path", [*web, *balancers]),
        milliseconds=outermost.get("total_ms", round(outermost.get("seconds", 0) * 1000)),
        app=_field("app", [*web, *balancers]) or _field("frontend", proxies).removeprefix("app-"),
        client=_field("client", [*web, *balancers]),
        worker=worker_of(web[0]) if web else _field("server", proxies),
        cache="hit" if _field("server", balancers) == CACHE else "",
        state=next((state for state in states if state not in ORDINARY_STATES), ""),
        retries=_field("retries", [record for record in records if record.get("retries") != "0"]),
        cause=_field("cause", records) or _field("refusal", web),
        id=_field("id", records),
        agent=_field("agent", web),
    )


def worker_of(record: Record) -> str:
    """Returns the worker that a web server or a local proxy has asked, such as `app1-2b`, or nothing."""
    is_proxy = str(record.get("frontend")).startswith("app-")
    name = str(record.get("server" if is_proxy else "worker", "")).partition(" ")[0]
    return "" if name in UNSET else name


def logged_word(text: str) -> str:
    """Returns a word that the access log has for each request whose readable line has this text, or nothing."""
    words = (word for word in re.findall(r"[A-Za-z0-9_-]+", text) if not word.isdigit() and word not in LABELS)
    return max(words, key=len, default="")


def _field(name: str, records: Sequence[Record]) -> str:
    return next((str(record[name]) for record in records if record.get(name, "") not in UNSET), "")
