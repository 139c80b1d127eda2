"""An application's releases on one server: the steps of a deploy, each of them atomic.

Under /srv/colonnade/APP: `layers/` (see there), `releases/ID/` (links to layers, release.env, release.json), `current`
and, for web servers, `next`, `last` and `kept-N`; `deploy.json` during a deploy; `history.jsonl`.
"""

from __future__ import annotations

import json
import os
import shutil
from contextlib import suppress

from colonnade.onhost import file_lists, layers
from colonnade.onhost.document_versions import stamp
from colonnade.onhost.release_state import ROOT, history, pointed, survey, units, worker_states, workers
from colonnade.onhost.shared import Failed, exclusive, flush, rename, reply, run, write_atomically
from colonnade.onhost.worker_ports import unreachable_workers

LOCK = "/run/colonnade.release.lock"
HISTORY = 200
METRICS = "/var/lib/colonnade-metrics"


def main(request: dict) -> None:
    try:
        # A step of a runner that is gone may still be at its end.
        with exclusive(LOCK, request.get("wait", 90)):
            reply({"answer": DO[request["op"]](f"{ROOT}/{request['app']}", request)})
    except BlockingIOError:
        reply({"problem": "an earlier deploy is still running here", "detail": ""})
    except Failed as failed:
        reply({"problem": failed.problem, "detail": failed.detail[-4000:]})
    except OSError as error:
        reply({"problem": str(error), "detail": ""})


def unknown(root: str, request: dict) -> dict:
    return file_lists.unknown(f"{root}/layers", request["layers"])


def lacking(root: str, request: dict) -> dict:
    folder = f"{root}/layers"
    lists = file_lists.complete(folder, request["layers"], request["groups"])
    # First, since it refuses what a disk has no room for.
    missing = layers.lacking(folder, {name: file_lists.flat(groups) for name, groups in lists.items()})
    file_lists.keep(folder, lists)
    return missing


def fill(root: str, request: dict) -> None:
    folder, name = f"{root}/layers", request["name"]
    if not os.path.isdir(f"{folder}/{name}"):
        layers.fill(folder, name, file_lists.entries(folder, name), request["group"], request["kind"])


def place(root: str, request: dict) -> None:
    """A release of layers that are there."""
    folder = f"{root}/releases/{request['release']}"
    for kind, layer in request["layers"].items():
        # A layer that came later would not have been looked at.
        if not os.path.isdir(f"{root}/layers/{layer}"):
            raise Failed(f"the release's {kind} folder has not arrived")
        layers.require_usable_as(kind, f"{root}/layers/{layer}")
    os.makedirs(folder, exist_ok=True)
    for kind, layer in request["layers"].items():
        link(f"{folder}/{kind}", f"../../layers/{layer}")
    if not os.path.exists(f"{folder}/release.json"):
        write_atomically(f"{folder}/release.json", json.dumps(stamp("release.json", request["record"])).encode(), 0o600)
    # Where units, too, can see it.
    write_atomically(f"{folder}/runtime.{request['record']['runtime']}", b"", 0o644)
    write_atomically(f"{folder}/release.env", variables(folder, request["release"]).encode(), 0o600)


def variables(folder: str, release: str) -> str:
    """Of every process of the release."""
    base = f"{folder}/site/{layers.USER_BASE}"
    return f"COLONNADE_RELEASE={release}\n" + (f"PYTHONUSERBASE={base}\n" if os.path.isdir(base) else "")


def link(path: str, target: str) -> None:
    beside = path + ".new"
    if os.path.lexists(beside):
        os.unlink(beside)
    os.symlink(target, beside)
    rename(beside, path)


def point(root: str, request: dict) -> None:
    """Links by name to releases; an empty one goes."""
    for name, release in request["links"].items():
        if release:
            link(f"{root}/{name}", f"releases/{release}")
        else:
            discard(f"{root}/{name}")
    if release := request["links"].get("current"):
        measure(os.path.basename(root), release)


def measure(app: str, release: str) -> None:
    """For node-exporter, which reads what root leaves there: servers on two releases are an alert."""
    line = f'colonnade_release_info{{app="{app}",release="{release}"}} 1\n'
    # On a full disk the way back has to work, measured or not.
    with suppress(OSError):
        os.makedirs(METRICS, exist_ok=True)
        write_atomically(f"{METRICS}/release-{app}.prom", line.encode(), 0o644)


def intend(root: str, request: dict) -> None:
    """The intent of a deploy for the next command; nothing when a deploy has ended."""
    path = f"{root}/deploy.json"
    if request["intent"] is not None:
        write_atomically(path, json.dumps(stamp("deploy.json", request["intent"])).encode(), 0o600)
    else:
        discard(path)


def turn(root: str, request: dict) -> None:
    """The workers of a generation start with a release, beside those that serve. Processes stop first, or they would
    import other code. Done to the end by itself."""
    release, processes = request["release"], request["processes"]
    prepare(root, request["names"], release, request["fresh"])
    run(["systemctl", "stop", *processes])
    point(root, {"links": {"current": release}})
    if release:
        start([*units(request["app"], request["names"]), *processes])


def begin(root: str, request: dict) -> None:
    """The workers start, and nothing else changes yet."""
    prepare(root, request["names"], request["release"], fresh=True)
    start(units(request["app"], request["names"]))


def prepare(root: str, names: list, release: str, fresh: bool) -> None:
    app = os.path.basename(root)
    run(["systemctl", "stop", ending(app, names)])
    # Retired workers may have ended since the survey.
    if fresh or not all(pointed(root, f"workers/{name}") for name in names):
        kill(units(app, names))
        forget(root, names)
        for name in names if release else ():
            link(f"{root}/workers/{name}", f"../releases/{release}")
    for name in names:
        discard(f"{root}/workers/{name}.retired")


def start(names: list) -> None:
    run(["systemctl", "reset-failed", *names])
    done = run(["systemctl", "start", *names])
    if done.returncode:
        raise Failed("the workers could not be started", done.stdout)


def retire(root: str, request: dict) -> None:
    """They get no new requests any more, and end by themselves when they have ended what they have begun."""
    names, app = request["names"], request["app"]
    for name in names:
        write_atomically(f"{root}/workers/{name}.retired", b"", 0o644)
    if request["kill"]:
        # One that hangs would use all its time to stop.
        kill(units(app, names))
        forget(root, names)
        # As in end-workers: systemd notes that their condition fails.
        run(["systemctl", "start", *units(app, names)])
        return
    unit = ending(app, names)
    run(["systemctl", "stop", unit])
    done = run(["systemd-run", "--quiet", "--collect", f"--unit={unit}", *request["end"]])
    if done.returncode:
        raise Failed("the old workers could not be ended", done.stdout)


def ending(app: str, names: list) -> str:
    """The unit that ends them."""
    return f"colonnade-end-{app}-{names[0]}.service"


def kill(names: list) -> None:
    """The stop comes first, so that nothing starts them again."""
    running = [unit for unit, (state, *_) in workers(names).items() if state not in ("inactive", "failed", "")]
    if running:
        run(["systemctl", "stop", "--no-block", *running])
        run(["systemctl", "kill", "--signal=SIGKILL", *running])
        run(["systemctl", "stop", *running])


def forget(root: str, names: list) -> None:
    for name in names:
        discard(f"{root}/workers/{name}")
        discard(f"{root}/workers/{name}.retired")


def discard(path: str) -> None:
    if os.path.lexists(path):
        os.unlink(path)
        flush(os.path.dirname(path))


def why(root: str, request: dict) -> str:
    """Workers that cannot be reached, and the last lines that they themselves wrote."""
    matches = [word for unit in request["units"] for word in ("+", f"_SYSTEMD_UNIT={unit}")][1:]
    since = f"--since=@{request['since']:.0f}"
    printed = str(run(["journalctl", "-q", "-o", "cat", "--no-pager", "-n", "20", since, *matches]).stdout)
    return "".join(f"{line}\n" for line in unreachable_workers(request["units"])) + printed


def migrated(root: str, request: dict) -> None:
    """What another server did for the whole site."""
    for name in ("migrated", *(["irreversible"] if request["irreversible"] else [])):
        write_atomically(f"{root}/releases/{request['release']}/{name}", b"", 0o644)


def forget_migration(root: str, request: dict) -> None:
    """Removes what an earlier deploy of this release has left, before the release's migration runs again."""
    for name in ("migrated", "migrate.log"):
        discard(f"{root}/releases/{request['release']}/{name}")


def unmigrated(root: str, request: dict) -> None:
    """The database is an earlier one: the next release that needs a migration runs it again."""
    for release in os.listdir(f"{root}/releases"):
        for name in ("migrated", "irreversible"):
            discard(f"{root}/releases/{release}/{name}")


def note(root: str, request: dict) -> None:
    entries = [*history(root)[-HISTORY:], stamp("history.jsonl", request["line"])]
    write_atomically(f"{root}/history.jsonl", "".join(f"{json.dumps(entry)}\n" for entry in entries).encode(), 0o600)


def prune(root: str, request: dict) -> list:
    """All releases but the spared go, and layers of none."""
    workers = [f"workers/{name}" for name in os.listdir(f"{root}/workers")] if os.path.isdir(f"{root}/workers") else []
    spared = {*request["spared"], *(pointed(root, name) for name in ("current", "next", "last", *workers))}
    folder = f"{root}/releases"
    # nginx cannot list a folder: by these names it finds the assets that old pages ask for.
    links = dict.fromkeys((name for name in os.listdir(root) if name.startswith("kept-")), "")
    point(root, {"links": links | {f"kept-{number}": name for number, name in enumerate(request["spared"])}})
    obsolete = [name for name in os.listdir(folder) if name not in spared]
    for name in obsolete:
        shutil.rmtree(f"{folder}/{name}", ignore_errors=True)
    used = set()
    for name in os.listdir(folder):
        for kind in os.listdir(f"{folder}/{name}"):
            if os.path.islink(f"{folder}/{name}/{kind}"):
                used.add(os.path.basename(os.readlink(f"{folder}/{name}/{kind}")))
    layers.sweep(f"{root}/layers", used)
    return obsolete


DO = {
    "survey": survey,
    "look": worker_states,
    "unknown": unknown,
    "lacking": lacking,
    "fill": fill,
    "place": place,
    "point": point,
    "intend": intend,
    "begin": begin,
    "turn": turn,
    "retire": retire,
    "why": why,
    "migrated": migrated,
    "forget_migration": forget_migration,
    "unmigrated": unmigrated,
    "note": note,
    "prune": prune,
}
