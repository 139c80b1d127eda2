"""A server that is new gets the release that the others serve: from one of them, so that no computer need have it."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.app.api import RELEASES, account, adopt_image, restrict_code
from colonnade.errors import UserError
from colonnade.model.plan import Change
from colonnade.model.scripts import shell_script
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


def pack_script(folder: str, release: str, parts: Iterable[str]) -> str:
    return shell_script("apply/new_servers", "pack-release", FOLDER=folder, RELEASE=release, PARTS=" ".join(parts))


def unpack_script(folder: str, release: str, restrict: str) -> str:
    return shell_script("apply/new_servers", "unpack-release", FOLDER=folder, RELEASE=release, RESTRICT=restrict)


async def copy_app_state(fleet: Fleet, change: Change) -> None:
    await (copy_release if change.step["op"] == "ship" else copy_state_files)(fleet, change)


async def copy_state_files(fleet: Fleet, change: Change) -> None:
    """Small text files, which the source may not have."""
    source, target = fleet.remotes[change.step["source"]], fleet.remotes[change.server]
    for path in change.step["paths"]:
        if text := await source.require(f"[ ! -e {path} ] || cat {path}", f"{path} cannot be read"):
            await target.require(f"cat >{path} && sync {path}", f"{path} cannot be written", text)


async def copy_release(fleet: Fleet, change: Change) -> None:
    await copy_files(fleet, change)
    await make_current(fleet.remotes[change.server], change.step["app"], change.step["release"])


async def copy_files(fleet: Fleet, change: Change) -> None:
    """UserError names the server that did not give or take it."""
    source, target = fleet.remotes[change.step["source"]], fleet.remotes[change.server]
    app, release = change.step["app"], change.step["release"]
    give = pack_script(f"{RELEASES}/{app}", release, change.step["parts"])
    take = unpack_script(f"{RELEASES}/{app}", release, f"{restrict_code(account(app))}; {adopt_image(account(app))}")
    async with source.connection.create_process(source.shell(give), encoding=None) as packed:
        done = await target.connection.run(target.shell(take), stdin=packed.stdout, encoding=None)
        error = await packed.stderr.read()
        await packed.wait_closed()
    if packed.exit_status or done.exit_status:
        name = change.step["source"] if packed.exit_status else change.server
        text = (error + (done.stderr if isinstance(done.stderr, bytes) else b"")).decode(errors="replace")
        raise UserError(name, f"{change.target} could not be copied", "run the command again", detail=text)


async def make_current(target: Remote, app: str, release: str) -> None:
    """As a deploy does it: the monitors learn which release is here."""
    answer = await ask(target, "release", op="point", app=app, links={"current": release})
    if "problem" in answer:
        raise UserError(target.server.name, answer["problem"], "apply again", detail=answer["detail"])
