"""What the folder of uploaded files costs, beside the disk of the same server in the same run.

On the lab of the spec, which must run. Files are written on one app server and read on another one.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterable, Iterator
from pathlib import Path

from bench import file_times
from bench.command import colonnade
from bench.lab_site import why_not
from bench.row import Row, skipped
from colonnade.cli.common.session import open_session
from colonnade.components.uploads.api import uploads_unit
from colonnade.errors import UserError
from colonnade.model.site import Role, Server, Site, apps_with_uploads
from colonnade.remote.fleet import open_fleet

LOCAL = "/var/tmp/colonnade-bench"  # noqa: S108 - the sandbox has one of its own
NAMES = {
    "create": "create 20 kB, flush, rename",
    "cold": "read 20 kB, written on another server",
    "warm": "read 20 kB again",
    "write": "write 200 MB",
    "read": "read 200 MB, written on another server",
    "list": "list 10,000 files with their sizes",
}


def uploaded(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped("uploaded files", why)
        return
    site = open_session(spec, "lab").site
    apps = apps_with_uploads(site)
    if not apps:
        yield skipped("uploaded files", 'no app has uploads = "media"')
        return
    app, (first, second, *_) = apps[0], site.with_role(Role.APP)
    assert app.uploads
    folder = f"{app.uploads.path}/colonnade-bench"
    try:
        yield from _compared(spec, folder, first.name, second.name)
        memory = asyncio.run(_memory(site, first, uploads_unit(app)))
        yield Row("  memory of the mount afterwards", f"{memory / 1e6:.0f} MB")
    except UserError as error:
        yield skipped("uploaded files", f"{error.problem}; try: {error.hint}")
    finally:
        _run(spec, first.name, "rm", "-rf", folder)


def _compared(spec: Path, folder: str, first: str, second: str) -> Iterator[Row]:
    program = Path(file_times.__file__).read_text()

    def times(server: str, verb: str, place: str) -> dict[str, float]:
        found: dict[str, float] = json.loads(_run(spec, server, "python3", "-c", program, verb, place))
        return found

    # The local files go with their command.
    both = f"{program}\n    print(json.dumps(read(Path(sys.argv[2]))))"
    lines = _run(spec, first, "python3", "-c", both, "write", LOCAL).splitlines()
    local = json.loads(lines[0]) | json.loads(lines[1])
    shared = times(first, "write", folder) | times(second, "read", folder)
    for key, name in NAMES.items():
        ratio = f"{shared[key] / local[key]:.1f} times the disk's"
        yield Row(name, f"{ratio}: {shared[key] * 1000:.1f} ms to {local[key] * 1000:.1f} ms")


async def _memory(site: Site, server: Server, unit: str) -> int:
    """Bytes of its processes, without the kernel's copies of files."""
    processes = f"$(grep -l {unit} /proc/[0-9]*/cgroup | sed 's/cgroup$/status/')"
    async with open_fleet([server], site.access) as fleet:
        sum_up = f"awk '/^RssAnon/ {{sum += $2}} END {{print sum}}' {processes}"
        _, output, _ = await fleet.remotes[server.name].run(sum_up)
        return int(output) * 1024


def _run(spec: Path, server: str, *command: str) -> str:
    done = colonnade("exec", "-f", str(spec), "-e", "lab", "--on", server, "--", *command)
    if done.code:
        raise UserError(server, done.errors.strip(), "see colonnade status")
    return done.output
