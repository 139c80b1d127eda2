"""`colonnade logs --request ID`: the hops of one request, then what apps logged about it."""

from __future__ import annotations

import re
from dataclasses import asdict

from colonnade.cli.common.session import log, print_json
from colonnade.cli.output.logs import Writer, as_document
from colonnade.cli.output.terminal_text import visible
from colonnade.cli.trace import hop_line
from colonnade.errors import Exit, UserError
from colonnade.model.site import Access, Site
from colonnade.observe.request_logs import request_logs
from colonnade.remote.clock import Moment
from colonnade.remote.fleet import open_fleet


async def print_request(
    site: Site, access: Access, request: str, since: Moment, output: str, write: Writer, app: str = ""
) -> None:
    """Prints what the servers have logged about the request. A developer names the `app` to which `access` leads."""
    if not re.fullmatch(r"[0-9A-Za-z-]{8,64}", request):
        hint = "the site answers each request with one in its header X-Request-ID"
        raise UserError("--request", f"{request!r} is not a request ID", hint, exit_code=Exit.USAGE)
    async with open_fleet(site.servers, access) as fleet:
        for error in fleet.failures.values():
            log(f"{error.where}: {error.problem}")
        logs = await request_logs(site, fleet, request, since, app)
    if not logs.hops and not logs.entries:
        raise UserError(
            request, "no server has logged it", "balancers remember some 45,000 requests; --since looks back"
        )
    if output == "json":
        lines = [as_document(line) for entry in logs.entries for line in entry.lines]
        print_json({"version": 1, "request": request, "hops": [asdict(hop) for hop in logs.hops], "lines": lines})
        return
    if logs.request:
        print(visible(str(logs.request)))
    for hop in logs.hops:
        print(hop_line(hop))
    if len(logs.by_time) > 1:
        print(f"The worker logged {len(logs.by_time)} errors during this request. Some may belong to other requests.")
    write(logs.entries, None)
