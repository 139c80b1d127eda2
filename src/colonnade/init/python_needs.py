"""What a Python app needs besides its source: a version of Python, packages, a front end, features of PostgreSQL."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from pathlib import Path, PurePosixPath
from platform import python_version
from typing import Any

from colonnade.errors import UserError
from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.documents import as_table, read_document, read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.services import add_pooler_setting, add_session_feature
from colonnade.init.sources import (
    MOST,
    SKIPPED,
    Module,
    argument,
    name_of,
    nearest_files,
    python_files,
    text_of,
)
from colonnade.init.uploads import path_of
from colonnade.init.variables import platform_switches
from colonnade.init.volumes import ask_about_sqlite
from colonnade.operations.deploy.build.app_servers import SITE_SETTINGS
from colonnade.operations.deploy.build.project import other_python
from colonnade.operations.deploy.build.wheels import DEBIAN_13

SESSION_FEATURE = re.compile(
    r"\bpg_(?:try_)?advisory_lock\b|(?:(?<=import )|(?<=from ))(?:django_pglocks|pglock|procrastinate|pgpubsub)\b"
    r"|(?<=[\"'])LISTEN(?= )"
)
POOLER_SETTING = re.compile(r"""(?m)^[^#\n]*DISABLE_SERVER_SIDE_CURSORS["']\]?\s*[:=]\s*True\b""")
SQLITE = re.compile(r"sqlite(\+\w+)?:///(?!:memory:)")
SETUP = re.compile(r"settings|(?:^|/)(?:config|app|main|wsgi|asgi|__init__)\.py$")
WRITE = re.compile(r"\b(?:mkdir|makedirs)$|FileHandler$")
FIRST_REVISION = re.compile(r"(?m)^down_revision\b.*= None")
LOCKS = {"pnpm-lock.yaml": "pnpm", "yarn.lock": "yarn"}


def add_needs(app: FoundApp, root: Path) -> None:
    for folder in dict.fromkeys((root / app.path, root)):
        _add_project_file(app, root, folder / "pyproject.toml")
        _add_front_end(app, root, folder / "package.json")
    below = (folder.glob(f"{depth}package.json") for folder in (root, root / app.path) for depth in ("*/", "*/*/"))
    for path in sorted({path for paths in below for path in paths}):
        is_foreign = (
            any(part in (*SKIPPED, "vendor") or part[0] == "." for part in path.relative_to(root).parts)
            or "static" in path.relative_to(root).parts[:-2]
        )
        if path.parent != root / app.path and not is_foreign:
            _add_front_end(app, root, path)
    seen, behind_pooler = set[str](), list[str]()
    for path in sorted(python_files(root / app.path, SKIPPED - {"migrations"}))[:MOST]:
        text, source = read_text(path), path.relative_to(root).as_posix()
        for name in sorted(set(SESSION_FEATURE.findall(text)) - seen):
            add_session_feature(app, name, source)
            seen.add(name)
        # init writes the setting into its own file for every project.
        if POOLER_SETTING.search(text) and path.name != SITE_SETTINGS:
            behind_pooler.append(source)
    if behind_pooler:
        add_pooler_setting(app, "DISABLE_SERVER_SIDE_CURSORS", behind_pooler[0])


def add_sqlite(app: FoundApp, root: Path, modules: Iterable[Module]) -> None:
    """Ask about SQLite, for an app that reads no variable of the site's database."""
    urls = ((module, text) for module in modules for text in module.texts if SQLITE.match(text))
    for module, url in islice(urls, 1):
        ask_about_sqlite(app.account.declare("database", url, module.path.relative_to(root).as_posix()))


def add_outside_settings(app: FoundApp, root: Path, modules: Iterable[Module]) -> None:
    """Ask about providers' variables, without which an app falls back to its settings for development."""
    for module in modules:
        source = module.path.relative_to(root).as_posix()
        for name in platform_switches(module):
            question = "a provider sets it, and the site does not. Does the app use its production settings anyway?"
            app.account.declare("variable", name, source).ask(question, Risk.FAILURE)


def ask_about_unparsed(app: FoundApp, root: Path, modules: Collection[Module]) -> None:
    """Ask about files that cannot be parsed. The Python that runs init may be older than the project's."""
    parsed = {module.path for module in modules}
    for path in (path for path in nearest_files(root) if path not in parsed and path.is_relative_to(root / app.path)):
        source = path.relative_to(root).as_posix()
        question = (
            f"Python {python_version()} cannot parse it, so the spec has nothing from it. "
            "Does it have settings? Then run init with the project's version of Python"
        )
        app.account.declare("file", source, source).ask(question, Risk.FAILURE)


def ask_about_migrations(app: FoundApp, root: Path) -> None:
    """Ask about migrations of a tool that init does not know, or in a place where it does not look."""
    paths = list(python_files(root / app.path, SKIPPED - {"migrations"}))
    scripts = (path.parent for path in paths if path.parent.name in ("migrations", "alembic"))
    if "migrate" not in app.keys and (folder := next(scripts, None)):
        entry = app.account.declare("build step", "migrations", folder.relative_to(root).as_posix())
        entry.ask(shared_questions.MIGRATIONS, Risk.FAILURE)
    for path in (path for path in paths if "versions" in path.parts):
        if FIRST_REVISION.search(text := read_text(path)) and not re.search(r"(?i)create.(table|all)", text):
            question = "it is the first, and creates no table. What sets up an empty database? Let migrate do that"
            app.account.declare("build step", "migration", path.relative_to(root).as_posix()).ask(
                question, Risk.FAILURE
            )


def ask_about_writes(app: FoundApp, root: Path, modules: Iterable[Module]) -> None:
    """Ask about folders and log files that the app makes among its source, in the modules that set it up."""
    known = {entry.name for entry in app.account.questions} | {(app.uploads or "").partition("/")[0]}
    for module in modules:
        source = module.path.relative_to(root).as_posix()
        for place in _written(module) if SETUP.search(source) else ():
            path = PurePosixPath(path_of(module.values.get(name_of(place), place)))
            if path.parts and not path.is_absolute() and path.parts[0] not in known:
                known.add(path.parts[0])
                app.account.declare("volume", path.parts[0], source).ask(shared_questions.FOLDER, Risk.FAILURE)


def _written(module: Module) -> Iterator[ast.expr | None]:
    for node in module.nodes:
        match node:
            case ast.Call(ast.Attribute(path, "mkdir"), []):
                yield path
            case ast.Call(function) if WRITE.search(name_of(function)):
                yield argument(node, 0, "filename")
            case ast.Dict(keys, values) if any(WRITE.search(text_of(value) or "") for value in values):
                yield from (value for key, value in zip(keys, values, strict=True) if text_of(key) == "filename")


def _document(app: FoundApp, root: Path, path: Path) -> dict[str, Any]:
    """Parse a file. A file with an error is empty, and becomes a question."""
    try:
        return read_document(path) if path.is_file() else {}
    except UserError as error:
        source = path.relative_to(root).as_posix()
        app.account.declare("file", source, source).ask(
            f"{error.problem}. Which build steps does it have?", Risk.FAILURE
        )
        return {}


def _add_project_file(app: FoundApp, root: Path, path: Path) -> None:
    document, source = _document(app, root, path), path.relative_to(root).as_posix()
    project = as_table(document.get("project"))
    if required := other_python(document, DEBIAN_13.python):
        question = f"the app needs Python {required}, and the servers have {DEBIAN_13.python}. Can it use a Dockerfile?"
        app.account.declare("setting", "requires-python", source).ask(question, Risk.FAILURE)
    tool = as_table(document.get("tool"))
    written = (as_table(tool.get("setuptools_scm")).get(key) for key in ("write_to", "version_file"))
    for name in (name for name in written if isinstance(name, str) and not (path.parent / name).is_file()):
        question = "setuptools_scm writes it, and not in a release. Does the app import it? Then run `pip install -e .`"
        app.account.declare("build step", name, source).ask(question, Risk.FAILURE)
    has_packages = project.get("dependencies") or any(path.parent.glob("requirements*"))
    for group in as_table(document.get("dependency-groups")):
        entry = app.account.declare("build step", f"[dependency-groups] {group}", source)
        if re.search(r"dev|test|lint|docs|typ", group) or (has_packages and not re.search("prod|main|deploy", group)):
            entry.leave_out("dependency groups are not installed")
        else:
            question = "dependency groups are not installed. Can its packages move to dependencies of [project]?"
            entry.ask(question, Risk.FAILURE)


def _add_front_end(app: FoundApp, root: Path, path: Path) -> None:
    document = _document(app, root, path)
    scripts = as_table(document.get("scripts"))
    if document.get("dependencies") and not any("build" in name for name in scripts):
        question = "they are not installed. Does the app serve files from node_modules? Then copy them in build"
        app.account.declare("build step", "dependencies", path.relative_to(root).as_posix()).ask(question, Risk.FAILURE)
    for name in (name for name in scripts if "build" in name):
        entry = app.account.declare("build step", name, path.relative_to(root).as_posix())
        if name == "build" and path.parent == root / app.path:
            tool = next((tool for lock, tool in LOCKS.items() if path.with_name(lock).is_file()), "npm")
            app.put(entry, "build", f"{tool} run build")
            if not path.with_name("node_modules").is_dir():
                app.remarks.append(f"build uses this computer's node_modules: run `{tool} install` before you deploy")
        elif "build" in scripts and name != "build":
            entry.leave_out("the script build is the usual one")
        else:
            entry.ask("does the app serve files that this script makes? Then name it in build", Risk.FAILURE)
