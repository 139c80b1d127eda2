"""Compares what look.py has seen on the servers with the model. Each function yields what is wrong."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from tests.lab.life.model import CHOSEN_SERVERS, App, Site, Writes

Seen = dict[str, dict]
"""By server."""
# Seconds for which a program must have run. A release with a flaw fails sooner.
STAYS_UP = 8
ABOUT_THE_PAST = {
    *("Watchdog", "PrimaryChanged", "CachePrimaryChanged", "AddressMoved", "ErrorBudgetBurns", "LatencyBudgetBurns"),
}
"""Alerts that rightly fire on a healthy site, for long after a step."""
ABOUT_THE_COMPUTER = {"ProcessorBusy", "MemoryShort", "EtcdDiskSlow", "DiskFills", "DiskLow"}


def difference(site: Site, app: App, program: dict) -> str:
    """Return how a worker, process or job differs from what the app should run."""
    expected = {"version": app.live, "python": app.pythons[app.live], **app.variables, "TOKEN": site.token}
    actual = {"version": program["version"], "python": program["python"], **program["variables"]}
    return ", ".join(
        f"{key} {actual[key]} instead of {value}" for key, value in expected.items() if actual[key] != value
    )


def count(site: Site, app: App, kind: str, server: str) -> int:
    if kind == "worker":
        return 0 if server == site.dedicated else app.workers
    is_here = server in CHOSEN_SERVERS if app.is_placed else server != site.dedicated
    runs = is_here and "processes" not in site.without and not app.is_paused
    return int(app.settings["processes.queue.count"]) if runs else 0


def started_workers(site: Site, seen: Seen) -> Iterator[str]:
    """Yield the workers that are missing. Old workers may still run beside the new ones."""
    for server, look in seen.items():
        for app in site.running:
            workers = [item for item in look["programs"] if (item["app"], item["kind"]) == (app.name, "worker")]
            differences = [difference(site, app, worker) for worker in workers]
            if differences.count("") < count(site, app, "worker", server):
                yield f"{server} runs {differences.count('')} of {app.workers} workers of {app.name} {differences}"


def programs(site: Site, seen: Seen, kind: str, since: float) -> Iterator[str]:
    """Yield what keeps the workers or processes from being exactly the expected ones, stable and able to work."""
    apps = {app.name: app for app in site.running}
    for server, look in seen.items():
        running = [program for program in look["programs"] if program["kind"] == kind]
        actual = Counter(program["app"] for program in running)
        if actual != (expected := Counter({name: count(site, app, kind, server) for name, app in apps.items()})):
            yield f"{server} runs {dict(actual)} instead of {dict(expected)}"
        for program in (program for program in running if program["app"] in apps):
            name = f"a {kind} of {program['app']} on {server}"
            if problem := difference(site, apps[program["app"]], program):
                yield f"{name} has {problem}"
            elif (age := look["at"] - program["started"]) < STAYS_UP:
                yield f"{name} does not stay up: it started {age:.0f} s ago"
            elif program["served"] < since:
                yield f"{name} cannot use its database, cache or uploads: {program['error'] or 'no answer'}"


def once(site: Site, seen: Seen) -> Iterator[str]:
    for app in site.running:
        programs = ((server, program) for server, look in seen.items() for program in look["programs"])
        own = [(server, item) for server, item in programs if (item["app"], item["kind"]) == (app.name, "once")]
        if len(own) != (app.is_placed and not app.is_paused) or site.dedicated in dict(own):
            yield f"the process of {app.name} with once runs on {[server for server, _ in own]}"
        yield from (f"the process with once has {text}" for _, item in own if (text := difference(site, app, item)))


def detached(site: Site, seen: Seen, since: float) -> Iterator[str]:
    own = [item for look in seen.values() for item in look["programs"] if item["kind"] == "detached"]
    if (actual := [(item["app"], item["version"]) for item in own]) != ([site.detached] if site.detached else []):
        yield f"the detached commands are {actual} instead of {site.detached}"
    yield from (f"the detached command cannot work: {item['error']}" for item in own if item["served"] < since)


def old_copies(site: Site, seen: Seen, since: float) -> Iterator[str]:
    """Yield the replaced processes that have not got their time to finish, or have survived `restart --kill-old`."""
    app = site.apps.get(site.old_copies)
    for server, look in seen.items():
        own = [item for item in look["programs"] if item["kind"] == "busy"]
        expected = [app.name] * count(site, app, "process", server) if app else []
        if (actual := [item["app"] for item in own]) != expected:
            yield f"{server} has old copies of {actual} instead of {expected}"
        yield from (f"an old copy on {server} cannot work: {item['error']}" for item in own if item["served"] < since)


def disk(site: Site, seen: Seen) -> Iterator[str]:
    for server, look in seen.items():
        expected = {"steps": [*map(str, site.disks[server])], "runs": True} if server == site.disk_server else None
        if look["disk"] != expected:
            yield f"the disk of index on {server} is {look['disk']} instead of {expected}"


def restarts(seen: Seen, expected: dict[tuple[str, str], bool], began: float) -> Iterator[str]:
    for server, look in seen.items():
        for program in look["programs"]:
            is_new = program["started"] > began
            if is_new != expected.get((program["app"], program["kind"]), is_new):
                yield f"a {program['kind']} of {program['app']} on {server} has {'' if is_new else 'not '}restarted"


def secret_keys(site: Site, seen: Seen, earlier: dict[str, tuple[int, str]]) -> Iterator[str]:
    """`earlier` has for each app the step that made its key, and the key that was seen then."""
    for app in site.running:
        keys = {item["key"] for look in seen.values() for item in look["programs"] if item["app"] == app.name}
        step, key = earlier.get(app.name, (None, None))
        if len(keys) > 1:
            yield f"the programs of {app.name} have different values of SECRET_KEY"
        elif step == app.key and keys - {key}:
            yield f"the SECRET_KEY of {app.name} has changed without a rotation"
        elif step != app.key and key in keys:
            yield f"the SECRET_KEY of {app.name} is the same after its rotation"


def primaries(seen: Seen) -> list[str]:
    return [server for server, look in seen.items() if look["database"] and look["database"]["is_primary"]]


def content(seen: Seen, app: App) -> dict:
    """Return what the primary has in the database that the app's workers use."""
    used = [item["database"] for look in seen.values() for item in look["programs"] if item["app"] == app.name]
    databases = [seen[server]["database"]["apps"] for server in primaries(seen)] or [{}]
    return databases[0].get(used[0] if used else app.name, {"rows": [], "migrations": [], "runs": []})


def jobs(site: Site, seen: Seen, since: float) -> Iterator[str]:
    for app in site.running if "jobs" not in site.without else ():
        runs = [run for run in content(seen, app)["runs"] if run["kind"] == "job" and run["started"] > since]
        if app.is_paused:
            if runs or max(look["at"] for look in seen.values()) < since + site.job_seconds:
                yield f"the job of {app.name} is paused, and has not stayed away for {site.job_seconds} s"
        elif not runs:
            yield f"the job of {app.name} has not run, although it is due every {site.job_seconds} s"
        yield from (f"a job of {app.name} had {problem}" for run in runs if (problem := difference(site, app, run)))


def migrations(site: Site, seen: Seen, most_runs: int) -> Iterator[str]:
    for app in site.running:
        database, expected = content(seen, app), sorted(site.data[app.name].migrations)
        if database["migrations"] != expected:
            yield f"{app.name} has the migrations {database['migrations']} instead of {expected}"
        if (runs := sum(run["kind"] == "migrate" for run in database["runs"])) > most_runs:
            yield f"the migrate command of {app.name} ran {runs} times in this step"


def writes(expected: Writes, acknowledged: set[str], present: set[str]) -> Iterator[str]:
    def period(key: str) -> int:
        return int(key.partition("-")[0])

    if lost := sorted(key for key in acknowledged - present if period(key) in expected.kept):
        yield f"{len(lost)} acknowledged writes are lost: {lost[:5]}"
    if back := sorted(key for key in acknowledged & present if period(key) not in expected.kept | expected.unsure):
        yield f"{len(back)} writes are there that should be gone: {back[:5]}"


def data(site: Site, seen: Seen, acknowledged: dict[tuple[str, str], set[str]]) -> Iterator[str]:
    for app in site.running:
        expected, rows = site.data[app.name], set(content(seen, app)["rows"])
        for problem in writes(expected.rows, acknowledged[app.name, "rows"], rows):
            yield f"rows of {app.name}: {problem}"
        for server, look in seen.items():
            whole = {name for name, is_whole in look["files"].get(app.name, {}).items() if is_whole}
            for problem in writes(expected.files, acknowledged[app.name, "files"], whole):
                yield f"files of {app.name} on {server}: {problem}"


def replicas(seen: Seen) -> Iterator[str]:
    def tables(server: str) -> dict | None:
        database = seen[server]["database"]
        return database and {name: (app["rows"], app["migrations"]) for name, app in database["apps"].items()}

    if len(leaders := primaries(seen)) != 1:
        yield f"the primaries are {leaders}"
    else:
        yield from (f"{name} has other data than the primary" for name in seen if tables(name) != tables(leaders[0]))


def etcd(site: Site, hashes: dict[str, int] | None) -> Iterator[str]:
    members = set(site.servers[:3]) - {site.down}
    if not hashes or len(hashes) < len(members) or len(set(hashes.values())) != 1:
        yield f"the members of etcd have the hashes {hashes}"


def status(site: Site, seen: Seen, document: dict) -> Iterator[str]:
    """Compare what `status -o json` prints with the model and with the servers."""
    maintenance = sorted(app.name for app in site.running if app.in_maintenance)
    facts = {
        "verdict": (document["verdict"], "degraded" if site.down or site.drained or maintenance else "serving"),
        "drained": (document["drained"], [site.drained] if site.drained else []),
        "maintenance": (sorted(document["maintenance"]), maintenance),
        "primary": ([document["primary"]["patroni"]], primaries(seen)),
        "live databases": (document["tiers"]["database"]["alive"], len(site.up)),
    }
    for name, (printed, expected) in facts.items():
        if printed != expected:
            yield f"{name}: {printed} instead of {expected}; reasons: {document['reasons']}"


def alerts(site: Site, seen: Seen) -> Iterator[str]:
    monitors = {server: look["alerts"] for server, look in seen.items() if look["alerts"] is not None}
    if not monitors:
        yield "no monitor answers"
    for monitor, firing in monitors.items():
        lost = {labels["server"] for labels in firing if labels["alertname"] == "ServerDown"}
        if lost != {site.down} - {""}:
            yield f"{monitor} has ServerDown for {sorted(lost)}, and down is: {site.down or 'no server'}"
        # A server that is away rightly raises alerts about its daemons and its tiers.
        elif not (site.down or site.drained):
            untrue = [labels for labels in firing if labels["alertname"] not in ABOUT_THE_PAST | ABOUT_THE_COMPUTER]
            yield from (f"{monitor} has an alert on a healthy site: {labels}" for labels in untrue)
