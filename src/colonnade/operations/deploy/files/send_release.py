"""Sends a bundle to all servers at once. Each gets the layers of its roles, and only the files that it lacks."""

from __future__ import annotations

import asyncio
import hashlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from colonnade.build.bundle import Bundle
from colonnade.build.layer import Layer
from colonnade.components.app.api import account
from colonnade.errors import UserError
from colonnade.model.progress import TransferProgress
from colonnade.model.site import Role, Server
from colonnade.onhost.steps.layers import PYTHON
from colonnade.onhost.steps.receive_layers import fill_layer, find_missing_files, find_unknown_groups
from colonnade.onhost.steps.release import add_release
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.remote.agent import send
from colonnade.remote.waiting import wait_for_all

# Seconds in which nothing more arrives: a server unpacks while it receives, and flushes its disk at the end.
STALLED = 300.0


@dataclass(frozen=True)
class Shipment:
    servers: AppServers
    bundle: Bundle
    record: dict[str, Any]
    """Who, when and what, kept with the release."""
    scratch: Path
    on_progress: TransferProgress
    state: AppState
    _packed: dict[str, asyncio.Task[Path]] = field(default_factory=dict)
    """Servers that lack the same get the same archive."""

    async def run(self, only: tuple[Server, ...] = ()) -> None:
        await wait_for_all(self._send_to(server) for server in only or self.servers.all)

    async def _send_to(self, server: Server) -> None:
        """Sends the server the files that it lacks, then adds the release there."""
        layers = self._layers(server)
        lacking = await self._lacking(server, layers)
        python = next((layer.name for layer in layers if layer.kind == PYTHON), "")
        # The interpreter comes first: it compiles the other layers.
        needed = sorted((layer for layer in layers if layer.name in lacking), key=lambda layer: layer.kind != PYTHON)
        archives = [await self._pack(layer, lacking[layer.name]) for layer in needed]
        on_sent = self._counting(server, archives)
        for layer, archive in zip(needed, archives, strict=True):
            await self._fill(server, layer, python, archive, on_sent)
        parts = {layer.kind: layer.name for layer in layers}
        await self.servers.on(server, add_release, self.bundle.release, parts, self.record)

    async def _lacking(self, server: Server, layers: Iterable[Layer]) -> dict[str, list[str]]:
        """Returns the keys of the missing files by layer.

        Sends only the new parts of the list of files, which may have megabytes.
        """
        groups = {layer.name: layer.groups for layer in layers}
        group_names = {name: [*groups[name]] for name in groups}
        unknown = await self.servers.waiting(STALLED).on(server, find_unknown_groups, group_names)
        if not unknown:
            return {}
        new = {group: groups[name][group] for name in unknown for group in unknown[name]}
        names = {name: [*groups[name]] for name in unknown}
        return await self.servers.waiting(STALLED).on(server, find_missing_files, names, new)

    def _layers(self, server: Server) -> list[Layer]:
        """Returns the layers for a server.

        Raises UserError if the release was built for app servers of another kind.
        """
        state = next(state for state in self.state.all if state.server == server)
        layers = self.bundle.of(*kinds(server, collects=self.servers.app.collect is not None))
        fitting = [layer for layer in layers if layer.fits(state.python, state.machine)]
        if {layer.kind for layer in layers} - {layer.kind for layer in fitting}:
            problem = f"has Python {state.python} on {state.machine}, and the release was built for others"
            hint = "colonnade plan, which tells this computer what servers have; then colonnade deploy"
            raise UserError(server.name, f"{problem}; nothing was changed", hint)
        return fitting

    def _counting(self, server: Server, archives: Iterable[Path]) -> Callable[[int], None]:
        """Returns a callback that adds up the bytes sent, and reports the server's progress."""
        has, total = 0, sum(archive.stat().st_size for archive in archives)

        def piece(size: int) -> None:
            nonlocal has
            has += size
            self.on_progress(server.name, has, total)

        return piece

    async def _fill(
        self, server: Server, layer: Layer, python: str, archive: Path, on_sent: Callable[[int], None]
    ) -> None:
        """Sends the archive into the layer on the server. Raises if the transfer stalls."""
        remote, app = self.servers.fleet.remotes[server.name], self.servers.app.name
        # Static files are for every visitor, and nginx has to read them.
        group = None if layer.kind == "static" else account(app)
        loop = asyncio.get_running_loop()

        def on_piece(size: int) -> None:
            deadline.reschedule(loop.time() + STALLED)
            on_sent(size)

        try:
            async with asyncio.timeout(STALLED) as deadline:
                await send(remote, archive, on_piece, fill_layer, app, layer.name, layer.kind, group, python)
        except TimeoutError as error:
            text = f"the transfer has made no progress for {STALLED:.0f} s"
            raise UserError(server.name, text, "deploy again when its network and disk are healthy") from error

    async def _pack(self, layer: Layer, keys: list[str]) -> Path:
        """Returns an archive of the layer's files `keys`. Servers that lack the same files share one archive."""
        name = f"{layer.name}-{hashlib.sha256(' '.join(keys).encode()).hexdigest()[:16]}.tar.gz"
        if name not in self._packed:
            work = asyncio.to_thread(layer.pack, self.scratch / name, keys)
            self._packed[name] = asyncio.create_task(work)
        return await self._packed[name]


def kinds(server: Server, *, collects: bool) -> tuple[str, ...]:
    """Returns the kinds of layers that a server gets.

    App servers need collected files too: the app's folder links to them.
    """
    apps = ("app", "site", PYTHON, "root") if server.has(Role.APP) else ()
    return (*apps, *(("static",) if server.has(Role.WEB) or collects else ()))
