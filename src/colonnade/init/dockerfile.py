"""Translates a Dockerfile, both for an app that runs in its image and for a Python app that runs without."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path, PurePosixPath

from colonnade.init import questions
from colonnade.init.dockerfile_syntax import (
    Stage,
    arguments,
    last_argument,
    read_instructions,
    read_stages,
    stage_values,
)
from colonnade.init.documents import read_text
from colonnade.init.environment import add_variables
from colonnade.init.found_app import FoundApp
from colonnade.init.health import forget_fallback
from colonnade.init.interpolation import interpolate
from colonnade.init.processes import DESTRUCTIVE, ask_about_migration
from colonnade.init.start_scripts import script_of
from colonnade.init.variables import Variable
from colonnade.init.volumes import UPLOADS, add_volumes, add_writable, ask_about_sqlite, keep_folder

NAMES = ("Dockerfile", "Containerfile")
MANIFESTS = ("package.json", "go.mod", "Gemfile", "composer.json", "mix.exs", "Cargo.toml", "pom.xml")
PAGE = re.compile(r"(?:https?://[^/\s'\"]+|\blocalhost:\d+)(/[A-Za-z0-9/_.-]+)")
CHECKED_PORT = re.compile(r"(?:\blocalhost|\b127\.0\.0\.1|\b0\.0\.0\.0|\[::1?\])[: /](\d{1,5})\b")
OWNED = re.compile(r"\bchown\s+-R\s+\S+\s+((?:[\w.-][\w./-]*[ \t]*)+)")
"""Folders that the image gives to its user, which writes there."""
INIT = re.compile(r"(?:\S*(?:tini|dumb-init)\S*(?: -\S*)*|.*\bexec)?")
"""Entry points that run their arguments."""
RUNS_ARGUMENTS = re.compile(r'(?<! in )(?<! in ")\$\{?[@*]|\b(exec|eval) .*\$\{?1')
"""Matches a script that runs its arguments, and not a script that only compares them with names of commands."""
PASSWORD = re.compile(r"(^|_)(PASSWORD|PASSWD|PASS|PWD|SECRET|TOKEN)$")
APACHE = ("/var/run/apache2", "/run/lock/apache2", "/var/log/apache2")
OF_IMAGE = re.compile(
    r"(PYTHON|PIP_|PIPX_|PIPENV_|POETRY_|PDM_|UV_|LC_|LD_)\w*|PATH|VIRTUAL_ENV|LANG|LANGUAGE|DEBIAN_FRONTEND|C\w*FLAGS"
)
"""Variables that set up an image's Python and its build. The site sets up its own."""
WITHOUT_IMAGE = "the app runs without its image"


def recognise(root: Path, dockerfile: str) -> FoundApp:
    """Returns the app that this Dockerfile builds."""
    file = PurePosixPath(dockerfile)
    is_own_project = any((root / file.parent / name).is_file() for name in MANIFESTS)
    context = file.parent if is_own_project else PurePosixPath()
    app = FoundApp("Dockerfile", str(context))
    app.put(app.account.declare("file", dockerfile, dockerfile), "dockerfile", str(file.relative_to(context)))
    return app


def read_for_python(app: FoundApp, root: Path, source: str) -> None:
    """Translates the Dockerfile of an app that runs without its image. `declared_start` reads how it starts."""
    stage = running_stage(app, root)
    app.account.declare("file", source, source).use("apps.web")
    instructions = {
        f"{item.name} in line {item.line}": item for item in read_instructions(read_text(root / source), source)
    }
    document = app.account.hand_over({name: item.argument for name, item in instructions.items()}, source, {})
    document.leave_out(WITHOUT_IMAGE)
    last = {item.name: item for item in stage if item.name in ("CMD", "ENTRYPOINT", "HEALTHCHECK")}
    for name, item in instructions.items():
        if item in last.values() or (item in stage and item.name in ("ENV", "EXPOSE", "VOLUME")):
            document[name].text()
    _add_served(app, stage, source)
    set_already = {entry.name: entry.source for entry in app.account.entries if entry.detail == f"env.{entry.name}"}
    variables = []
    for name, value in stage_values(stage, ("ENV",)).items():
        if OF_IMAGE.fullmatch(name):
            app.account.declare("variable", name, source).leave_out(WITHOUT_IMAGE)
        elif name in set_already:
            app.account.declare("variable", name, source).leave_out(f"{set_already[name]} sets it")
        else:
            variables.append(Variable(name, source, value))
    add_variables(app, root, variables)


def read_for_image(app: FoundApp, root: Path) -> None:
    """Reads the port, the health page and the folders of the stage that runs. All else takes effect in the image."""
    source = str(PurePosixPath(app.path) / str(app.image["dockerfile"]))
    if not any(entry.name == source for entry in app.account.entries):
        app.account.declare("file", source, source).use("dockerfile")
    stage = running_stage(app, root)
    for name, value in stage_values(stage).items():
        if re.search(r"(?i)^sqlite", value) and name not in app.env and not name.endswith("VERSION"):
            ask_about_sqlite(app.account.declare("variable", name, source), value)
        elif value and "$" not in value and PASSWORD.search(name) and name not in (*app.env, *app.secrets):
            app.account.declare("variable", name, source).ask(questions.public_password(name, app.secrets))
    _add_served(app, stage, source)
    for folder in " ".join(OWNED.findall("\n".join(arguments(stage, "RUN")))).split():
        _add_owned(app, folder, source)
    if re.search(r"(^|/)php:.*apache", base := last_argument(stage, "FROM")):
        add_writable(app, app.account.declare("setting", f"FROM {base}", source), APACHE)
    review_start(app, root, source)


def _add_served(app: FoundApp, stage: Stage, source: str) -> None:
    """Accounts for EXPOSE, VOLUME and HEALTHCHECK."""
    values = stage_values(stage)
    add_ports(app, interpolate(" ".join(reversed(arguments(stage, "EXPOSE"))), values).split(), source)
    add_volumes(app, _words(interpolate(" ".join(arguments(stage, "VOLUME")), values)).split(), source)
    add_health_check(app, last_argument(stage, "HEALTHCHECK"), source)


def manifest_folder(app: FoundApp, root: Path) -> str:
    """Returns the folder that is built, or the project's if that has only a Dockerfile and its scripts."""
    return app.path if any((root / app.path / name).is_file() for name in MANIFESTS) else "."


def image_values(app: FoundApp, root: Path) -> dict[str, str]:
    """Returns the values of ARG and ENV in the stage that runs."""
    return stage_values(running_stage(app, root))


def working_folder(app: FoundApp, root: Path) -> str | None:
    """Returns the last WORKDIR, if that is an absolute path."""
    stage = running_stage(app, root)
    folder = interpolate(last_argument(stage, "WORKDIR"), stage_values(stage)).strip("\"' ")
    return folder.rstrip("/") if folder.startswith("/") else None


def review_start(app: FoundApp, root: Path, source: str) -> None:
    """Asks about what the CMD and the ENTRYPOINT of this Dockerfile run each time a worker starts."""
    stage = running_stage(app, root)
    command = _words(last_argument(stage, "CMD"))
    entry_point = _words(last_argument(stage, "ENTRYPOINT"))
    if stage and not (command or entry_point or "entrypoint" in app.image):
        _review_steps(app, "ENTRYPOINT", _inherited_start(app, root, stage), source)
    if "command" not in app.keys:
        _review_steps(app, "CMD", f"{command}\n{_script(app, root, command)}", source)
    else:
        _review_steps(app, "command", _script(app, root, app.keys["command"]), source)
    if "entrypoint" in app.image:
        _review_steps(app, "entrypoint", _script(app, root, str(app.image["entrypoint"])), source)
        return
    script = _script(app, root, _origin(stage, entry_point))
    _review_steps(app, "ENTRYPOINT", script, source)
    # Every command of the spec starts through it.
    takes_commands = RUNS_ARGUMENTS.search(f"{script} {entry_point}") or INIT.fullmatch(entry_point)
    if not takes_commands and (app.processes or app.jobs or app.keys.keys() & {"migrate", "command"}):
        app.account.declare("setting", "ENTRYPOINT", source).ask(questions.ENTRY_POINT)


def _inherited_start(app: FoundApp, root: Path, stage: Stage) -> str:
    """Returns the scripts that the Dockerfile gives to the entry point of its base image."""
    copied = (word for argument in arguments(stage, "COPY") for word in argument.split()[:-1])
    paths = [root / app.path / word for word in copied if "entrypoint" in word and word[0] not in "/-"]
    names = (file.name for path in paths for file in (sorted(path.iterdir()) if path.is_dir() else [path]))
    return _script(app, root, " ".join(names))


def _origin(stage: Stage, command: str) -> str:
    """Returns the project's path of a script, which may get another name in the image."""
    copies = (argument.split()[-2:] for argument in arguments(stage, "COPY"))
    return {PurePosixPath(paths[-1]).name: paths[0] for paths in copies}.get(PurePosixPath(command).name, command)


def _review_steps(app: FoundApp, name: str, script: str, source: str) -> None:
    """Asks about a step of the script that may delete data, and about a migration in it."""
    if step := next((line.strip() for line in script.splitlines() if DESTRUCTIVE.search(line.lower())), None):
        key, value = ("command", "COMMAND") if name in ("CMD", "command") else ("entrypoint", "")
        app.account.declare("process", name, source).ask(questions.destructive_start(step, key, value))
    ask_about_migration(app, name, script, source)


def _script(app: FoundApp, root: Path, command: str) -> str:
    return script_of(command, list(dict.fromkeys((root / app.path, root))))


def _words(argument: str) -> str:
    return " ".join(re.findall(r'[^\s",\[\]]+', argument))


def running_stage(app: FoundApp, root: Path) -> Stage:
    """Returns the stage that runs, of the Dockerfile that init writes or of the deployment's; empty without either."""
    written = app.files.get(PurePosixPath(str(app.image.get("dockerfile", ""))))
    file = app.deployment.dockerfile or ""
    stages = read_stages(written or app.deployment.text(root, file), file)
    return stages.get(app.deployment.target.lower()) or next(reversed(stages.values()), [])


def default_command(app: FoundApp, root: Path) -> str:
    """Returns the words of CMD; empty if the deployment has no Dockerfile, or that has no CMD."""
    return _words(last_argument(running_stage(app, root), "CMD"))


def _add_owned(app: FoundApp, folder: str, source: str) -> None:
    """Records the folder as a volume: as one to keep if it looks like uploads or data, or else as writable."""
    if folder == ".":
        return
    entry = app.account.declare("volume", folder, source)
    if app.uploads and app.uploads.startswith(f"{folder}/"):
        entry.leave_out(f"{app.uploads} in it is kept")
    elif UPLOADS.search(folder) or PurePosixPath(folder).name == "data":
        keep_folder(app, entry)
    else:
        add_writable(app, entry, [folder])


def add_ports(app: FoundApp, ports: Sequence[str], source: str) -> None:
    """Accounts for the ports. The first port is taken for HTTP."""
    for stated in ports:
        entry, port = app.account.declare("port", stated, source), container_port(stated)
        if not app.image:
            entry.leave_out("the site gives each worker its port")
        elif port is None:
            entry.leave_out("a variable holds it")
        else:
            app.put(entry, "port", port)


def add_checked_port(app: FoundApp) -> None:
    """Takes the port from a health check, if no file declares it. Call it after all files are read."""
    for port, source in app.checked_ports[:1]:
        app.put(app.account.declare("port", str(port), source), "port", port)


def container_port(stated: str) -> int | None:
    """Returns the port inside the container; None if a variable without a default holds it."""
    match = re.search(r"(?:^|:)(\d{1,5})(?:-\d+)?(?:/\w+)?$", stated)
    return int(match[1]) if match else None


def add_health_check(app: FoundApp, check: str, source: str) -> None:
    """Takes the health page from `check`, which is a command that requests a page, or the page's path."""
    page = PAGE.search(check) or re.fullmatch(r"(/[\w/.-]*)", check)
    if port := CHECKED_PORT.search(check):
        app.checked_ports.append((int(port[1]), source))
    if page:
        forget_fallback(app)
        app.put(app.account.declare("setting", "health check", source), "health", page[1])
    elif check:
        app.account.declare("setting", "health check", source).leave_out("it requests no page")
