"""A server that is new gets the release that the others serve: from one of them, so that no computer need have it."""

from __future__ import annotations

import shlex

from colonnade.components.app.image_sandbox import adopt_image
from colonnade.components.app.sandbox import account, restrict_code
from colonnade.errors import UserError
from colonnade.model.plan import Change
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

ROOT = "/srv/colonnade"
# A release is a folder of links to layers: both travel.
PACK = """cd {root}/{app}
{{ for part in {parts} release.env release.json migrated irreversible; do
part=releases/{release}/$part
[ ! -e $part ] || echo $part
[ ! -L $part ] || readlink $part | sed 's,^../../,,'
done
}} | tar -I 'gzip -1' -cf - -T -"""
UNPACK = """set -e
cd {root}/{app}
mkdir -p layers releases/{release}
umask 077
rm -rf .arriving; mkdir -p .arriving/layers
tar -xpzf - -C .arriving
cd .arriving; {close}; cd ..
sync --file-system .
for layer in $(ls .arriving/layers); do [ -d layers/$layer ] || mv .arriving/layers/$layer layers/$layer; done
mv -f .arriving/releases/{release}/* releases/{release}; rm -rf .arriving"""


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
    app, parts = change.step["app"], " ".join(change.step["parts"])
    close = f"{restrict_code(account(app))}; {adopt_image(account(app))}"
    words = {"root": ROOT, "app": app, "release": change.step["release"], "close": close}
    give, take = (f"/bin/sh -c {shlex.quote(script.format(parts=parts, **words))}" for script in (PACK, UNPACK))
    async with source.connection.create_process(source.command(give), encoding=None) as packed:
        done = await target.connection.run(target.command(take), stdin=packed.stdout, encoding=None)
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
