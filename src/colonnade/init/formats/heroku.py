"""Heroku's files: the Procfile, app.json, and what its buildpacks read."""

from __future__ import annotations

import re
from collections.abc import Iterator

from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.declarations import (
    Command,
    Declaration,
    Doubt,
    Key,
    Note,
    Service,
    Unused,
    Variable,
)
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import start_words
from colonnade.init.formats.fields import Field
from colonnade.init.formats.start_commands import MIGRATION
from colonnade.init.project.documents import as_command, as_table, as_text, read_document
from colonnade.spec.tables.values import PACKAGE

APTFILE, SLUGIGNORE, PROFILE = "Aptfile", ".slugignore", ".profile"
ENDLESS = re.compile(
    r"(?i)work|queue|job|consum|listen|daemon|celery|dramatiq|huey|qcluster|sidekiq|horizon|process_tasks|\barq\b"
    r"|beat|clock|sched|crond|rq ?cron|supercronic|periodiq"
)
"""A platform starts only `web` by itself, so a Procfile also has commands that are run by hand."""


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
        yield Doubt(
            "process", f"cron_{number}", source, questions.not_scheduled(task["command"].command() or "COMMAND")
        )
    for name, field in document["env"].table().items():
        yield from _read_variable(name, field, source)
    for name, script in document["scripts"].table().items():
        if command := script.command() or script["command"].command() or script["predeploy"].command():
            yield from _read_script(name, command, source)
    for process in document["formation"].table().values():
        # The Procfile's reader has taken it.
        process["quantity"].text()
    yield from document.unused(source)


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


def read_scripts(deployment: Deployment) -> Iterator[Declaration]:
    """Yields a question for each script that Heroku runs by itself, and a note on the files that it leaves out."""
    if SLUGIGNORE in deployment.files:
        yield Note(f"{SLUGIGNORE} has no effect: copy its lines to .colonnadeignore, or to .dockerignore for an image")
    if PROFILE in deployment.files:
        yield Doubt("file", PROFILE, PROFILE, questions.PROFILE_NOT_RUN)
    for file in (file for file in deployment.files if file.endswith("_compile")):
        yield Doubt("build step", file, file, questions.HOOK_NOT_RUN)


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
