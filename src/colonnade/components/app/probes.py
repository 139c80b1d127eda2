"""What `status` says of an app: its workers, its processes without HTTP, and its jobs."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from colonnade.components.app.background import process_unit, running_instance
from colonnade.components.app.old_copies import old_copies_probe
from colonnade.components.app.sandbox import RELEASES, WORKERS, account, root, temporary_folders
from colonnade.components.app.workers import environment_of, serves, unit
from colonnade.components.base.api import journal_bytes
from colonnade.components.local_proxy.api import record_watch
from colonnade.components.shared.journals import journal_of
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.probe import CURL_TIMED_OUT, NO_ANSWER, NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.scripts import shell_script
from colonnade.model.site import Server, host_port
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.unit_names import SUFFIXES, SUPERVISED, AppUnit
from colonnade.onhost.steps.background import pause_mark

PAUSED = "paused until colonnade maintenance off"
# One question to systemd, which a busy server answers slowly. The values are numbers and single words.
SHOW_PROCESS = (
    'eval "$(systemctl show -p ActiveState,NRestarts,ExecMainStartTimestampMonotonic,Job $unit)"; '
    "read -r now _ </proc/uptime; echo $ActiveState $NRestarts $ExecMainStartTimestampMonotonic $now $Job"
)
OUT_OF_MEMORY = re.compile(r"^OOM=(\d+).*\n?", re.MULTILINE)
FULL = 0.95
# journald deletes an eighth of the journal at a time.
JOURNAL_FULL = 0.75
SHORTEST_JOURNAL = 3600


def read_worker(app: App, output: Output) -> Result:
    """Reads `HTTP=CODE CURL=EXIT` of the worker's health path, then `RELEASE=ID` of the server's current release."""
    properties = dict(word.split("=", 1) for word in output.text.split())
    release, code = properties.get("RELEASE", ""), properties["HTTP"]
    facts = ProbeFacts(app=app.name, release=release) if release else NO_FACTS
    # Without a health page any answer will do: a front page that fails is one broken page.
    if app.is_healthy(int(code)) or (int(code) and not app.has_health_page):
        return Status.OK, f"release {release}", facts
    if code == "000" and f"CURL={CURL_TIMED_OUT}" in output.text.split():
        return Status.UNKNOWN, NO_ANSWER, facts
    if not release:
        return Status.DOWN, "no release yet: colonnade deploy", facts
    return Status.DOWN, "does not answer" if code == "000" else f"health check answers {code}", facts


def read_process(settle: int, output: Output) -> Result:
    """Reads a process's probe: its `ActiveState`, its restarts and its start time.

    The result is never worse than degraded, because pages are served without the process.
    """
    state, restarts, started, now, *notes = output.text.split()
    if "paused" in notes:
        return Status.DEGRADED, PAUSED, NO_FACTS
    if state == "inactive" and notes:
        return Status.OK, "starts when its predecessor has finished", NO_FACTS
    if state == "inactive":
        return Status.DEGRADED, "does not run: no release yet, or stopped by hand", NO_FACTS
    since = float(now) - int(started) / 1e6
    if settle and (state != "active" or (restarts != "0" and since < settle)):
        return Status.DEGRADED, f"does not stay up: restarted {restarts} times", NO_FACTS
    return Status.OK, "runs", NO_FACTS


def read_job(output: Output) -> Result:
    """Reads a job's probe: the timer's state, and how the last run on this server ended."""
    timer, result, *notes = output.text.split()
    if "paused" in notes:
        return Status.DEGRADED, PAUSED, NO_FACTS
    if timer != "active":
        return Status.DEGRADED, "its timer does not run", NO_FACTS
    if result == "oom-kill":
        return Status.DEGRADED, "its last run here ran out of memory", NO_FACTS
    if result != "success":
        return Status.DEGRADED, f"its last run here failed: {result}", NO_FACTS
    return Status.OK, "waits for its next run", NO_FACTS


def last_memory_kill(name: str, restarts: str = "") -> str:
    """Returns a shell command that prints `OOM=TIME` if the unit ran out of memory in the last day.

    It reads the journal, because a restart clears the unit's own `Result`.
    """
    journal = f"timeout 1 journalctl -q -n 1 --since=-1d -o short-unix _PID=1 UNIT={name} UNIT_RESULT=oom-kill"
    restarts = restarts or f"$(systemctl show -P NRestarts {name})"
    return f"""[ "{restarts}" = 0 ] || {journal} 2>/dev/null | sed -n '1s/^/OOM=/p'"""


def read_with_memory_kill(read: Callable[[Output], Result], output: Output) -> Result:
    """Reads a probe with `read`, and adds the time of the last kill for memory to its facts.

    A unit that runs again is healthy: apply, patch and run must not wait for a day.
    """
    status, text, facts = read(Output(output.code, OUT_OF_MEMORY.sub("", output.text)))
    if kill := OUT_OF_MEMORY.search(output.text):
        facts = replace(facts, out_of_memory_at=int(kill[1]))
    return status, text, facts


def read_release(app: str, output: Output) -> Result:
    """Returns the probe's result, which names the release that the output points to."""
    if release := output.text.strip().rpartition("/")[2]:
        return Status.OK, f"release {release}", ProbeFacts(app=app, release=release)
    return Status.OK, "no release yet", NO_FACTS


def read_supervisor(name: str, settle: int, output: Output) -> Result:
    """Reads a process with `once`: what the supervisor has told systemd, and then the lines of any process."""
    status_line, _, rest = output.text.partition("\n")
    status, text, _ = read_process(settle, Output(output.code, rest))
    holds_lease = status_line == "StatusText=running" and rest.startswith("active")
    text = "stands by" if status is Status.OK and not holds_lease else text
    return status, text, ProbeFacts(lease_of=name, holds_lease=holds_lease)


def release_probe_name(app: App) -> str:
    return f"release of {app.name}"


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields the probes of each app on the server: release, workers, processes, jobs, files and old copies."""
    for app in layout.site.apps_on(server):
        if not app.workers:
            current = f"readlink {RELEASES}/{app.name}/current"
            yield Probe("app", release_probe_name(app), current, partial(read_release, app.name))
        elif not app.disk:
            yield from worker_probes(layout, server, app)
        yield from _background_probes(app)
        yield bounds_probe(layout, app)
        yield old_copies_probe(app)
    yield from record_watch.probes(layout, server)


def worker_probes(layout: Layout, server: Server, app: App) -> Iterable[Probe]:
    """Yields a probe for each worker: its health page, its release, and its last kill for memory."""
    name = layout.site.worker_name(app)
    ca = layout.certificate(f"app-{app.name}", server).ca_path
    for worker in range(1, app.workers + 1):
        worker_path = f"{root(app)}/{WORKERS}/{worker}"
        # Only an apply knows the ports. Without the file there is no worker, and nothing listens on port 9.
        read_port = f"grep -s ^PORT= {environment_of(app, f'{worker}$suffix')} | tr -dc 0-9"
        at = f"suffix=; {serves(worker_path)} || suffix={SUFFIXES[1]}; port=$({read_port}); port=${{port:-9}}"
        ask = f"curl -s -m 2 -o /dev/null -w 'HTTP=%{{http_code}} CURL=%{{exitcode}}\\n' --cacert {ca}"
        # Frameworks refuse names that they do not know.
        host = f"-H 'Host: {layout.site.host_of(app)}'"
        reach = f"{host} --connect-to ::{host_port(server.address, '$port')}"
        schemes = ("https" if tls else "http" for tls in layout.tls_variants(app))
        urls = (shlex.quote(f"{scheme}://{name}{app.probed_path}") for scheme in schemes)
        # Of two answers the last counts.
        answer = " || ".join(f"{ask} {reach} {url}" for url in urls)
        current = f"readlink {RELEASES}/{app.name}/current | sed 's,.*/,RELEASE=,'"
        kill = last_memory_kill(AppUnit(app.name, instance=f"{worker}$suffix").service)
        read = partial(read_with_memory_kill, partial(read_worker, app))
        yield Probe("app", unit(app, worker), f"{at}; {answer}; {current}; {kill}", read)


def _background_probes(app: App) -> Iterable[Probe]:
    """Yields a probe for each of the app's processes and jobs."""
    paused = f"[ ! -e {pause_mark(app.name)} ] || echo paused"
    for process in app.processes:
        for name in (process_unit(app, process, number) for number in range(1, process.count + 1)):
            show, program, read = SHOW_PROCESS, "$unit", partial(read_process, process.settle)
            if process.once:
                show, program = f"systemctl show -p StatusText $unit; {show}", f"${{unit%.*}}{SUPERVISED}.service"
                read = partial(read_supervisor, f"{app.spec_name}.{process.name}", process.settle)
            command = f"unit={running_instance(app, name)}; {show}; {paused}; {last_memory_kill(program, '$NRestarts')}"
            yield Probe("app", name, command, partial(read_with_memory_kill, read))
    for job in app.jobs:
        name = AppUnit(app.name, job.name).stem
        show = f"systemctl show -P ActiveState {name}.timer; systemctl show -P Result {name}.service"
        yield Probe("app", f"{name}.timer", f"{show}; {paused}", read_job)


def bounds_probe(layout: Layout, app: App) -> Probe:
    """Returns the probe that reports whether the app has filled a temporary folder or its journal."""
    folders, journal = " ".join(temporary_folders(app)), journal_of(app)
    script = shell_script("components/app", "bounds", ACCOUNT=account(app.name), FOLDERS=folders, JOURNAL=journal)
    return Probe("app", f"files of {app.spec_name}", script, lambda out: read_bounds(app, journal_bytes(layout), out))


def read_bounds(app: App, journal_limit: int, output: Output) -> Result:
    """Reads the lines of scripts/bounds.sh. A short journal fails no request, so it is only a note."""
    lines = [line.split() for line in output.text.splitlines()]
    if not lines or lines[-1][0] != "now":
        return Status.UNKNOWN, "its folders cannot be measured", NO_FACTS
    for _, free, blocks, block_size, path in (words for words in lines if words[0] == "tmpfs"):
        if int(blocks) and int(free) <= (1 - FULL) * int(blocks):
            folder, size = path.partition("/root")[2], format_size(int(blocks) * int(block_size))
            text = f"{folder} is full at {size}: delete files there, or raise tmp_size in [apps.{app.spec_name}]"
            return Status.DEGRADED, text, NO_FACTS
    now = int(lines[-1][1])
    files = [(float(words[1]), int(words[2]) << 10) for words in lines if words[0] == "journal"]
    if sum(size for _, size in files) > JOURNAL_FULL * journal_limit and now - min(files)[0] < SHORTEST_JOURNAL:
        note = f"{app.spec_name} logs so much that its journal reaches back less than an hour"
        return Status.OK, note, replace(NO_FACTS, at_limit=note)
    return Status.OK, "within their limits", NO_FACTS
