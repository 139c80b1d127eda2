"""The path that one request took, from the logs of every hop that saw its id."""

from __future__ import annotations

import json
import re
import ssl
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import starmap
from math import inf
from time import perf_counter
from typing import Any
from urllib.parse import urlsplit

from colonnade.components.haproxy.api import RECENT
from colonnade.errors import UserError
from colonnade.model.site import Role, Server, Site
from colonnade.observe import developer_logs, logs
from colonnade.observe.https import Answer, get
from colonnade.onhost.lib.log_lines import parsed as parsed_line
from colonnade.onhost.lib.log_requests import CACHE
from colonnade.remote.clock import Ago, Moment, server_time
from colonnade.remote.connection import KeyRemote, Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait
from colonnade.spec.edge import percent_encoded

TIMEOUT = 30.0
# nginx writes its buffer within 0.25 s; a busy server may take longer.
LOG_SECONDS = 3.0
# Seconds by which a server's clock may be ahead of the operator's.
RECENTLY = 120.0
# HAProxy logs this when it has answered a request itself.
NO_SERVER = "<NOSRV>"


@dataclass(frozen=True)
class Hop:
    """One stop of the request: where, what it chose next, and its time in milliseconds."""

    place: str
    name: str
    detail: str
    milliseconds: float | None = None


@dataclass(frozen=True)
class Trace:
    url: str
    status: int
    request_id: str
    hops: tuple[Hop, ...]


async def trace(site: Site, fleet: Fleet, url: str, ca_cert: str, headers: Mapping[str, str]) -> Trace:
    """Makes one request and follows its id through the logs of balancers, web servers and local proxies."""
    addresses, host, path = _target(site, url)
    started = perf_counter()
    address, status, request_id = await _get(addresses, host, path, ca_cert, headers)
    total = (perf_counter() - started) * 1000
    # A request that a load balancer cannot parse gets no ID.
    request_records = await _wait_for_records(site, fleet, request_id) if request_id else []
    first = Hop("address", address, f"{status}, as the client saw it", round(total, 1))
    return Trace(url, status, request_id, (first, *hops(request_records)))


def _target(site: Site, url: str) -> tuple[tuple[str, ...], str, str]:
    """Splits a URL into (addresses, host, path).

    A host name of the site stands for all its addresses, whatever DNS says. The URL may be as `logs` prints it:
    without a scheme, and decoded.
    """
    first = url.partition("/")[0]
    if not re.match(r"(\w+:)?//", url):
        is_host = bool(first) and (first in site.addresses or ("." in first and site.answers_to(first)))
        url = f"https://{url}" if is_host else f"https://{site.domain}/{url.lstrip('/')}"
    parts = urlsplit(url)
    host = parts.hostname or site.domain
    if host not in site.addresses and not site.answers_to(host):
        raise UserError(url, f"{host} is not a host name of this site", f"try https://{site.domain}{parts.path or '/'}")
    addresses = (host,) if host in site.addresses else site.addresses
    return addresses, host, percent_encoded((parts.path or "/") + (f"?{parts.query}" if parts.query else ""))


async def _get(
    addresses: tuple[str, ...], host: str, path: str, ca_cert: str, headers: Mapping[str, str]
) -> tuple[str, int, str]:
    """Requests the page. Returns the first address that answers, the status, and the request's id."""
    *others, last = addresses
    context = ssl.create_default_context(cadata=ca_cert)
    for address in others:
        with suppress(OSError, TimeoutError):
            return address, *_status_and_id(await get(address, host, path, context, TIMEOUT, headers=headers, most=inf))
    try:
        return last, *_status_and_id(await get(last, host, path, context, TIMEOUT, headers=headers, most=inf))
    except (OSError, TimeoutError) as error:
        raise UserError(last, f"no answer: {error or 'timeout'}", "see colonnade status") from error


def _status_and_id(answer: Answer) -> tuple[int, str]:
    return answer.status, answer.headers.get("x-request-id", "")


async def _wait_for_records(site: Site, fleet: Fleet, request_id: str) -> list[dict[str, Any]]:
    """Polls until all hops have logged the request or the time is up, and returns its log records."""
    since, wait = Ago(RECENTLY), Wait(LOG_SECONDS, 0.2)
    while True:
        request_records = await records(site, fleet, request_id, since)
        if is_complete(request_records) or not await wait.pause():
            return request_records


def is_complete(records: list[dict[str, Any]]) -> bool:
    """Returns whether both the load balancer and the web server that it chose have logged the request."""
    logged = {NO_SERVER, CACHE, *(record["at"] for record in records if "app_seconds" in record)}
    return any(record.get("frontend") == "https" and record["server"] in logged for record in records)


async def records(site: Site, fleet: Fleet, request_id: str, since: Moment) -> list[dict[str, Any]]:
    """Returns the log records of load balancers and web servers with this request id, each with its server."""
    names = [s.name for s in site.servers if s.roles & {Role.LB, Role.WEB} and s.name in fleet.remotes]

    async def search_logs(remote: Remote) -> list[dict[str, Any]]:
        read = developer_logs.request_messages if isinstance(remote, KeyRemote) else _request_messages
        messages = await read(remote, request_id, await server_time(remote, since))
        return [{**record, "at": remote.server.name} for record in parsed("\n".join(messages))]

    answers, _ = await fleet.run_on(search_logs, names)
    return [record for answer in answers.values() for record in answer]


async def _request_messages(remote: Remote, request_id: str, since: float) -> list[str]:
    """Returns what the server's journals and log files have with the id."""
    server = remote.server
    messages = [(await remote.run(search(server, request_id, since))).text]
    for reader in logs.file_readers(server, ("*",)):
        _, output, _ = await remote.run(f"{reader} --since=@{since:.3f} --grep={request_id}")
        messages += [line.message for raw in output.splitlines() if (line := parsed_line(server.name, raw))]
    return messages


def search(server: Server, request_id: str, since: float) -> str:
    """Prints the server's log lines with the id. A balancer has most of its own in memory, not in the journal."""
    journal = f"journalctl --since=@{since:.0f} --namespace='*' -o cat --no-pager -g {request_id}"
    if not server.has(Role.LB):
        return journal
    return f'sh -c "{journal}; {RECENT} | grep -F {request_id}"'


def parsed(output: str) -> list[dict[str, Any]]:
    """Parses the JSON lines, each once.

    A load balancer has its line about a failure in its memory and in its journal.
    """
    return [document for line in dict.fromkeys(output.splitlines()) if (document := _document(line))]


def _document(line: str) -> dict[str, Any] | None:
    """Parses a line as a JSON object, or returns None. An application's own lines may begin like JSON and be none."""
    try:
        document = json.loads(line) if line.startswith("{") else None
    except ValueError:
        return None
    return document if isinstance(document, dict) else None


def hops(records: list[dict[str, Any]]) -> tuple[Hop, ...]:
    """Returns the request's hops in order: load balancer, web server, and app server with its worker."""
    balancers = [record for record in records if record.get("frontend") == "https"]
    web_servers = [record for record in records if "app_seconds" in record]
    # An endpoint has a line of its own only after an error or a retry.
    workers = {record["at"]: record["worker"].split() for record in web_servers if record.get("worker")} | {
        record["at"]: [record[field] for field in ("server", "queue_ms", "connect_ms", "response_ms")]
        for record in records
        if str(record.get("frontend", "")).startswith("app-")
    }
    return (
        *map(_balancer_hop, balancers),
        *map(_web_server_hop, web_servers),
        *starmap(_app_server_hop, workers.values()),
    )


def _balancer_hop(record: dict[str, Any]) -> Hop:
    detail = "answered from its page cache" if record["server"] == CACHE else f"chose {record['server']}"
    return Hop("balancer", record["at"], detail, float(record["total_ms"]))


def _web_server_hop(record: dict[str, Any]) -> Hop:
    detail = "asked the application" if record["app_seconds"] else "answered from its own files"
    return Hop("web server", record["at"], detail, float(record["seconds"]) * 1000)


def _app_server_hop(member: str, queue_ms: str, connect_ms: str, response_ms: str) -> Hop:
    if member == NO_SERVER:
        return Hop("app server", "none", "no worker took the request")
    server, _, worker = member.rpartition("-")
    detail = f"worker {worker}, waited {queue_ms} ms, connected in {connect_ms} ms"
    return Hop("app server", server, detail, float(response_ms))
