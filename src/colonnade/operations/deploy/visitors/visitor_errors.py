"""Names the errors that visitors get after `deploy`, `rollback`, `restart` and `apply`. errors_verdict.py decides.

The errors are a warning, and change no exit status: the change is live, and something else may have caused them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from time import monotonic

from colonnade.model.app import App
from colonnade.model.plurals import counted
from colonnade.model.progress import Log, server_lines
from colonnade.observe.visitors.errors_verdict import (
    LONGEST,
    LOOK_EVERY,
    FailingPage,
    Periods,
    failing_pages,
    has_seen_enough,
)
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.deploy.visitors.visitor_log import VisitorLog
from colonnade.remote.waiting import Wait, waiting_for

MOST_PAGES = 3
REMEDIES = {
    "deploy": "if the release is at fault: colonnade rollback --app {app}",
    "apply": "if a setting is at fault, correct it and apply again",
    "rollback": "the older release may not fit the migrated database or the present variables",
}


@dataclass
class AppVisitors:
    """What the visitors of one app have got so far."""

    log: VisitorLog
    periods: Periods


async def read_visitors(all_servers: Iterable[AppServers]) -> list[AppVisitors]:
    """Reads what the visitors of each app got in the last minute. Later errors are compared with these."""
    logs = [VisitorLog(servers) for servers in all_servers]
    return [AppVisitors(log, Periods(await log.read())) for log in logs]


async def report_errors(all_visitors: Sequence[AppVisitors], verb: str, log: Log) -> None:
    """Observes the visitors for a few seconds after a command's last change, and logs the pages that fail."""
    for visitors in all_visitors:
        # The command may have repaired a web server, or given it its log.
        visitors.log.unreadable.clear()
        visitors.periods = replace(visitors.periods, during=await visitors.log.read())
    wait = Wait(LONGEST, LOOK_EVERY)
    started = monotonic()
    with waiting_for(server_lines(log), verb, "visitors' requests, to report new errors"):
        while pending := _unfinished(all_visitors, monotonic() - started):
            await wait.pause()
            for visitors in pending:
                after = [*visitors.periods.after, *await visitors.log.read()]
                visitors.periods = replace(visitors.periods, after=after)
    for visitors in all_visitors:
        app = visitors.log.servers.app
        if visitors.log.failure:
            log(f"{app.spec_name}: could not read what visitors get: {visitors.log.failure}")
        for line in error_lines(app, failing_pages(visitors.periods), verb):
            log(line)


def error_lines(app: App, pages: Sequence[FailingPage], verb: str) -> Iterator[str]:
    """Yields a warning for the pages with new errors, and a plain line for the pages that failed before too."""
    for page in pages[:MOST_PAGES]:
        if page.is_new:
            yield f"warning: visitors of {app.spec_name} get new errors: {page.describe(verb)}"
        else:
            yield f"visitors of {app.spec_name} still get errors: {page.describe(verb)}"
    if len(pages) > MOST_PAGES:
        yield f"  and on {counted(len(pages) - MOST_PAGES, 'more page')}"
    if pages:
        yield f"  try: colonnade logs --app {app.spec_name} --level error"
    if verb in REMEDIES and any(page.is_new for page in pages):
        yield f"  {REMEDIES[verb].format(app=app.spec_name)}"


def _unfinished(all_visitors: Iterable[AppVisitors], seconds: float) -> list[AppVisitors]:
    readable = (visitors for visitors in all_visitors if not visitors.log.failure)
    return [visitors for visitors in readable if not has_seen_enough(visitors.periods, seconds)]
