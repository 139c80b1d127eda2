"""How long a worker takes to start in an image, beside the same program as a bundle.

The spec has both: two apps with the same `path`, one of them with a `dockerfile`. Their workers start in turns.
"""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Iterator
from statistics import median

from bench.row import Row, at_most, skipped
from colonnade.components.app.workers import port, unit
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Site
from colonnade.remote.connection import Remote, connect

TARGET = "start of a worker, image to bundle"
STARTS = 15
# On the server, so that SSH does not count. Seconds from the start to the first healthy answer, with or without TLS.
TIMED_START = """
import http.client, itertools, ssl, subprocess, sys, time
unit, address, host, path = sys.argv[1:]
context = ssl._create_unverified_context()
connections = http.client.HTTPConnection(address), http.client.HTTPSConnection(address, context=context)
subprocess.run(["systemctl", "stop", unit], check=True)
began = time.monotonic()
subprocess.run(["systemctl", "start", unit], check=True)
for connection in itertools.cycle(connections):
    try:
        connection.request("GET", path, headers={"Host": host})
        if connection.getresponse().status < 400:
            break
    except (OSError, http.client.HTTPException):
        time.sleep(0.005)
    connection.close()
print(time.monotonic() - began)
"""


def compared(site: Site) -> Iterator[Row]:
    """A row for each app with an image."""
    for image in (app for app in site.apps if app.image):
        bundle = next((app for app in site.apps if app.path == image.path and not app.image), None)
        if bundle is None:
            yield skipped(TARGET, f"add an app with the path of {image.name} and no image")
            continue
        in_image, as_bundle = asyncio.run(medians(site, (image, bundle)))
        remark = f"{in_image:.2f} s to {as_bundle:.2f} s, medians of {STARTS}"
        yield at_most(TARGET, in_image / as_bundle, 1, "times", remark=remark)


async def medians(site: Site, apps: tuple[App, ...]) -> list[float]:
    server = next(server for server in site.servers if server.has(Role.APP))
    async with connect(server, site.access) as remote:
        rounds = [[await _start(remote, site, app) for app in apps] for _ in range(STARTS)]
    return [median(seconds) for seconds in zip(*rounds, strict=True)]


async def _start(remote: Remote, site: Site, app: App) -> float:
    first_is_inactive, _, _ = await remote.run(f"systemctl is-active {unit(app, 1)}")
    generation = 1 if first_is_inactive else 0
    address = f"{remote.server.address}:{port(app, 1, generation)}"
    words = ("timeout", "60", "python3", "-c", TIMED_START, unit(app, 1, generation), address, site.host_of(app))
    status, output, error = await remote.run(shlex.join((*words, app.health)))
    if status:
        raise UserError(app.name, "its worker did not start", "see colonnade status", detail=error.decode())
    return float(output)
