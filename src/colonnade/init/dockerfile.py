"""Apps of any language: what their Dockerfile tells."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path, PurePosixPath

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.documents import read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.health import forget_fallback
from colonnade.init.interpolation import interpolate
from colonnade.init.processes import DESTRUCTIVE, WEB_SERVER, ask_about_migration
from colonnade.init.services import role_of
from colonnade.init.start_scripts import script_of, steps_in
from colonnade.init.volumes import UPLOADS, add_volumes, add_writable, ask_about_sqlite, keep_folder

NAMES = ("Dockerfile", "Containerfile")
MANIFESTS = ("package.json", "go.mod", "Gemfile", "composer.json", "mix.exs", "Cargo.toml", "pom.xml")
PAGE = re.compile(r"(?:https?://[^/\s'\"]+|\blocalhost:\d+)(/[A-Za-z0-9/_.-]+)")
OWNED = re.compile(r"\bchown\s+-R\s+\S+\s+((?:[\w.-][\w./-]*[ \t]*)+)")
"""Folders that the image gives to its user, which writes there."""
INIT = re.compile(r"(?:\S*(?:tini|dumb-init)\S*(?: -\S*)*|.*\bexec)?")
"""Entry points that run their arguments."""
RUNS_ARGUMENTS = re.compile(r'(?<! in )(?<! in ")\$\{?[@*]|\b(exec|eval) .*\$\{?1')
"""A script that only compares them has its own few commands."""
REPLACED_STEP = re.compile(
    rf"{WEB_SERVER.pattern}|rails s|puma|db:(prepare|migrate)|manage\.py (migrate|collectstatic)|\b(ch(own|mod)|tini)\b"
    r"|\b(usermod|groupmod|gosu|su-exec|supervisord)\b"
)
MADE = re.compile(r"\bmkdir((?:[ \t]+[\w./-]+)+)")
APACHE = ("/var/run/apache2", "/run/lock/apache2", "/var/log/apache2")
Stage = list[tuple[str, str]]
"""Instructions with their arguments, after those of the stage that it is built on."""


def recognise(root: Path, files: Sequence[PurePosixPath]) -> FoundApp | None:
    """Return the app of the Dockerfile in the root, else of the nearest with a port: others build packages or tools."""
    candidates = (file for file in files if file.name in NAMES and not role_of(file.parent.name))
    file = min(candidates, key=lambda f: bool(f.parent.name) and "EXPOSE" not in read_text(root / f), default=None)
    if file is None:
        return None
    is_own_project = any((root / file.parent / name).is_file() for name in MANIFESTS)
    context = file.parent if is_own_project else PurePosixPath()
    app = FoundApp("Dockerfile", str(context))
    app.put(app.account.declare("file", str(file), str(file)), "dockerfile", str(file.relative_to(context)))
    if file.parent.name:
        question = f'the image is built from the folder "{context}". Is that right? If not, change path and dockerfile'
        app.account.declare("build step", "context", str(file)).ask(question)
    return app


def read_dockerfile(app: FoundApp, root: Path) -> None:
    """Read the port, the health page and the folders of the stage that runs."""
    source = str(PurePosixPath(app.path) / str(app.image["dockerfile"]))
    if not any(entry.name == source for entry in app.account.entries):
        app.account.declare("file", source, source).use("dockerfile")
    stage = _stage(app, root)

    def arguments(instruction: str) -> list[str]:
        return [argument for name, argument in stage if name == instruction]

    values = _values(stage)
    add_ports(app, interpolate(" ".join(arguments("EXPOSE")[::-1]), values).split(), source)
    for name, value in values.items():
        if re.search(r"(?i)^sqlite", value) and name not in app.env and not name.endswith("VERSION"):
            ask_about_sqlite(app.account.declare("variable", name, source))
    add_volumes(app, re.findall(r"/[^\s\",\]]*", " ".join(arguments("VOLUME"))), source)
    for folder in " ".join(OWNED.findall("\n".join(arguments("RUN")))).split():
        _add_owned(app, folder, source)
    _add_base_image(app, " ".join(arguments("FROM")[:1]), source)
    add_health_check(app, " ".join(arguments("HEALTHCHECK")[-1:]), source)
    if arguments("FROM") and not _has_source(app, root, stage):
        question = "the image lacks the app's source. Which Dockerfile builds for production? Set path and dockerfile"
        app.account.declare("build step", "COPY", source).ask(question, Risk.FAILURE)
    review_start(app, root, source)
    start = default_command(app, root)
    reads_port = "PORT" in values or re.search(r"PORT|rails server|puma", app.keys.get("command", start))
    if not reads_port and not any(entry.kind == "port" and "mail" not in entry.name for entry in app.account.entries):
        app.account.declare("port", "of the app", source).ask(
            "the Dockerfile does not name it. Does the app read $PORT? If not, set port"
        )


def _has_source(app: FoundApp, root: Path, stage: Stage) -> bool:
    """Return whether the image gets the project's source.

    It does not if the project's manifest is above the folder that is built, and no other stage or image gives files.
    """
    is_above = any((root / name).is_file() for name in MANIFESTS) and manifest_folder(app, root) != app.path
    return not is_above or any("--from" in argument for name, argument in stage if name == "COPY")


def manifest_folder(app: FoundApp, root: Path) -> str:
    """Return the folder that is built, or the project's if that has only a Dockerfile and its scripts."""
    return app.path if any((root / app.path / name).is_file() for name in MANIFESTS) else "."


def image_values(app: FoundApp, root: Path) -> dict[str, str]:
    """Return the values of ARG and ENV in the stage that runs."""
    return _values(_stage(app, root))


def working_folder(app: FoundApp, root: Path) -> str | None:
    """Return the last WORKDIR, if that is an absolute path."""
    stage = _stage(app, root)
    folder = interpolate(dict(stage).get("WORKDIR", ""), _values(stage)).strip("\"' ")
    return folder.rstrip("/") if folder.startswith("/") else None


def starts_elsewhere(app: FoundApp, root: Path) -> bool:
    """Return whether the last WORKDIR comes after all that is copied."""
    order = [name for name, _ in _stage(app, root, None if "dockerfile" in app.image else "Dockerfile")]
    return order.count("WORKDIR") > 1 and [name for name in order if name in ("COPY", "WORKDIR")][-1] == "WORKDIR"


def _values(stage: Stage) -> dict[str, str]:
    """Return the values of ARG and ENV."""
    values = dict[str, str]()
    for argument in (argument for name, argument in stage if name in ("ARG", "ENV")):
        pairs = re.findall(r"""(\w+)=["']?([^\s"']*)""", argument) or re.findall(r"^(\w+)\s+(.*)", argument)
        values |= {name: interpolate(value, values)[:200] for name, value in pairs}
    return values


def review_start(app: FoundApp, root: Path, source: str) -> None:
    """Ask about what the CMD and the ENTRYPOINT of this Dockerfile run each time a worker starts."""
    stage = _stage(app, root, source)
    instructions = dict(stage)
    command, entry_point = (_words(instructions.get(name, "")) for name in ("CMD", "ENTRYPOINT"))
    _ask_about_prepared(app, stage, source)
    if instructions and not (command or entry_point or "entrypoint" in app.image):
        _review_inherited_start(app, root, stage, source)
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
        question = f'`{entry_point}` gets each command as arguments. Does it run them? If not, set entrypoint = ""'
        app.account.declare("setting", "ENTRYPOINT", source).ask(question, Risk.FAILURE)


def _ask_about_prepared(app: FoundApp, stage: Stage, source: str) -> None:
    """Ask about empty folders that the image makes, since the app may write there."""
    steps = interpolate("\n".join(argument for name, argument in stage if name == "RUN"), _values(stage))
    known = [entry.name for entry in app.account.entries if entry.kind == "volume"]
    filled = " ".join(argument for name, argument in stage if name in ("COPY", "WORKDIR")).split()
    for folder in dict.fromkeys(" ".join(MADE.findall(steps)).split()):
        if folder not in (*known, *filled) and not re.match(r"-|/(tmp|usr|etc)\b", folder):
            app.account.declare("volume", folder, source).ask(shared_questions.FOLDER, Risk.FAILURE)


def _review_inherited_start(app: FoundApp, root: Path, stage: Stage, source: str) -> None:
    """Ask about a base image that starts the app, and runs the scripts that are put in its folder for that."""
    question = f"it is that of {stage[0][1]}, which init cannot see. Does it start the app without root, read-only?"
    app.account.declare("process", "start of the image", source).ask(question, Risk.FAILURE)
    copied = (word for name, argument in stage if name == "COPY" for word in argument.split()[:-1])
    paths = [root / app.path / word for word in copied if "entrypoint" in word and word[0] not in "/-"]
    names = (file.name for path in paths for file in (sorted(path.iterdir()) if path.is_dir() else [path]))
    _review_steps(app, "ENTRYPOINT", _script(app, root, " ".join(names)), source)


def ask_about_unused_start(app: FoundApp, root: Path, source: str) -> None:
    """Ask about the steps of ENTRYPOINT and CMD, for an app that the site starts without them."""
    stage = _stage(app, root, source)
    commands = [_words(dict(stage).get(name, "")) for name in ("ENTRYPOINT", "CMD")]
    script = "\n".join(_script(app, root, _origin(stage, command)) or command for command in commands)
    for step in (s for s in steps_in(script) if not REPLACED_STEP.search(s) and s not in app.commands.values()):
        question = shared_questions.COMMAND if app.image else shared_questions.OF_IMAGE
        app.account.declare("process", f"`{step}`", source).ask(question, Risk.FAILURE)


def _origin(stage: Stage, command: str) -> str:
    """Return the project's path of a script, which may get another name in the image."""
    copies = (argument.split()[-2:] for name, argument in stage if name == "COPY")
    return {PurePosixPath(paths[-1]).name: paths[0] for paths in copies}.get(PurePosixPath(command).name, command)


def ask_about_unseen_start(app: FoundApp, compose_file: str) -> None:
    """Ask about the entry point of a published image.

    The commands of its compose file are known to start through it.
    """
    used = (entry for entry in app.account.entries if entry.state == "used" and entry.source != compose_file)
    entry = next((entry for entry in used if re.match(r"command|migrate|processes\.|jobs\.", entry.detail)), None)
    if entry and "entrypoint" not in app.image:
        question = 'the image gives it each command as arguments. Does it run just them? If not, set entrypoint = ""'
        app.account.declare("setting", "ENTRYPOINT", entry.source).ask(question, Risk.FAILURE)


def _review_steps(app: FoundApp, name: str, script: str, source: str) -> None:
    if step := next((line.strip() for line in script.splitlines() if DESTRUCTIVE.search(line.lower())), None):
        key = "command" if name in ("CMD", "command") else "entrypoint"
        question = f"`{step}` may change or delete data each time a worker starts. Is it safe? If not, set {key}"
        app.account.declare("process", name, source).ask(question, Risk.DESTRUCTIVE)
    ask_about_migration(app, name, script, source)
    steps = steps_in(script)
    for step in steps if steps[1:] else ():
        question = "each worker runs it at its start, in a read-only image and not as root. Does that work?"
        app.account.declare("process", f"`{step}`", source).ask(question)


def _script(app: FoundApp, root: Path, command: str) -> str:
    return script_of(command, list(dict.fromkeys((root / app.path, root))))


def _words(argument: str) -> str:
    return " ".join(re.findall(r'[^\s",\[\]]+', argument))


def _stage(app: FoundApp, root: Path, source: str | None = None) -> Stage:
    stages = read_stages(read_text(root / (source or Path(app.path, str(app.image.get("dockerfile", ""))))))
    return stages.get(str(app.image.get("target")).lower()) or next(reversed(stages.values()), [])


def default_command(app: FoundApp, root: Path) -> str:
    """Return the words of CMD; empty if the project has no Dockerfile, or that has no CMD."""
    return _words(dict(_stage(app, root, None if "dockerfile" in app.image else "Dockerfile")).get("CMD", ""))


def _add_owned(app: FoundApp, folder: str, source: str) -> None:
    if folder == ".":
        return
    entry = app.account.declare("volume", folder, source)
    if app.uploads and app.uploads.startswith(f"{folder}/"):
        entry.leave_out(f"{app.uploads} in it is kept")
    elif UPLOADS.search(folder) or PurePosixPath(folder).name == "data":
        keep_folder(app, entry)
    else:
        add_writable(app, entry, [folder])


def _add_base_image(app: FoundApp, image: str, source: str) -> None:
    if re.search(r"(^|/)php:.*apache", image):
        add_writable(app, app.account.declare("setting", f"FROM {image}", source), APACHE)
    elif re.search(r"(^|/)php:.*fpm", image):
        question = "PHP-FPM does not speak HTTP. Does the image also start a web server?"
        app.account.declare("setting", f"FROM {image}", source).ask(question, Risk.FAILURE)
    elif re.search(r"nginx|httpd|apache|openresty", image):
        question = "the image is read-only, and its server writes a PID file and caches. Which folders go in writable?"
        app.account.declare("setting", f"FROM {image}", source).ask(question, Risk.FAILURE)


def add_ports(app: FoundApp, ports: Sequence[str], source: str) -> None:
    """Account for the ports. The first port is taken for HTTP."""
    for stated in ports:
        entry, port = app.account.declare("port", stated, source), container_port(stated)
        if not app.image:
            entry.leave_out("the site gives each worker its port")
        elif port is None:
            entry.ask("a variable holds it. Does the app read $PORT? If not, set port")
        else:
            app.put(entry, "port", port)


def container_port(stated: str) -> int | None:
    """Return the port inside the container; None if a variable without a default holds it."""
    match = re.search(r"(?:^|:)(\d{1,5})(?:-\d+)?(?:/\w+)?$", stated)
    return int(match[1]) if match else None


def add_health_check(app: FoundApp, check: str, source: str) -> None:
    """Take the health page from `check`, which is a command that requests a page, or the page's path."""
    page = PAGE.search(check) or re.fullmatch(r"(/[\w/.-]*)", check)
    port = re.search(r"://[^/\s]+:(\d+)/", check)
    if page and port and app.image.get("port", int(port[1])) != int(port[1]):
        question = f"the project requests {page[1]} on port {port[1]}. Does the app's port have that page?"
        app.account.declare("setting", "health", source).ask(question, Risk.FAILURE)
    if page:
        forget_fallback(app)
        app.put(app.account.declare("setting", "health check", source), "health", page[1])
    elif check:
        app.account.declare("setting", "health check", source).leave_out("it requests no page")


def read_stages(text: str) -> dict[str, Stage]:
    """Split a Dockerfile into stages, by name, or by number for stages without a name."""
    stages, stage = dict[str, Stage](), Stage()
    for line in re.sub(r"\\[ \t]*\n", " ", re.sub(r"(?m)^[ \t]*#.*\n", "", text)).splitlines():
        match = re.fullmatch(r"\s*(\w+)\s+(?:--platform=\S+\s+)?(\S.*)", line)
        if match and match[1].upper() == "FROM":
            base, *rest = match[2].split()
            stage = list(stages.get(base.lower(), [("FROM", base)]))
            stages[rest[-1].lower() if rest else str(len(stages))] = stage
        elif match:
            stage.append((match[1].upper(), match[2]))
    return stages
