"""Variables that a bundler compiles into the scripts for browsers. Only the build can use them, as `build_args`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from colonnade.errors import UserError
from colonnade.init.declarations import BuildArgument, Declaration, Unused, Variable, variables_in
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import read_instructions
from colonnade.init.formats.variable_files import read_examples, read_variable_file
from colonnade.init.project.deployment_files import FOR_DEVELOPERS
from colonnade.init.project.documents import read_text
from colonnade.init.project.private_files import is_private
from colonnade.init.project.walk import SKIPPED, nearest, walk
from colonnade.init.stacks.node_frameworks import SVELTEKIT, Framework
from colonnade.model.app import App
from colonnade.model.design import Note

PREFIXES = ("NEXT_PUBLIC_", "VITE_", "REACT_APP_", "VUE_APP_", "GATSBY_")
FOR_PRODUCTION = ".env.production"
"""Bundlers read this file themselves, but the .dockerignore of `init` keeps it from the build."""
BROWSER_CODE = re.compile(r"(?!.*[._](spec|min|d)\.).*\.([cm]?[jt]sx?|svelte|vue)")
NOT_SOURCE = {*SKIPPED, "vendor", "spec", "dist", "__tests__", "static", "public"}


def with_compiled_variables(
    root: Path, framework: Framework | None, of_files: Sequence[Declaration]
) -> Iterator[Declaration]:
    """Yields the declarations of an app whose Dockerfile init writes, with its bundler's variables as arguments."""
    prefixes = (*PREFIXES, "PUBLIC_") if framework and framework.name == SVELTEKIT else PREFIXES
    of_production = (
        read_variable_file(root, FOR_PRODUCTION, FOR_PRODUCTION) if (root / FOR_PRODUCTION).is_file() else ()
    )
    sources = dict[str, str]()
    for item in (*of_files, *of_production, *read_examples(root), *_read_by_source(root, prefixes)):
        if not (isinstance(item, Variable) and item.name.startswith(prefixes)):
            yield item
        elif item.name in sources:
            yield Unused("variable", item.name, item.source, f"{sources[item.name]} declares it too")
        else:
            sources[item.name] = item.source
            yield BuildArgument(item, is_compiled=True)


def declared_arguments(deployment: Deployment, declared: Sequence[Declaration]) -> list[BuildArgument]:
    """Returns the bundler's variables for which the project's own Dockerfile has an ARG. They stay in `env` too."""
    names = argument_names(deployment.text(deployment.dockerfile or ""))
    names -= {item.variable.name for item in declared if isinstance(item, BuildArgument)}
    variables = (variable for name, variable in variables_in(declared).items() if name in names)
    return [BuildArgument(variable, is_compiled=True) for variable in variables if variable.name.startswith(PREFIXES)]


def _read_by_source(root: Path, prefixes: tuple[str, ...]) -> Iterator[Variable]:
    """Yields the bundler's variables that the source reads. Vercel keeps their values outside of the project."""
    name = rf"(?:{'|'.join(prefixes)})\w+"
    pattern = re.compile(rf"\benv\.({name})|({name})(?=[\w\s,]{{0,1000}}\}}\s*from\s*.\$(?:env|app/env)/)")
    paths = (
        folder / file for folder, _, files in walk(root, NOT_SOURCE) for file in filter(BROWSER_CODE.fullmatch, files)
    )
    for path in nearest(paths):
        source = path.relative_to(root).as_posix()
        if not FOR_DEVELOPERS.search(source) and not is_private(path):
            yield from (Variable(match[1] or match[2], source) for match in pattern.finditer(_readable_text(path)))


def argument_names(dockerfile: str) -> set[str]:
    """Returns the names in the ARG lines of a Dockerfile's stages. No RUN sees an ARG from above the first FROM."""
    names, is_in_stage = set[str](), False
    # The engine judges the syntax of a Dockerfile that is built.
    with suppress(UserError):
        for instruction in read_instructions(dockerfile, "Dockerfile"):
            is_in_stage = is_in_stage or instruction.name == "FROM"
            if instruction.name == "ARG" and is_in_stage:
                names.update(word.partition("=")[0] for word in instruction.argument.split())
    return names


def build_variable_notes(app: App) -> Iterator[Note]:
    """Yields a warning for each variable of a bundler that the spec names, and whose value the build does not get."""
    for name, cure in _not_passed(app):
        yield Note("warning", f"{app.spec_name}: {name} does not reach the build, which compiles it in: {cure}")


def _not_passed(app: App) -> Iterator[tuple[str, str]]:
    """Yields each such variable with its cure."""
    env = dict(app.env)
    at_start = [name for name in (*env, *app.secrets) if name.startswith(PREFIXES)]
    if app.build:
        # The command has the operator's variables, and the folder's .env files.
        known = app.build + "".join(map(_readable_text, app.path.glob(".env*")))
        yield from ((name, f"set it in build, or in {FOR_PRODUCTION}") for name in at_start if name not in known)
    if not (app.image and app.image.dockerfile):
        return
    passed, dockerfile = dict(app.image.build_args), app.image.dockerfile
    declared = argument_names(_readable_text(app.path / dockerfile))
    for name in dict.fromkeys((*at_start, *(name for name in passed if name.startswith(PREFIXES)))):
        cures = []
        is_other = name in env and "${" not in env[name] and env[name] != passed.get(name)
        if is_other or name not in passed:
            cures.append(f"set its value in [apps.{app.spec_name}.build_args]")
        if name not in declared:
            cures.append(f"write `ARG {name}` above the build's RUN in {dockerfile}")
        if cures and name not in app.image.build_secrets:
            yield name, ", and ".join(cures)


def _readable_text(path: Path) -> str:
    """Returns a file's text, or none of a file such as an encrypted .env: a warning must not make `check` fail."""
    try:
        return read_text(path)
    except UserError:
        return ""
