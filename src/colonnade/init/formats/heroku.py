"""Heroku's files: the Procfile, app.json, and what its buildpacks read."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from colonnade.build import ignore
from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.declarations import (
    Command,
    Declaration,
    Doubt,
    FileRead,
    Key,
    NewFile,
    Note,
    Service,
    Unused,
    Variable,
)
from colonnade.init.formats.cron import calendar_of
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import start_words
from colonnade.init.formats.fields import Field
from colonnade.init.formats.start_commands import MIGRATION
from colonnade.init.project.documents import as_command, as_table, as_text, read_document, read_text
from colonnade.init.project.scripts import without_comments
from colonnade.model.shell_commands import steps_of, words_of
from colonnade.spec.tables.values import PACKAGE

APTFILE, SLUGIGNORE, PROFILE = "Aptfile", ".slugignore", ".profile"
PRE_COMPILE, POST_COMPILE = "bin/pre_compile", "bin/post_compile"
NO_EFFECT = {
    **dict.fromkeys(("name", "description", "keywords", "repository", "website", "logo"), "it describes the app"),
    **dict.fromkeys(("image", "success_url"), "it is a name on that platform"),
    **dict.fromkeys(("stack", "formation"), "the spec names the servers"),
    "buildpacks": "colonnade builds the app",
    "environments": "it is for review apps and tests",
}
ENDLESS = re.compile(
    r"(?i)work|queue|job|consum|listen|daemon|celery|dramatiq|huey|qcluster|sidekiq|horizon|process_tasks|\barq\b"
    r"|beat|clock|sched|crond|rq ?cron|supercronic|periodiq"
)
"""A platform starts only `web` by itself, so a Procfile also has commands that are run by hand."""
NOT_FOR_COLLECT = re.compile(
    r"\b(?:manage\.py migrate|alembic upgrade|db upgrade|loaddata|createcachetable"
    r"|npm|npx|yarn|pnpm|pip3? install|curl|wget|git clone)\b"
)
"""Steps that need the database, Node or the internet."""
CONSTANT = re.compile(r"(?!(?:PYTHON)?PATH=)([A-Za-z_]\w*)=(?!~|/app\b)([^$`]*)")


def numbered_lines(text: str) -> dict[int, str]:
    """Returns the lines that are neither empty nor comments, by their numbers."""
    lines = enumerate(map(str.strip, text.split("\n")), 1)
    return {number: line for number, line in lines if line and line[0] not in "#;"}


def read_procfile(deployment: Deployment, source: str) -> Iterator[Declaration]:
    """Yields the commands of a Procfile, and the question about what only the app's host knows."""
    yield Doubt("setting", "config vars", source, questions.CONFIG_VARS)
    has_formation = "app.json" in deployment.files
    formation = as_table(read_document(deployment.root / "app.json").get("formation")) if has_formation else {}
    of_image = start_words(deployment.stage(), "CMD")
    for number, line in numbered_lines(deployment.text(source)).items():
        if not (match := re.fullmatch(r"([\w-]+) *:(.*)", line)):
            raise UserError(f"{source}:{number}", "expected NAME: COMMAND", "correct the line, or begin it with #")
        name, command = match[1], as_command(match[2])
        if name != "web":
            is_endless = name in formation or ENDLESS.search(f"{name} {command}")
            copies = as_text(as_table(formation.get(name)).get("quantity"))
            yield Command(name, source, command, "always" if is_endless else "unknown", copies)
        elif of_image:
            yield Unused("process", name, source, f"the image starts `{of_image}`")
        else:
            yield Command(name, source, command, "web")


def read_app_json(deployment: Deployment, source: str) -> Iterator[Declaration]:
    """Yields the add-ons, scheduled tasks, variables and scripts of app.json."""
    document = Field(read_document(deployment.root / source))
    for addon in document["addons"].items():
        plan = addon.text() or addon["plan"].text()
        if re.match(r"(advanced-)?scheduler|crontogo", plan):
            yield Doubt("service", plan, source, questions.not_scheduled("COMMAND"))
        elif plan:
            yield Service(plan, source, plan)
    for number, task in enumerate(document["cron"].items(), 1):
        yield _read_cron(f"cron_{number}", task, source)
    for name, field in document["env"].table().items():
        yield from _read_variable(name, field, source)
    for name, script in document["scripts"].table().items():
        if command := script.command() or script["command"].command() or script["predeploy"].command():
            yield from _read_script(name, command, source)
    for process in document["formation"].table().values():
        # The Procfile's reader has taken it.
        process["quantity"].text()
    yield from document.unused(source, NO_EFFECT)


def _read_variable(name: str, field: Field, source: str) -> Iterator[Declaration]:
    """Yields a variable of app.json, which is a value or a field of Heroku's form."""
    value = field.text()
    field["description"].text()
    is_required = field["required"].text() != "false"
    if not isinstance(field.value, dict):
        yield Variable(name, source, value)
    elif field["generator"].text():
        yield Variable(name, source, is_confidential=True)
    elif field["value"]:
        yield Variable(name, source, field["value"].text())
    else:
        yield Variable(name, source, None, is_required)


def _read_script(name: str, command: str, source: str) -> Iterator[Declaration]:
    """Yields a script of app.json. Heroku runs postdeploy once, when it creates the app."""
    if name in ("postdeploy", "dokku") and MIGRATION.search(command):
        yield Command(name, source, command)
        return
    yield Unused("process", name, source, f"Heroku does not run `{command}` at a deploy")
    if name == "postdeploy":
        yield Note(f"if an empty database needs `{command}`, add it to migrate for the first deploy")


def _read_cron(name: str, task: Field, source: str) -> Declaration:
    """Returns one of Dokku's scheduled tasks."""
    command, at = task["command"].command(), calendar_of(task["schedule"].text())
    if task["maintenance"].text() == "true":
        return Unused("process", name, source, "it is switched off")
    if command and at:
        return Command(name, source, command, at=at)
    return Doubt("process", name, source, questions.not_scheduled(command or "COMMAND"))


def read_profile(deployment: Deployment) -> Iterator[Declaration]:
    """Yields the variables of .profile, or a question if that script does more than export constants."""
    steps = steps_of(deployment.text(PROFILE))
    exports = [words_of(step.text) for step in steps]
    constants = [match for words in exports for word in words[1:] if (match := CONSTANT.fullmatch(word))]
    is_plain = all(step.operator in ";\n" for step in steps) and all(words[:1] == ["export"] for words in exports)
    if is_plain and len(constants) == sum(len(words[1:]) for words in exports):
        yield from (Variable(match[1], PROFILE, match[2]) for match in reversed(constants))
    else:
        yield Doubt("file", PROFILE, PROFILE, questions.PROFILE_NOT_RUN)


def read_aptfile(deployment: Deployment) -> Iterator[Declaration]:
    """Yields the packages of an Aptfile. A repository or a .deb file is a question."""
    for line in map(str.strip, re.sub(r"(?m)(^|[ \t])#.*", "", deployment.text(APTFILE)).splitlines()):
        for word in [line] if line.startswith(":repo:") else line.split():
            name = word.partition("=")[0]
            if not re.fullmatch(PACKAGE, name) or name.endswith(".deb"):
                yield Doubt("setting", word, APTFILE, questions.OTHER_PACKAGE)
                continue
            # Debian's `locales` generates no locale by itself, and language packs are Ubuntu's.
            package = "locales-all" if re.fullmatch(r"locales|language-pack-.*", name) else name
            yield Key("setting", word, APTFILE, "packages", [package])
            if name != word:
                yield Note(f"{APTFILE} pins {word}, and the site installs Debian's version")


def read_hooks(deployment: Deployment, folder: str) -> Iterator[Declaration]:
    """Yields bin/post_compile as a step of `collect`. Heroku runs it with bash, after collectstatic."""
    if PRE_COMPILE in deployment.files:
        yield Doubt("build step", PRE_COMPILE, PRE_COMPILE, questions.hook("it precedes the packages"))
    if POST_COMPILE not in deployment.files:
        return
    script = without_comments(deployment.text(POST_COMPILE))
    if folder != ".":
        yield Doubt("build step", POST_COMPILE, POST_COMPILE, questions.hook(f"it is outside of {folder}"))
    elif step := NOT_FOR_COLLECT.search(script):
        yield Doubt("build step", POST_COMPILE, POST_COMPILE, questions.hook(f"collect cannot run `{step[0]}`"))
    else:
        yield Key("build step", POST_COMPILE, POST_COMPILE, "collect", f"bash {POST_COMPILE}")
        if "compilemessages" in script:
            yield Key("setting", "gettext for compilemessages", POST_COMPILE, "packages", ["gettext"])


def slug_patterns(deployment: Deployment, folder: str = ".") -> list[str]:
    """Returns the patterns of .slugignore for an ignore file in `folder`. Heroku knows no pattern with `!`."""
    patterns = [line for line in numbered_lines(deployment.text(SLUGIGNORE)).values() if line[0] != "!"]
    if folder == ".":
        return patterns
    everywhere = [pattern for pattern in patterns if "/" not in pattern.rstrip("/").removeprefix("**/")]
    below = (pattern.lstrip("/") for pattern in patterns if pattern.lstrip("/").startswith(f"{folder}/"))
    return [*everywhere, *(rest for pattern in below if (rest := pattern.removeprefix(folder)) != "/")]


def read_slugignore(deployment: Deployment, folder: str) -> Iterator[Declaration]:
    """Yields the patterns of .slugignore as a .colonnadeignore, unless the project has that file."""
    if SLUGIGNORE not in deployment.files:
        return
    file = str(PurePosixPath(folder, ignore.FILE))
    present = read_text(deployment.root / file).splitlines()
    missing = [pattern for pattern in slug_patterns(deployment, folder) if pattern not in present]
    if missing and (deployment.root / file).exists():
        yield Unused("file", SLUGIGNORE, SLUGIGNORE, f"{file} exists and is not overwritten")
        yield Note(f"add these lines of {SLUGIGNORE} to {file}: {' '.join(missing)}")
        return
    yield FileRead(SLUGIGNORE, SLUGIGNORE)
    if missing:
        yield NewFile(file, "\n".join((f"# Files that are not shipped, from {SLUGIGNORE}.", *missing, "")))
