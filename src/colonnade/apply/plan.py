"""Design minus Actual is a Plan. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from graphlib import TopologicalSorter

from colonnade.apply.app_packages import app_package_changes
from colonnade.apply.generations import new_generations, removed_apps
from colonnade.apply.markers import marker_changes
from colonnade.apply.members import members_change
from colonnade.apply.new_servers.plan import missing_releases, missing_state_files
from colonnade.apply.standby import standby_markers, while_standing_by
from colonnade.apply.unit_changes import removed_units, unit_changes
from colonnade.components import discover
from colonnade.model.actual import Actual, Description
from colonnade.model.design import Design, ServerDesign
from colonnade.model.plan import GENERATION, PREPARE, PROGRAMS, RELEASE, RETIRE, Change, Plan, SendProgram
from colonnade.model.resources import Archive, Directory, File, Package, Program, Resource, Task, User
from colonnade.onhost.steps.plan_steps import (
    AddUser,
    InstallPackages,
    MakeDirectory,
    NewFile,
    RemoveFiles,
    RunTask,
    StopApp,
    WriteFiles,
)

NO_OTHER_SERVER = "requests can fail for some seconds: no other server takes them"
# The ends of what a program reads: its archive, its SQL and its shell variables.
PROGRAM_PARTS = (".zip", ".sql", "/settings")


def make_plan(design: Design, actual: Mapping[str, Actual], stands_by: bool = False) -> Plan:
    """Compares the design with the servers that were read, and returns the changes by phase."""
    changes = list(standby_markers(design.layout.site, actual) if stands_by else ())
    for name, server in design.servers.items():
        if name in actual:
            state = actual[name]
            changes += members_change(design.layout.site.servers, name, state)
            changes += _prepare(server, state)
            changes += app_package_changes(design.layout, name, state)
            changes += _background_of_removed_apps(design, name, state)
            changes += _programs(server, state)
            changes += _leftovers(server, state, list(removed_apps(design, name, state)))
            hashes = {file.path: file.sha256 for _, file in server.all(File)}
            for component, resources in server.components:
                wanted = while_standing_by(component, resources) if stands_by else resources
                changes += _component(name, component, wanted, hashes, state)
    if not stands_by:
        copies = list(missing_releases(design.layout.site, actual))
        changes += [*copies, *new_generations(design, actual, copies)]
    changes += missing_state_files(design.layout.site, actual)
    changes += marker_changes(design.layout.site, actual)
    marked = tuple(replace(c, first=_affects_nothing_running(c, actual[c.server])) for c in changes)
    if len(design.servers) == 1:
        marked = tuple(replace(c, effect=NO_OTHER_SERVER) if _stops_requests(c) else c for c in marked)
    return Plan(((PREPARE,), (PROGRAMS,), (RELEASE,), *design.order, (GENERATION,), (RETIRE,)), marked)


def _stops_requests(change: Change) -> bool:
    component = discover().get(change.component)
    return bool(change.stops and not change.first and component and (component.survives or component.needed_by))


def _affects_nothing_running(change: Change, actual: Actual) -> bool:
    """Returns whether nothing that runs can notice the change: it only prepares, or precedes a first start."""
    if change.component in (PREPARE, PROGRAMS, RELEASE, RETIRE):
        return not change.stops
    if change.component == GENERATION:
        return change.action == "start"
    component = discover().get(change.component)
    if component and component.changes_at_once:
        return True
    return all(unit["component"] != change.component for unit in actual.manifest["units"].values())


def _prepare(design: ServerDesign, actual: Actual) -> Iterator[Change]:
    """Yields a server's first changes: archives and other early files, then all packages, users and directories."""
    server = design.server.name
    early = [(c, f) for c, f in design.all(File) if f.early and _differs(f, actual.files.get(f.path))]
    if archives := [file for _, file in early if isinstance(file, Archive)]:
        # Always as new files: an archive that was damaged has no difference to show.
        yield replace(_files(server, PREPARE, "base", archives, actual), action="add")
    for component, file in early:
        if not isinstance(file, Archive):
            yield _files(server, PREPARE, component, [file], actual)
    missing = sorted({p.name for _, p in design.all(Package)} - actual.packages)
    if missing:
        step: InstallPackages = {"op": "install", "names": missing, "component": "base"}
        yield Change(server, PREPARE, "install", " ".join(missing), step=step)
    users = {user.name: (component, user) for component, user in design.all(User)}
    # A group is made with its user, so those that others join come first.
    joined = TopologicalSorter({name: user.groups for name, (_, user) in sorted(users.items())})
    for component, user in (users[name] for name in joined.static_order() if name in users):
        if user.name not in actual.users or actual.manifest["users"].get(user.name, {}).get("groups") != list(
            user.groups
        ):
            yield _user_change(server, component, user)
    directories = {d.path: (c, d) for c, d in design.all(Directory)}
    for path, (component, directory) in sorted(directories.items()):
        if _file_contents(directory) != _mode_and_owner(actual.directories.get(path)):
            yield _directory_change(server, component, directory, actual)


def _user_change(server: str, component: str, user: User) -> Change:
    step = AddUser(
        op="user", component=component, name=user.name, home=user.home, shell=user.login_shell, groups=[*user.groups]
    )
    return Change(server, PREPARE, "add", f"user {user.name}", step=step)


def _directory_change(server: str, component: str, directory: Directory, actual: Actual) -> Change:
    owner, group, mode = _file_contents(directory)
    step = MakeDirectory(op="directory", component=component, path=directory.path, owner=owner, group=group, mode=mode)
    action = "change" if actual.directories.get(directory.path) else "add"
    return Change(server, PREPARE, action, f"{directory.path}/", step=step)


def _programs(design: ServerDesign, actual: Actual) -> Iterator[Change]:
    """Yields a change for each executable that the server lacks, or has with another hash."""
    for component, program in design.all(Program):
        if actual.manifest["programs"].get(program.path, {}).get("sha256") != program.sha256:
            step = SendProgram(
                op="program",
                component=component,
                path=program.path,
                requirement=program.requirement,
                executable=program.executable,
                machine=program.machine,
                sha256=program.sha256,
            )
            yield Change(design.server.name, PROGRAMS, "send", program.path, step=step)


def _file_contents(resource: Directory | File) -> tuple[str, ...]:
    return resource.owner, resource.group, f"{resource.mode:o}"


def _mode_and_owner(current: Description) -> tuple[str, ...]:
    return () if current is None else current[1:]


def _differs(file: File, current: Description) -> bool:
    """Returns whether the server's file is missing, or has another content, owner or mode."""
    return current is None or current != (file.sha256, *_file_contents(file))


def _component(
    server: str, component: str, resources: tuple[Resource, ...], hashes: Mapping[str, str], actual: Actual
) -> Iterator[Change]:
    """Yields a component's changes on a server: its files, then its units, then its tasks."""
    files = [r for r in resources if isinstance(r, File)]
    changed = [f for f in files if not f.early and _differs(f, actual.files.get(f.path))]
    if changed:
        yield _files(server, component, component, changed, actual)
    yield from unit_changes(server, component, resources, hashes, actual)
    for task in (r for r in resources if isinstance(r, Task)):
        yield from _task(server, component, task, hashes, actual)


def _files(server: str, phase: str, component: str, files: Sequence[File], actual: Actual) -> Change:
    """Returns one change for a component's files, because they are checked and swapped together."""
    step: WriteFiles = {"op": "files", "component": component, "files": [_wire(f) for f in files]}
    new = all(actual.files.get(f.path) is None for f in files)
    return Change(server, phase, "add" if new else "change", " ".join(f.path for f in files), step=step)


def _wire(file: File) -> NewFile:
    """Converts a File to the dictionary that is sent to the server."""
    owner, group, mode = _file_contents(file)
    return {
        "path": file.path,
        "content": file.content,
        "base64": isinstance(file, Archive),
        "owner": owner,
        "group": group,
        "mode": mode,
        "prepare": file.prepare,
        "check": file.check,
        "secret": file.secret,
    }


def _task(server: str, component: str, task: Task, hashes: Mapping[str, str], actual: Actual) -> Iterator[Change]:
    """Yields the change that runs a task, unless it has run with the same command and files."""
    key, stamp = f"{component}/{task.name}", "|".join([task.command, *(hashes.get(path, "") for path in task.on)])
    if actual.manifest["tasks"].get(key, {}).get("stamp") == stamp:
        return
    step = RunTask(
        op="task", component=component, name=task.name, command=task.command, within=task.within, key=key, stamp=stamp
    )
    yield Change(server, component, "run", task.name, step=step, last=task.last)


def _background_of_removed_apps(design: Design, server: str, actual: Actual) -> Iterator[Change]:
    """Lets processes and jobs finish while their app has its database and cache. Workers serve until the cleanup."""
    for app in sorted(actual.apps.keys() - {app.name for app in design.layout.site.apps}):
        step = StopApp(op="stop-app", app=app, forget=False, jobs=True)
        yield Change(server, PREPARE, "stop", f"background work of {app}", "none, it is no longer needed", step=step)


def _leftovers(design: ServerDesign, actual: Actual, apps: list[Change]) -> Iterator[Change]:
    """Yields the removal of what the manifest has and the design lacks. Packages and data stay: others may use them."""
    stopped = [*apps, *removed_units(design, actual)]
    yield from stopped
    paths = {file.path for _, file in design.all(File)}
    programs = {program.path for _, program in design.all(Program)}
    obsolete = sorted({*actual.manifest["files"], *actual.manifest["programs"]} - paths - programs)
    # A unit that is still to be stopped keeps its files until then, and a program its parts until it is replaced.
    late = [path for path in obsolete if stopped or _is_part_of_program(path, actual.files.get(path))]
    for phase, removed in ((PREPARE, [path for path in obsolete if path not in late]), (RETIRE, late)):
        if removed:
            step: RemoveFiles = {"op": "remove", "component": "base", "paths": removed}
            yield Change(design.server.name, phase, "remove", " ".join(removed), step=step)


def _is_part_of_program(path: str, current: Description) -> bool:
    is_executable = current is not None and int(current[3], 8) & 0o100
    return bool(is_executable) or path.endswith(PROGRAM_PARTS)
