"""Sets up a site and its rival in a temporary lab, and compares them."""

from __future__ import annotations

import asyncio
import os
import resource
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path

import aiohttp

from bench.command import colonnade
from bench.lab_site import await_serving, primary_of
from bench.real_page import turns
from bench.real_page.figures import AIMS, RIVALS, SHARES, cache_rows, comparison_rows
from bench.real_page.overload import overload, overload_rows
from bench.real_page.project import add_page_cache, require_command, write_project
from bench.real_page.rival import start_rival, with_rival
from bench.real_page.visitors import Entrance
from bench.row import Row, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.errors import UserError
from colonnade.lab import nspawn

TARGET = "a real page"
NOTES = "runuser -u postgres -- psql -At -d web -c 'SELECT text FROM tracker_note'"


def compared(spec: Path, sizes: Iterable[int] = tuple(AIMS)) -> Iterable[Row]:
    """`sizes` are numbers of servers."""
    if os.geteuid() != 0:
        yield skipped(TARGET, "the lab needs root")
        return
    for servers in sizes:
        with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
            own_spec = write_project(Path(folder), servers)
            try:
                yield from measure(start_site(own_spec))
            except UserError as error:
                yield Row(TARGET, f"failed: {error} {error.detail.strip()[-500:]}", ok=False)
            except (aiohttp.ClientError, TimeoutError) as error:
                yield Row(TARGET, f"failed: a request got no answer: {error!r}", ok=False)
            finally:
                colonnade("lab", "down", "-f", str(own_spec))


def start_site(spec: Path) -> Session:
    """Returns when the site serves, and has the app's data."""
    require_command("lab", "up", "-f", str(spec))
    require_command("exec", "-f", str(spec), "-e", "lab", "--", "python", "-m", "tracker.prepare")
    if not await_serving(spec):
        raise UserError("lab up", "the site does not serve")
    return open_session(spec, "lab")


def measure(session: Session) -> Iterator[Row]:
    """Raises UserError for a wrong page or a lost write."""
    rivals, spec = start_rival(session), with_rival(session)
    domain, ca_cert = session.site.domain, session.vault.ca_cert
    site = turns.Setup(Entrance(domain, session.site.addresses[0], ca_cert), spec.all[: len(rivals)])
    rival = turns.Setup(Entrance(domain, rivals[0].address, ca_cert), rivals)
    result, notes = asyncio.run(turns.compare(site, rival))
    for database, acknowledged in zip((spec.named(primary_of(session)), rivals[-1]), notes, strict=True):
        if lost := acknowledged - set(nspawn.run_script(spec, database, NOTES).split()):
            raise UserError(database.name, f"its database lacks {len(lost)} of {len(acknowledged)} acknowledged notes")
    yield from comparison_rows(result)
    # A hit ends in the load balancer, so further servers change nothing.
    if result.servers == 1:
        add_page_cache(session.loaded.path)
        require_command("apply", "-f", str(session.loaded.path), "-e", "lab", "--yes")
        yield from cache_rows(*asyncio.run(turns.compare_cache(site, SHARES[0] * result.capacity)))
    # Each open request has a connection.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    # The rival's turn comes last of all, because its workers may stay busy for minutes.
    yield from overload_rows(asyncio.run(overload(site)), asyncio.run(overload(rival)), RIVALS[result.servers])
