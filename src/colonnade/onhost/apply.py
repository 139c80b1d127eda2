"""Carries out the steps of a plan on one server, in order, and answers after each. Stops at the first failure.

A rerun after any interruption converges: files are written atomically, and the manifest learns of a step only
when it is done.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import time

from colonnade.onhost.manifest import load_manifest, save_manifest
from colonnade.onhost.packages import install_packages, lift_policy, require_reboot, upgrade_packages
from colonnade.onhost.replace_files import check_file, discard, give, replace_files
from colonnade.onhost.shared import (
    LOCK,
    Failed,
    describe,
    exclusive,
    reply,
    require,
    run,
    write_atomically,
)
from colonnade.onhost.units import DAEMON_RELOAD, NotReady, Systemd, restart, unit
from colonnade.onhost.waiting import watched

HOSTS = ("/etc/hosts", "/etc/cloud/templates/hosts.debian.tmpl")
"""The second is what cloud-init makes the first of at each boot."""
# Keys of certificates and passwords, which no manifest names one by one.
WITH_SECRETS = ("/etc/colonnade", "/srv/colonnade", "/var/lib/colonnade-certificates")


def main(request: dict) -> None:
    try:
        # An earlier run whose operator vanished may still be at its last step.
        lock = exclusive(LOCK, 30)
    except BlockingIOError:
        reply({"step": 0, "ok": False, "problem": "an earlier apply is still running here", "detail": ""})
        return
    with lock:
        lift_policy()
        systemd = Systemd()
        try:
            _carry_out(request["steps"], load_manifest(), systemd)
        finally:
            systemd.end()


def _carry_out(steps: list[dict], manifest: dict, systemd: Systemd) -> None:
    former = {path: content_of(path) for step in steps for path in step.get("reverts", ())}
    for number, step in enumerate(steps):
        started = time.monotonic()
        try:
            systemd.before(steps[number:])
            DO[step["op"]](step, manifest)
            systemd.after(steps[number:])
        except Failed as failed:
            problem = failed.problem + (revert(step, former) if isinstance(failed, NotReady) else "")
            reply({"step": number, "ok": False, "problem": problem, "detail": failed.detail[-3000:]})
            return
        except (OSError, subprocess.SubprocessError) as error:
            reply({"step": number, "ok": False, "problem": str(error), "detail": ""})
            return
        save_manifest(manifest)
        reply({"step": number, "ok": True, "seconds": round(time.monotonic() - started, 3)})


def content_of(path: str) -> dict | None:
    """As `replace_files` takes it; None if there is no such file."""
    if not (description := describe(path)):
        return None
    _, owner, group, mode = description
    with open(path) as file:
        return {"path": path, "content": file.read(), "owner": owner, "group": group, "mode": mode, "check": None}


def revert(step: dict, former: dict) -> str:
    """Restarts a unit with the files that it had before this run. Returns what the error adds about that."""
    old = [former[path] for path in step.get("reverts", ())]
    if None in old or all(file == content_of(file["path"]) for file in old):
        return ""
    try:
        replace_files(old)
        restart(step, {})
    except Failed as failed:
        return f"; with its former settings: {failed.problem}"
    return "; it runs with its former settings again"


def install(step: dict, manifest: dict) -> None:
    install_packages(step["names"])
    flush_system()
    record(step, manifest, "packages")


def upgrade(step: dict, manifest: dict) -> None:
    if step["reboot"]:
        require_reboot()
    upgrade_packages()
    flush_system()
    # A restart shall use the new unit files.
    run(DAEMON_RELOAD)


def flush_system() -> None:
    """dpkg flushes the files of a package, but not those that its scripts write."""
    require(["sync", "--file-system", "/etc", "/usr", "/var/lib"])


def check_files(step: dict, manifest: dict) -> None:
    """Whether daemons accept the files that they have: a new version may not."""
    for path, check in step["checks"]:
        check_file(path, check)


def record(step: dict, manifest: dict, kind: str) -> None:
    for name in step["names"]:
        manifest[kind][name] = {"component": step["component"]}


def user(step: dict, manifest: dict) -> None:
    name = step["name"]
    if run(["id", "-u", name]).returncode:
        home = ["--home-dir", step["home"], "--no-create-home", "--shell", step["shell"]]
        require(["useradd", "--system", "--user-group", *home, name])
    for group in step["groups"]:
        require(["usermod", "--append", "--groups", group, name])
    manifest["users"][name] = {"component": step["component"], "groups": step["groups"]}


def directory(step: dict, manifest: dict) -> None:
    path = step["path"]
    os.makedirs(path, exist_ok=True)
    give(path, step)
    os.chmod(path, int(step["mode"], 8))
    manifest["directories"][path] = {"component": step["component"]}


def files(step: dict, manifest: dict) -> None:
    replace_files(step["files"])
    for file in step["files"]:
        manifest["files"][file["path"]] = {"component": step["component"]}


def remove(step: dict, manifest: dict) -> None:
    discard(step["paths"])
    for path in step["paths"]:
        manifest["files"].pop(path, None)
        manifest["programs"].pop(path, None)
    # A removed app's mount or job can fail as it loses its database. systemd would report that until a reboot.
    if services := [os.path.basename(path).replace("@.", "@*.") for path in step["paths"] if path.endswith(".service")]:
        run(["systemctl", "reset-failed", *services])
    run(DAEMON_RELOAD)


def task(step: dict, manifest: dict) -> None:
    code, output = watched(step["command"], step["within"])
    if code:
        raise Failed(f"{step['name']} failed with status {code}", output)
    manifest["tasks"][step["key"]] = {"component": step["component"], "stamp": step["stamp"]}


def marker(step: dict, manifest: dict) -> None:
    """An empty file that says something by being there, and a program that acts on that."""
    if step["present"]:
        os.makedirs(os.path.dirname(step["path"]), exist_ok=True)
        write_atomically(step["path"], b"", 0o644)
    else:
        discard([step["path"]])
    if step["then"]:
        require([step["then"]])


def remember(step: dict, manifest: dict) -> None:
    """Every server of the site, so that any one of them can tell who has left."""
    manifest["servers"] = step["servers"]


def record_apply(step: dict, manifest: dict) -> None:
    """Which colonnade brought this server to which spec."""
    manifest["last_apply"] = step["last_apply"]


def remove_site(step: dict, manifest: dict) -> None:
    """Nothing of the site stays but packages, and archived data."""
    discard([path for path in (*manifest["files"], *manifest["programs"]) if path not in HOSTS])
    archive_data(step, manifest)
    hosts = f"127.0.0.1 localhost\n::1 localhost\n{step['address']} {step['name']}\n"
    for path in (path for path in HOSTS if path in manifest["files"]):
        write_atomically(path, hosts.encode(), 0o644)
    for folder in WITH_SECRETS:
        shutil.rmtree(folder, ignore_errors=True)
    run(DAEMON_RELOAD)
    manifest.clear()


def archive_data(step: dict, manifest: dict) -> None:
    for path in step["data"]:
        if os.path.exists(path):
            shutil.rmtree(path + ".retired", ignore_errors=True)
            os.replace(path, path + ".retired")


DO = {
    "remember": remember,
    "marker": marker,
    "record-apply": record_apply,
    "retire": remove_site,
    "archive-data": archive_data,
    "install": install,
    "upgrade": upgrade,
    "check": check_files,
    "user": user,
    "directory": directory,
    "files": files,
    "remove": remove,
    "unit": unit,
    "restart": restart,
    "task": task,
}
