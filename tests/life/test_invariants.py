"""Each invariant holds for a healthy site, and fails for the fault that it is about."""

import pytest

from tests.lab.life import invariants
from tests.life.played import model_after

SITE = model_after("1 backup", "2 restore to=0")
ENDED, NOW = 100, 130
STARTS = (("worker", 70), ("process", 90))
# The restore has dropped the writes of period 3.
ACKNOWLEDGED = {(app, kind): {"1-1", "3-2", "4-3", "5-4"} for app in ("web", "shop") for kind in ("rows", "files")}


def program(app, kind, started=90):
    variables = {"COLOUR": "0", "BOOT_SECONDS": "0", "TOKEN": "0"}
    identity = {"app": app, "kind": kind, "version": 0, "variables": variables, "key": app, "database": app}
    return {**identity, "python": "3.13", "started": started, "served": NOW, "error": ""}


def server(is_primary):
    apps = ("web", "shop")
    contents = {app: {"rows": ["1-1", "5-4"], "migrations": [0], "runs": [program(app, "job", 110)]} for app in apps}
    return {
        "at": NOW,
        "programs": [program(app, kind, started) for app in apps for kind, started in STARTS],
        "database": {"is_primary": is_primary, "apps": contents},
        "files": {app: {"1-1": True, "4-3": True, "5-4": True} for app in apps},
        "alerts": [{"alertname": "Watchdog"}],
    }


def healthy():
    status = {"verdict": "serving", "reasons": [], "drained": [], "maintenance": [], "primary": {"patroni": "a"}}
    return {
        **{name: server(is_primary=name == "a") for name in "abc"},
        "status": {**status, "tiers": {"database": {"alive": 3}}},
        "etcd": {"a": 7, "b": 7, "c": 7},
    }


def broken(world):
    seen = {name: world[name] for name in "abc"}
    problems = {
        "started": invariants.started_workers(SITE, seen),
        "workers": invariants.programs(SITE, seen, "worker", ENDED),
        "processes": invariants.programs(SITE, seen, "process", ENDED),
        "detached": invariants.detached(SITE, seen, ENDED),
        "old": invariants.old_copies(SITE, seen, ENDED),
        "restarts": invariants.restarts(seen, {("shop", "worker"): False, ("shop", "process"): True}, 80),
        "keys": invariants.secret_keys(SITE, seen, {"web": (0, "web")}),
        "jobs": invariants.jobs(SITE, seen, ENDED),
        "migrations": invariants.migrations(SITE, seen, 1),
        "data": invariants.data(SITE, seen, ACKNOWLEDGED),
        "replicas": invariants.replicas(seen),
        "etcd": invariants.etcd(SITE, world["etcd"]),
        "status": invariants.status(SITE, seen, world["status"]),
        "alerts": invariants.alerts(SITE, seen),
    }
    return " ".join(name for name, texts in problems.items() if list(texts))


def test_a_healthy_site_breaks_no_invariant():
    assert broken(healthy()) == ""


@pytest.mark.parametrize(
    ("path", "value", "names"),
    [
        ("b programs 0 version", 1, "started workers"),
        ("b programs 1 python", "3.12", "processes"),
        ("b programs 1 variables TOKEN", "old", "processes"),
        ("b programs 1 started", NOW - 2, "processes"),
        ("b programs 2 served", ENDED - 1, "workers"),
        ("b programs 2 started", 90, "restarts"),
        ("b programs 3 started", 70, "restarts"),
        ("b programs 3 app", "blog", "processes"),
        ("b programs 3 kind", "detached", "processes detached"),
        ("b programs 3 kind", "busy", "processes old"),
        ("c programs 0 key", "other", "keys"),
        ("a programs 0 database", "empty", "jobs migrations data"),
        ("a database apps web runs 0 started", ENDED - 1, "jobs"),
        ("a database apps web runs 0 version", 1, "jobs"),
        ("a database apps web runs", [program("web", kind, 110) for kind in ("job", *["migrate"] * 2)], "migrations"),
        ("a database apps web migrations", [0, 0], "migrations replicas"),
        ("a database apps web rows", ["5-4"], "data replicas"),
        ("a database apps web rows", ["1-1", "3-2", "5-4"], "data replicas"),
        ("c files shop 1-1", False, "data"),
        ("c database", None, "replicas"),
        ("c database is_primary", True, "replicas status"),
        ("etcd c", 8, "etcd"),
        ("status verdict", "degraded", "status"),
        ("status maintenance", ["web"], "status"),
        ("b alerts", [{"alertname": "UnitDown"}], "alerts"),
        ("b alerts", [{"alertname": "ServerDown", "server": "c"}], "alerts"),
    ],
)
def test_a_fault_breaks_its_invariants(path, value, names):
    world = place = healthy()
    *parents, last = (int(key) if key.isdigit() else key for key in path.split())
    for key in parents:
        place = place[key]
    place[last] = value
    assert broken(world) == names


def test_no_process_or_job_of_a_paused_app_runs():
    site, seen = model_after("1 maintenance app=web state=on pause=True"), {"a": server(is_primary=True)}
    assert list(invariants.programs(site, seen, "process", ENDED)) and list(invariants.jobs(site, seen, ENDED))
    del seen["a"]["programs"][1], seen["a"]["database"]["apps"]["web"]["runs"][0]
    assert not [*invariants.programs(site, seen, "process", ENDED), *invariants.jobs(site, seen, ENDED)]
    seen["a"]["at"] = ENDED + 15
    assert list(invariants.jobs(site, seen, ENDED)), "the job was not due yet"


def test_a_replaced_process_works_until_it_is_killed():
    site, seen = model_after("1 replace-busy app=web"), {"a": server(is_primary=True)}
    assert list(invariants.old_copies(site, seen, ENDED))
    seen["a"]["programs"].append(program("web", "busy"))
    assert not list(invariants.old_copies(site, seen, ENDED)) and list(invariants.old_copies(site, seen, NOW + 1))
    assert list(invariants.old_copies(model_after("1 replace-busy app=web", "2 kill-old app=web"), seen, ENDED))


def test_the_loss_of_a_server_must_raise_an_alert():
    site = model_after("1 crash server=c")
    assert list(invariants.alerts(site, {"a": {"alerts": []}}))
    assert not list(invariants.alerts(site, {"a": {"alerts": [{"alertname": "ServerDown", "server": "c"}]}}))
