"""Saves each app's live release beside the backups, so that a site can serve it after losing all servers."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.build.archive import extract
from colonnade.build.bundle import Bundle
from colonnade.build.layer import Layer, layer_from_entries
from colonnade.components.pgbackrest.api import KEEP
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.onhost.steps.layers import FOLDER, KEY
from colonnade.operations.deploy.saved.release_terms import first_saved
from colonnade.remote.connection import KeyRemote, Remote
from colonnade.remote.throttled import repeat_throttled

LAYER = ("kind", "name", "entries", "python", "machine")
"""What the index says of each layer."""


@dataclass(frozen=True)
class ReleaseStore:
    """Writes releases to the backup bucket and reads them, through a database server."""

    remote: Remote
    scratch: Path
    keep: str = KEEP
    """The program on the server."""

    async def save(self, app: str, bundle: Bundle, kept: Collection[str] = ()) -> None:
        """Saves a release in the bucket as the live one.

        Sends only the layers that are missing, and deletes what neither this release nor a `kept` release needs.

        Raises UserError when the bucket has backups of another database: that one's release may still be needed.
        """
        there = await self._names()
        for layer in bundle.layers:
            if (name := f"{app}-{layer.name}") not in there:
                path = await asyncio.to_thread(layer.pack, self.scratch / name, [*layer.sizes])
                await self._put(name, path)
        index = self.scratch / f"{app}.json"
        index.write_text(json.dumps(_index(bundle)))
        await self._put(index.name, index)
        index_name = ".".join([f"{app}-{bundle.release}", *(layer.name for layer in bundle.layers), "json"])
        # A takeover reads from the time of this file when the release had been migrated.
        if index_name not in there:
            await self._put(index_name, index)
        for name in unneeded(app, there | {index_name}, {bundle.release, *kept}):
            await self._keep("rm", name)

    async def choose(self, app: str, release: str) -> None:
        """Makes a release that was saved earlier the live one. Raises UserError if the bucket does not have it."""
        name = next((name for name in await self._names() if name.startswith(f"{app}-{release}.")), None)
        if name is None or (await self._keep("live", name))[0]:
            hint = "check that release's commit out, then colonnade deploy"
            raise UserError(release, "the bucket has another release, which a restore or a takeover would start", hint)

    async def _names(self) -> set[str]:
        """Returns the names of the files in the store."""
        status, output, errors = await self._keep("ls")
        if status:
            problem, hint = errors.decode(errors="replace").strip(), "colonnade status, then deploy again"
            if "no backups of this database" in problem:
                hint = "only if these servers replace a site that is lost: colonnade restore --from-nothing"
            raise UserError(self.remote.server.name, problem, hint)
        return set(output.decode().split())

    async def load(self, app: str) -> Bundle | None:
        """Fetches the app's saved release. Returns None if the app was never deployed."""
        problem, hint = "the saved releases cannot be read", f"colonnade deploy --app {app}"
        if f"{app}.json" not in (await self.remote.require(f"{self.keep} ls", problem, hint=hint)).decode().split():
            return None
        index = json.loads(await self.remote.require(f"{self.keep} get {app}.json", problem, hint=hint))
        _require_plain_names(app, index)
        layers = [await self._layer(app, layer) for layer in index["layers"]]
        return Bundle(index["release"], tuple(layers), index["revision"], tuple(index["requirements"]))

    async def _layer(self, app: str, layer: dict[str, Any]) -> Layer:
        """Downloads and unpacks a saved layer."""
        name = f"{app}-{layer['name']}"
        archive, folder = self.scratch / name, self.scratch / f"{name}.files"
        status, errors = await self.remote.save(f"{self.keep} get {name}", archive, lambda size: None)
        if status:
            detail = errors.decode(errors="replace")
            raise UserError(self.remote.server.name, f"{name} cannot be read from the backups", detail=detail)
        await asyncio.to_thread(extract, archive, folder)
        python, machine = layer.get("python", ""), layer.get("machine", "")
        return layer_from_entries(layer["kind"], layer["name"], layer["entries"], folder, python, machine)

    async def _put(self, name: str, path: Path) -> None:
        status, _, errors = await self._keep("put", name, path)
        if status:
            detail = errors.decode(errors="replace")
            raise UserError(self.remote.server.name, "the release could not be saved with the backups", detail=detail)

    async def _keep(self, verb: str, name: str = "", source: Path | None = None) -> tuple[int, bytes, bytes]:
        """Runs the program `keep` on the server, with `source` as its input. Returns status, output and errors."""
        if isinstance(self.remote, KeyRemote):
            return await self.remote.run_step(f"keep {verb}", name, source)
        words = f"{self.keep} {verb} {name}".rstrip()
        return await (self.remote.feed(words, b"", source, lambda size: None) if source else self.remote.run(words))


async def read_saved_at(remote: Remote, config: str, app: str, release: str) -> float:
    """Returns the Unix time at which the release was saved in the folder that this pgBackRest configuration names."""
    return first_saved(app, release, await read_file_times(remote, config))


async def read_file_times(remote: Remote, config: str) -> dict[str, float]:
    """Returns the Unix time of each file of the releases in the folder that this pgBackRest configuration names."""
    listing = f"{AS_POSTGRES} pgbackrest --config={config} repo-ls --output=json releases"
    files = json.loads(await repeat_throttled(lambda: remote.require(listing, "the saved releases cannot be listed")))
    return {name: file["time"] for name, file in files.items() if "time" in file}


def unneeded(app: str, names: Collection[str], releases: Collection[str]) -> set[str]:
    """Returns the app's files that none of the releases needs. A release's own index is APP-RELEASE.LAYER….json."""
    parts_of = {name: name.rpartition("-")[2].split(".") for name in names if name.rpartition("-")[0] == app}
    needed = {part for parts in parts_of.values() if parts[0] in releases for part in parts}
    return {name for name, parts in parts_of.items() if parts[0] not in needed}


def _require_plain_names(app: str, index: dict[str, Any]) -> None:
    """Refuses unusual names. They become paths and commands of root, and a deploy key may have written them."""
    names = (index["release"], *(layer[field] for layer in index["layers"] for field in ("name", "kind")))
    keys = (entry[1] for layer in index["layers"] for entry in layer["entries"] if entry[1] != FOLDER)
    if not (all(re.fullmatch(r"\w+", name) for name in names) and all(re.fullmatch(KEY, key) for key in keys)):
        raise UserError(app, "the saved release has names that no build gives", f"colonnade deploy --app {app}")


def _index(bundle: Bundle) -> dict[str, Any]:
    layers = [{name: getattr(layer, name) for name in LAYER} for layer in bundle.layers]
    fields = {"release": bundle.release, "revision": bundle.revision, "requirements": bundle.requirements}
    return {**fields, "layers": layers}
