"""Variables that a bundler compiles into the scripts for browsers. Only the build can use them, as `build_args`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path, PurePosixPath

from colonnade.errors import UserError
from colonnade.init.dockerfile_syntax import read_instructions
from colonnade.init.documents import read_text
from colonnade.init.environment import add_variables
from colonnade.init.found_app import FoundApp
from colonnade.init.node_frameworks import SVELTEKIT, Framework
from colonnade.init.project_texts import read_matching
from colonnade.init.variable_files import read_variable_file
from colonnade.init.variables import Variable
from colonnade.model.app import App
from colonnade.model.design import Note

PREFIXES = ("NEXT_PUBLIC_", "VITE_", "REACT_APP_", "VUE_APP_", "GATSBY_")
ARGUMENTS = "# Each name of build_args in the spec needs a line `ARG NAME` here."
FOR_PRODUCTION = ".env.production"
"""Bundlers read this file themselves, but the .dockerignore of `init` keeps it from the build."""
BROWSER_CODE = re.compile(r"(?!.*[._](spec|min|d)\.).*\.([cm]?[jt]sx?|svelte|vue)")


def prefixes_of(framework: Framework | None) -> tuple[str, ...]:
    """Returns how the names of the variables begin that the build of this framework compiles in."""
    return (*PREFIXES, "PUBLIC_") if framework and framework.name == SVELTEKIT else PREFIXES


def read_for_build(app: FoundApp, root: Path) -> None:
    """Adds the variables of .env.production to an app whose Dockerfile init writes for Node.js."""
    if app.compiled_prefixes and (root / FOR_PRODUCTION).is_file():
        add_variables(app, root, read_variable_file(app, root, FOR_PRODUCTION, FOR_PRODUCTION))


def pass_to_build(app: FoundApp, root: Path) -> None:
    """Lets the build of the app's Dockerfile have the bundler's variables. Call it after all files are read."""
    file = PurePosixPath(app.path, str(app.image["dockerfile"]))
    if app.compiled_prefixes:
        add_variables(app, root, list(_read_by_source(app, root)))
        app.files[file] = _with_arguments(app.files[file], app.compiled_names)
        return
    # The project's own image may read the variable at its start too, so the variable stays in `env`.
    for name in sorted(argument_names(read_text(root / file)) - app.build_args.keys()):
        if name.startswith(PREFIXES) and name in app.env and "${" not in app.env[name]:
            app.put(app.account.declare("build step", f"ARG {name}", str(file)), f"build_args.{name}", app.env[name])


def _read_by_source(app: FoundApp, root: Path) -> Iterator[Variable]:
    """Yields the bundler's variables that the source reads and no file declares. Vercel keeps them elsewhere."""
    name = rf"(?:{'|'.join(app.compiled_prefixes)})\w+"
    pattern = re.compile(rf"\benv\.({name})|({name})(?=[\w\s,]*\}}\s*from\s*.\$(?:env|app/env)/)")
    known = set(app.compiled_names)
    for source, text in read_matching(root, BROWSER_CODE).items():
        for match in pattern.finditer(text):
            if (variable := match[1] or match[2]) not in known:
                known.add(variable)
                yield Variable(variable, source)


def _with_arguments(dockerfile: str, names: list[str]) -> str:
    """Returns the Dockerfile with an ARG for each name. The last stage keeps the values, for code that runs later."""
    arguments = "".join(f"ARG {name}\n" for name in names)
    kept = "".join(f"ENV {name}=${name}\n" for name in names)
    return dockerfile.replace(f"{ARGUMENTS}\n", f"{ARGUMENTS}\n{arguments}") + arguments + kept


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
