"""What can be known of an app before a machine starts: its requirements, its module and its programs exist."""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable
from functools import cache as cached
from functools import partial
from pathlib import Path
from typing import Any

from colonnade.build import programs, requirements
from colonnade.build import source_tree as tree
from colonnade.build.app_servers import normalised
from colonnade.build.archive import Member
from colonnade.build.build_or_pull import check_image
from colonnade.build.cache import default_cache
from colonnade.build.packages import Site, commands
from colonnade.build.project import read_toml
from colonnade.build.pythons import blaming_python, pythons_for
from colonnade.build.uploads import kept_folders
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App


def check(app: App, target: Target, log: Callable[[str], None], cache: Path | None = None) -> None:
    """Raises UserError for what would fail a build.

    Imports nothing of the app, and asks the index only after a change.
    """
    if app.image:
        check_image(app, app.image, target.machine)
        return
    tree.check_size(app.path, *kept_folders(app))
    cache = cache or default_cache()
    (python,) = pythons_for(app, (target,), cache, log)
    with blaming_python(app, python):
        _check_python_app(app, python.target, log, cache)


def _check_python_app(app: App, target: Target, log: Callable[[str], None], cache: Path) -> None:
    """Checks the requirements, the programs and the entry point. Installs the packages if only they can tell."""
    required = requirements.find(app.path, cache, target.python)
    project = read_toml(required.project / "pyproject.toml")
    site = Site(app, required, target, cache)
    if required.file is not None:
        site.choose(log)
    programs.check_scripts(app, cached(partial(_shipped_files, app)))
    installed = cached(partial(_installed_programs, site, log))
    programs.check_installed(app, installed, log, has_requirements=required.file is not None)
    files = tuple(Member(name, app.path / name) for name in tree.entry_files(app) if (app.path / name).is_file())
    if files or app.command is not None:
        tree.check_entry(app, files, None)
        if required.file is None and (missing := _imported(app.path, files)):
            _refuse_groups(required.project, project, missing)
            log(f"warning: {app.name}: {files[0].name} imports {', '.join(missing)}, and there are no requirements")
        return
    # Only the packages tell whether one of them has the module.
    path, _ = site.install(log) if required.file else (None, ())
    source = tree.read_source(app.path).members
    tree.check_entry(app, (*source, *_own_package(site, source, log)), path)


def _own_package(site: Site, source: tuple[Member, ...], log: Callable[[str], None]) -> tuple[Member, ...]:
    """Returns the files that the project adds to its packages, if it has a build system."""
    from colonnade.build import own_package

    return own_package.install(site.app, site.requirements, site.target.python, source, site.cache, log).members


def _shipped_files(app: App) -> set[str]:
    return {member.name for member in tree.read_source(app.path, *kept_folders(app)).members if not member.folder}


def _installed_programs(site: Site, log: Callable[[str], None]) -> set[str]:
    """Installs the app's packages, and returns the names of their programs. A deploy uses the same installation."""
    path, _ = site.install(log)
    own = _own_package(site, tree.read_source(site.app.path, *kept_folders(site.app)).members, log)
    names = (member.name for member in (*(commands(path, site.app) if path else ()), *own))
    return {name.removeprefix("bin/") for name in names if name.startswith("bin/")}


def _refuse_groups(folder: Path, project: dict[str, Any], missing: list[str]) -> None:
    """Raises if a missing package is listed in `[dependency-groups]`."""
    for group, lines in project.get("dependency-groups", {}).items():
        if names := sorted({normalised(str(line)) for line in lines}.intersection(missing)):
            problem = f"{names[0]} is only in [dependency-groups] {group}, and groups are not installed"
            raise UserError(str(folder / "pyproject.toml"), problem, "move its packages to dependencies of [project]")


def _imported(folder: Path, files: tuple[Member, ...]) -> list[str]:
    """Returns the packages that the files import, and that neither Python nor the folder has."""
    try:
        nodes = [node for file in files for node in ast.walk(ast.parse(file.read()))]
    except (SyntaxError, ValueError):
        return []
    names = {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    names |= {str(node.module) for node in nodes if isinstance(node, ast.ImportFrom) and not node.level}
    packages = {name.partition(".")[0] for name in names} - sys.stdlib_module_names
    return sorted(name for name in packages if not (folder / name).is_dir() and not (folder / f"{name}.py").is_file())
