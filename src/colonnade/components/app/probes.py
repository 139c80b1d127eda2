"""What `status` says of an app: its workers, its processes without HTTP, and its jobs."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from functools import partial

from colonnade.components.app.background import process_units
from colonnade.components.app.jobs import job_unit
from colonnade.components.app.sandbox import RELEASES, WORKERS, root
from colonnade.components.app.workers import port, serves, unit
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.probe import Output, Probe, Status
from colonnade.model.site import Server, host_port

# A process that was started anew and has not lived this long yet may be about to end again.
SETTLED = 10


def read_worker(app: str, output: Output) -> tuple[Status, str, dict[str, str]]:
    """`HTTP=CODE` of the worker's health path, then `RELEASE=ID` of what is current on the server."""
    properties = dict(word.split("=", 1) for word in output.text.split())
    release, code = properties.get("RELEASE", ""), properties["HTTP"]
    facts = {"app": app, "release": release} if release else {}
    if code.startswith(("2", "3")):
        return Status.OK, f"release {release}", facts
    if not release:
        return Status.DOWN, "no release yet: colonnade deploy", facts
    return Status.DOWN, "does not answer" if code == "000" else f"health check answers {code}", facts


def read_process(output: Output) -> tuple[Status, str, dict[str, str]]:
    """`ActiveState`, restarts, seconds since it was started. Pages are served without it: never worse than degraded."""
    state, restarts, started, now = output.text.split()
    if state == "inactive":
        return Status.DEGRADED, "does not run: no release yet, or stopped by hand", {}
    since = float(now) - int(started) / 1e6
    if state != "active" or (restarts != "0" and since < SETTLED):
        return Status.DEGRADED, f"does not stay up: restarted {restarts} times", {}
    return Status.OK, "runs", {}


def read_job(output: Output) -> tuple[Status, str, dict[str, str]]:
    """The timer's state and how the last run on this server ended."""
    timer, result = output.text.split()
    if timer != "active":
        return Status.DEGRADED, "its timer does not run", {}
    if result != "success":
        return Status.DEGRADED, f"its last run here failed: {result}", {}
    return Status.OK, "waits for its next run", {}


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    for app in layout.site.apps:
        name = layout.site.worker_name(app)
        ca = layout.certificate(f"app-{app.name}", server).ca_path
        for worker in range(1, app.workers + 1):
            first, second = (port(app, worker, generation) for generation in (0, 1))
            worker_path = f"{root(app)}/{WORKERS}/{worker}"
            at = f"port={first}; {serves(worker_path)} || port={second}"
            ask = f"curl -s -m 2 -o /dev/null -w 'HTTP=%{{http_code}}\\n' --cacert {ca}"
            # Frameworks refuse names that they do not know.
            host = f"-H 'Host: {layout.site.host_of(app)}'"
            reach = f"{host} --connect-to ::{host_port(server.address, '$port')}"
            schemes = ("https" if tls else "http" for tls in layout.tls_variants(app))
            urls = (shlex.quote(f"{scheme}://{name}{app.health}") for scheme in schemes)
            # Of two answers the last counts.
            answer = " || ".join(f"{ask} {reach} {url}" for url in urls)
            current = f"readlink {RELEASES}/{app.name}/current | sed 's,.*/,RELEASE=,'"
            yield Probe("app", unit(app, worker), f"{at}; {answer}; {current}", partial(read_worker, app.name))
        yield from _background_probes(app)


def _background_probes(app: App) -> Iterable[Probe]:
    for process in process_units(app):
        # One by one: several come in an order of systemd's own.
        names = ("ActiveState", "NRestarts", "ExecMainStartTimestampMonotonic")
        show = "; ".join(f"systemctl show -P {name} {process}" for name in names)
        yield Probe("app", process, f"{show}; cut -d ' ' -f 1 /proc/uptime", read_process)
    for job in app.jobs:
        name = job_unit(app, job)
        show = f"systemctl show -P ActiveState {name}.timer; systemctl show -P Result {name}.service"
        yield Probe("app", f"{name}.timer", show, read_job)
