"""Runs the app's `collect` command on one app server, and adds the files that it makes to the release.

The command has no database, no cache and no secret. Its output is cached on this computer. The static folder goes to
the web servers and to every app server, and all other files join the app's own.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath

from colonnade.build import source_tree as tree
from colonnade.build import static_files as static
from colonnade.build import uploads
from colonnade.build.archive import Member
from colonnade.build.bundle import Bundle
from colonnade.build.failed_output import shown
from colonnade.build.layer import layer
from colonnade.build.writable import with_writable
from colonnade.components.app.api import collect_unit
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Server
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps.collect import Collected, collect_static, remove_collected
from colonnade.operations.deploy.files.kept_output import KeptOutput
from colonnade.operations.deploy.servers.server_steps import QUICK, AppServers, in_time
from colonnade.remote.agent import ask
from colonnade.remote.waiting import waiting_for

LIMIT = 600
"""Seconds; a large site's stylesheets take minutes."""
MOST = 500 << 20
"""Bytes. Every release that servers keep may have as many."""
HINT = "it runs on an app server as the app's user, without secrets, database, cache or network"
HINTS = (
    (
        ("Read-only file system", "Permission denied"),
        "it may write only to the app's folder and to /tmp",
    ),
    (
        ("Connection refused",),
        "it has no database, cache or queue. If it is Django's checks that ask for one, add --skip-checks",
    ),
)
"""What to try, by what the command printed."""

Ship = Callable[[Bundle, Server], Awaitable[None]]


@dataclass(frozen=True)
class Collection:
    servers: AppServers
    log: Log
    cache: Path
    ship: Ship
    """Brings what is built so far to one server."""
    again: bool = False
    """Runs it whatever is kept."""

    async def run(self, bundle: Bundle) -> Bundle:
        """Returns the bundle with what `collect` made.

        An earlier output serves if nothing has changed that the command reads.
        """
        app = self.servers.app
        if app.collect is None:
            return bundle
        kept = KeptOutput(app, bundle, self.cache)
        path = None if self.again else kept.find()
        if path is None:
            server = self.servers.apps[0]
            await self.ship(bundle, server)
            self.log(f"{server.name} runs collect: {app.collect}")
            with waiting_for(server_lines(self.log), server.name, "collect"):
                path = await self._collect(server, bundle.release, kept)
        return completed(app, bundle, path)

    async def _collect(self, server: Server, release: str, kept: KeptOutput) -> Path:
        """Runs `collect` on the server, caches its output and returns the folder. Always cleans the server up."""
        app = self.servers.app
        remote, within = self.servers.fleet.remotes[server.name], LIMIT + QUICK
        work = ask(remote, collect_static, app.name, release, collect_unit(app, release), LIMIT, MOST)
        answer = await in_time(server, "collect", within, work)
        try:
            require_success(app, server, answer)
            return await asyncio.to_thread(kept.add, await self._fetch(server), answer["opened"])
        finally:
            await in_time(server, "collect", within, ask(remote, remove_collected, app.name))

    async def _fetch(self, server: Server) -> bytes:
        status, archive, error = await self.servers.read_collected(server)
        if status:
            hint = "if a link leads to files that are not shipped, add a line like !node_modules/ to .colonnadeignore"
            raise UserError(
                server.name, "the collected files could not be read", hint, detail=error.decode(errors="replace")
            )
        return archive


def require_success(app: App, server: Server, answer: Collected) -> None:
    """Raises UserError if `collect` failed or made too much. No server has lost its release by then."""
    where, printed = f"apps.{app.spec_name}.collect", answer["printed"]
    if answer["bytes"] > MOST:
        problem = f"it made more than {format_size(MOST)} on {server.name}, and was ended"
        raise UserError(where, problem, "check that it copies no uploads, sources or packages", detail=printed)
    if answer["done"]:
        return
    hint = next((hint for words, hint in HINTS if any(word in printed for word in words)), HINT)
    problem, detail = f"failed on {server.name}: {app.collect}", shown(printed.splitlines())
    raise UserError(where, problem, hint, detail=detail)


def completed(app: App, bundle: Bundle, output: Path) -> Bundle:
    """Adds the output of `collect` to the bundle. On app servers the static folder links to the web servers' layer."""
    (source,) = bundle.of("app")
    others = tuple(layer for layer in bundle.layers if layer.kind != "app")
    # The links to the uploads and the disk stay, whatever the command has put in their place.
    members = overlaid(overlaid(source.members, _written(output / "beside")), uploads.linked(app, ()))
    if app.static:
        assets = layer("static", static.served(static.files(app, output, tree.read(output, ()))))
        folder = PurePosixPath(app.static)
        link = Member(folder.as_posix(), b"", target=f"{'../' * len(folder.parts)}{assets.name}")
        members, others = overlaid(members, (link,)), (*others, assets)
    return replace(bundle, layers=(layer("app", with_writable(app, members), own=app.python), *others))


def _written(folder: Path) -> tuple[Member, ...]:
    """Returns the files and empty folders that the command has made."""
    if not folder.is_dir():
        return ()
    empty = (path for path in folder.rglob("*") if path.is_dir() and not any(path.iterdir()))
    return (*tree.read(folder, ()), *(Member(path.relative_to(folder).as_posix(), b"", folder=True) for path in empty))


def overlaid(members: Iterable[Member], upper: Sequence[Member]) -> tuple[Member, ...]:
    """Returns the upper members, and the members that are neither at, above nor below the path of an upper member."""
    names = {member.name for member in upper}
    taken = names | {folder for name in names for folder in _folders(name)}
    kept = (member for member in members if member.name not in taken and names.isdisjoint(_folders(member.name)))
    return (*kept, *upper)


def _folders(name: str) -> Iterator[str]:
    while name := name.rpartition("/")[0]:
        yield name
