"""Sets up a site and its rival in a temporary lab, and compares them."""

from __future__ import annotations

import asyncio
import os
import resource
import tempfile
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path

import aiohttp

from bench import pgbench
from bench.command import colonnade
from bench.lab_site import await_serving, primary_of
from bench.real_page import turns
from bench.real_page.figures import AIMS, SHARE, Comparison, cache_rows, comparison_rows
from bench.real_page.overload import RUNS, failures_during, overload, overload_rows
from bench.real_page.project import (
    NODE,
    add_other_apps,
    add_page_cache,
    choose_app,
    require_command,
    set_memory,
    write_project,
)
from bench.real_page.rival import ASGI, replace_workers, start_rival, with_rival
from bench.real_page.visitors import Entrance
from bench.row import Row, at_most, skipped
from bench.unit_weights import can_set_weights, preferred, unit_weights
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.errors import UserError
from colonnade.lab import nspawn

TARGET = "a real page"
OTHER_APPS = {"Starlette": ('asgi = "asgi_app:app"', ASGI), "Express": (f'command = "{NODE}"', NODE)}
"""The line of the spec, and the rival's command."""
NOTES = "runuser -u postgres -- psql -At -d web -c 'SELECT text FROM tracker_note'"


def compared(
    spec: Path, sizes: Iterable[int] = tuple(AIMS), memory: str | None = None, *, has_rival: bool = True
) -> Iterable[Row]:
    """`sizes` are numbers of servers. Without the rival, the site's overloads and its restart are measured."""
    if os.geteuid() != 0:
        yield skipped(TARGET, "the lab needs root")
        return
    for servers in sizes:
        with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
            own_spec = write_project(Path(folder), servers)
            if memory:
                set_memory(own_spec, memory)
            try:
                if has_rival:
                    add_other_apps(own_spec.parent)
                session = start_site(own_spec)
                yield Row(f"servers of {memory or '768M'}", "with weights" if can_set_weights() else "without weights")
                yield from measure(session) if has_rival else measure_overloads(session)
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
    rivals, path = start_rival(session), session.loaded.path
    site = _site(session)
    rival = turns.Setup(Entrance(session.site.domain, rivals[0].address, session.vault.ca_cert), rivals)
    yield from comparison_rows("Django", result := _compare(session, site, rival))
    ours, theirs = (usage.percent / result.servers for usage in asyncio.run(turns.usage_at_rest(site, rival)))
    yield Row("  at rest, % of one core on each server", f"{ours:.1f} against {theirs:.1f}")
    yield from pgbench.compared(path)
    # A hit ends in the load balancer, so further servers change nothing.
    if result.servers == 1:
        before = path.read_text()
        add_page_cache(path)
        require_command("apply", "-f", str(path), "-e", "lab", "--yes")
        yield from cache_rows(*asyncio.run(turns.compare_cache(site, SHARE * result.capacity)))
        path.write_text(before)
    for app, (line, command) in OTHER_APPS.items():
        choose_app(path, line)
        require_command("deploy", "-f", str(path), "-e", "lab", "--apply", "--yes")
        replace_workers(session, rivals, command)
        yield from comparison_rows(app, _compare(session, site, rival))


def _compare(session: Session, site: turns.Setup, rival: turns.Setup) -> Comparison:
    """Compares the app that both sides run now. Raises UserError if a side has lost a note."""
    spec = with_rival(session)
    with unit_weights(spec, spec.all), preferred():
        result, notes = asyncio.run(turns.compare(site, rival))
    for database, acknowledged in zip((spec.named(primary_of(session)), rival.machines[-1]), notes, strict=True):
        if lost := acknowledged - set(nspawn.run_script(spec, database, NOTES).split()):
            raise UserError(database.name, f"its database lacks {len(lost)} of {len(acknowledged)} acknowledged notes")
    return result


def measure_overloads(session: Session) -> Iterator[Row]:
    # Each open request has a connection.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    site = _site(session)
    primary = primary_of(session)
    with unit_weights(spec_of(session), site.machines), preferred():
        for has_handshakes in (False, True):
            runs = [asyncio.run(overload(site, has_handshakes=has_handshakes)) for _ in range(RUNS)]
            yield from overload_rows(runs, has_handshakes=has_handshakes)
    has_stayed = primary_of(session) == primary
    yield Row("  the primary", "has stayed" if has_stayed else "has moved", "stays", has_stayed)
    restart = partial(require_command, "restart", "-f", str(session.loaded.path), "-e", "lab")
    failed, sent = asyncio.run(failures_during(site, restart))
    yield at_most(f"  a restart under {turns.VISITORS} busy visitors", failed, 0, "failed", 0, f"of {sent}")


def _site(session: Session) -> turns.Setup:
    entrance = Entrance(session.site.domain, session.site.addresses[0], session.vault.ca_cert)
    return turns.Setup(entrance, spec_of(session).all[: len(session.site.servers)])
