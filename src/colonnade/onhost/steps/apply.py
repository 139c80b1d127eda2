"""Carries out the steps of a plan on one server, in order, and answers after each. Stops at the first failure.

A rerun after any interruption converges: files are written atomically, and the manifest learns of a step only
when it is done.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from typing import assert_never

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.archives import COMPILED
from colonnade.onhost.lib.commands import require, run
from colonnade.onhost.lib.files import LOCK, exclusive, write_atomically
from colonnade.onhost.lib.manifest import load_manifest, save_manifest
from colonnade.onhost.steps import plan_steps as plan
from colonnade.onhost.steps.access_lease import AccessLease, undone_unless_confirmed
from colonnade.onhost.steps.app_packages import install_app_packages
from colonnade.onhost.steps.compiled_programs import write_compiled_copies
from colonnade.onhost.steps.packages import install_packages, lift_policy, require_reboot, upgrade_packages
from colonnade.onhost.steps.pausing import stop_app
from colonnade.onhost.steps.replace_files import check_file, discard, give, read_file, replace_files
from colonnade.onhost.steps.units import DAEMON_RELOAD, NotReady, Systemd, restart_unit, start_unit, stop_unit
from colonnade.onhost.steps.waiting import watched

HOSTS = ("/etc/hosts", "/etc/cloud/templates/hosts.debian.tmpl")
"""The second is what cloud-init makes the first of at each boot."""
# Keys of certificates and passwords, which no manifest names one by one.
WITH_SECRETS = ("/etc/colonnade", "/srv/colonnade", "/var/lib/colonnade-certificates", "/var/lib/colonnade-domains")


def carry_out(steps: plan.Steps, lease: AccessLease | None = None) -> Iterator[plan.Answer]:
    """Runs the steps in order, and yields the result of each. Steps that could end all logins come with a lease."""
    try:
        # An earlier run whose operator vanished may still be at its last step.
        lock = exclusive(LOCK, 30)
    except BlockingIOError:
        yield {"step": 0, "ok": False, "problem": "an earlier apply is still running here", "detail": ""}
        return
    with lock:
        lift_policy()
        systemd = Systemd()
        try:
            with undone_unless_confirmed(lease) if lease else nullcontext():
                yield from _run_steps(steps, load_manifest(), systemd)
        except Failed as failed:
            yield {"step": 0, "ok": False, "problem": failed.problem, "detail": failed.detail}
        finally:
            systemd.end()


def _run_steps(steps: plan.Steps, manifest: Document, systemd: Systemd) -> Iterator[plan.Answer]:
    """Runs the steps in order and yields a result for each. Saves the manifest after each, and ends at a failure."""
    former = {path: read_file(path) for step in steps for path in _reverts(step)}
    for number, step in enumerate(steps):
        started = time.monotonic()
        try:
            systemd.before(steps[number:])
            _run_step(step, manifest)
            systemd.after(steps[number:])
        except Failed as failed:
            problem = failed.problem + (revert(step, former) if isinstance(failed, NotReady) else "")
            yield {"step": number, "ok": False, "problem": problem, "detail": failed.detail[-3000:]}
            return
        except (OSError, subprocess.SubprocessError) as error:
            yield {"step": number, "ok": False, "problem": str(error), "detail": ""}
            return
        save_manifest(manifest)
        yield {"step": number, "ok": True, "seconds": round(time.monotonic() - started, 3)}


def _run_step(step: plan.ServerStep, manifest: Document) -> None:
    if step["op"] == "install":
        install(step, manifest)
    elif step["op"] == "install-for-apps":
        install_app_packages(step["keys"], step["protected"])
        flush_system()
    elif step["op"] == "upgrade":
        upgrade(step)
    elif step["op"] == "check":
        check_files(step)
    elif step["op"] == "user":
        add_user(step, manifest)
    elif step["op"] == "directory":
        make_directory(step, manifest)
    elif step["op"] == "files":
        write_files(step, manifest)
    elif step["op"] == "prepare-units":
        for files in step["files"]:
            write_files(files, manifest)
    elif step["op"] == "remove":
        remove_files(step, manifest)
    elif step["op"] == "unit":
        if step["action"] == "stop":
            stop_unit(step, manifest)
        else:
            start_unit(step, manifest)
    elif step["op"] == "restart":
        restart_unit(step)
    elif step["op"] == "task":
        run_task(step, manifest)
    elif step["op"] == "stop-app":
        stop_app(step)
    elif step["op"] == "marker":
        set_marker(step)
    elif step["op"] == "remember":
        # Every server knows all servers, so that each can tell who has left.
        manifest["servers"] = step["servers"]
    elif step["op"] == "record-apply":
        manifest["last_apply"] = step["last_apply"]
    elif step["op"] == "retire":
        remove_site(step, manifest)
    elif step["op"] == "archive-data":
        archive_data(step["data"])
    else:
        assert_never(step)


def _reverts(step: plan.ServerStep) -> list[str]:
    return step.get("reverts", []) if step["op"] == "unit" and step["action"] != "stop" else []


def revert(step: plan.ServerStep, former: Mapping[str, plan.NewFile | None]) -> str:
    """Restarts a unit with the files that it had before this run. Returns what the error adds about that."""
    if step["op"] != "unit" or step["action"] == "stop":
        return ""
    old = [file for path in _reverts(step) if (file := former[path])]
    if len(old) < len(_reverts(step)) or all(file == read_file(file["path"]) for file in old):
        return ""
    try:
        replace_files(old)
        restart_unit(step)
    except Failed as failed:
        return f"; with its former settings: {failed.problem}"
    return "; it runs with its former settings again"


def install(step: plan.InstallPackages, manifest: Document) -> None:
    """Installs the step's packages, flushes them to disk, and records them in the manifest."""
    install_packages(step["names"])
    flush_system()
    for name in step["names"]:
        manifest["packages"][name] = {"component": step["component"]}


def upgrade(step: plan.UpgradePackages) -> None:
    """Upgrades all packages, and flushes them to disk."""
    if step["reboot"]:
        require_reboot()
    upgrade_packages()
    flush_system()
    # A restart shall use the new unit files.
    run(DAEMON_RELOAD)


def flush_system() -> None:
    """Flushes the files that the scripts of packages have written. dpkg flushes only the packages' own files."""
    require(["sync", "--file-system", "/etc", "/usr", "/var/lib"])


def check_files(step: plan.CheckFiles) -> None:
    """Asks daemons whether they accept the files that they have: a new version may not."""
    for path, check in step["checks"]:
        check_file(path, check)


def add_user(step: plan.AddUser, manifest: Document) -> None:
    """Creates the system user unless it exists, adds it to its groups, and records it in the manifest."""
    name = step["name"]
    if run(["id", "-u", name]).returncode:
        home = ["--home-dir", step["home"], "--no-create-home", "--shell", step["shell"]]
        require(["useradd", "--system", "--user-group", *home, name])
    for group in step["groups"]:
        require(["usermod", "--append", "--groups", group, name])
    manifest["users"][name] = {"component": step["component"], "groups": step["groups"]}


def make_directory(step: plan.MakeDirectory, manifest: Document) -> None:
    """Creates the directory, sets its owner and mode, and records it in the manifest."""
    path = step["path"]
    os.makedirs(path, exist_ok=True)
    give(path, step)
    os.chmod(path, int(step["mode"], 8))
    manifest["directories"][path] = {"component": step["component"]}


def write_files(step: plan.WriteFiles, manifest: Document) -> None:
    """Replaces the step's files, and records them in the manifest."""
    replace_files(step["files"])
    write_compiled_copies(file["path"] for file in step["files"] if file.get("base64"))
    for file in step["files"]:
        manifest["files"][file["path"]] = {"component": step["component"]}


def remove_files(step: plan.RemoveFiles, manifest: Document) -> None:
    """Removes the files from the disk and the manifest, clears their services' failures, and reloads systemd."""
    discard([path + COMPILED for path in step["paths"] if path.endswith(".zip")] + step["paths"])
    for path in step["paths"]:
        manifest["files"].pop(path, None)
        manifest["programs"].pop(path, None)
    # A removed app's mount or job can fail as it loses its database. systemd would report that until a reboot.
    if services := [os.path.basename(path).replace("@.", "@*.") for path in step["paths"] if path.endswith(".service")]:
        run(["systemctl", "reset-failed", *services])
    run(DAEMON_RELOAD)


def run_task(step: plan.RunTask, manifest: Document) -> None:
    """Runs the task's command and records its stamp in the manifest. Raises `Failed` if the command fails."""
    code, output = watched(step["command"], step["within"])
    if code:
        raise Failed(f"{step['name']} failed with status {code}", output)
    manifest["tasks"][step["key"]] = {"component": step["component"], "stamp": step["stamp"]}


def set_marker(step: plan.SetMarker) -> None:
    """Makes or removes a file that says something by being there, and runs the program that acts on it."""
    if step["present"]:
        os.makedirs(os.path.dirname(step["path"]), exist_ok=True)
        write_atomically(step["path"], step.get("text", "").encode())
    else:
        discard([step["path"]])
    if step["then"]:
        require([step["then"]])


def remove_site(step: plan.RemoveSite, manifest: Document) -> None:
    """Removes all of the site but its packages, and archives its data."""
    discard([path for path in (*manifest["files"], *manifest["programs"]) if path not in HOSTS])
    archive_data(step["data"])
    hosts = f"127.0.0.1 localhost\n::1 localhost\n{step['address']} {step['name']}\n"
    for path in (path for path in HOSTS if path in manifest["files"]):
        write_atomically(path, hosts)
    for folder in WITH_SECRETS:
        shutil.rmtree(folder, ignore_errors=True)
    run(DAEMON_RELOAD)
    manifest.clear()


def archive_data(paths: list[str]) -> None:
    """Renames each path to end in `.retired`, and deletes an earlier folder of that name."""
    for path in paths:
        if os.path.exists(path):
            shutil.rmtree(path + ".retired", ignore_errors=True)
            os.replace(path, path + ".retired")
