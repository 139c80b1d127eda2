"""Commands, packages and services that a project's guides and images have, and the spec does not."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import PurePosixPath

from colonnade.init import shared_questions
from colonnade.init.account import Kind, Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.guides import Passage
from colonnade.init.processes import WEB_SERVER
from colonnade.init.project_texts import DOCKERFILE, ProjectTexts, Texts
from colonnade.init.services import add_service, role_of
from colonnade.init.start_scripts import first_words, steps_in
from colonnade.init.system_needs import ask_about_system

CONTINUED = re.compile(r"[ \t]*\\\n(?:\s*#.*\n)*\s*")
"""The end of a line that goes on, with the comments before its next part."""
TASK = re.compile(
    r"(?:manage\.py|django-admin|\bartisan|bin/console|\brake|(?:bin/|exec )rails|(?:^|[$`] ?|run )(?:flask|rails|mix)"
    r"|\bnpm run)[ \t]+[a-z][\w:.-]*\w|\bpython3? (?!\S*(?:manage|setup)\.py)[\w/.-]+\.py\b",
    re.MULTILINE,
)
IN_CONTAINER = re.compile(
    r"(?:compose(?: -f \S+)? (?:run|exec)|docker exec)"
    r"(?: (?:(?:-[euw]|--user) [^-\s]\S*|-\S+))* [\w<$][^\s`]* ([^`\n#|>]+)"
)
BUILD = re.compile(r"(?:^RUN|&&) +((?:[a-z]+ ){1,2}(?:build|generate)\b[\w:-]*)", re.MULTILINE)
COPIED = re.compile(r"(?m)^COPY (?:--\S+ )*--from=\S+ (?:--\S+ )*([^-\s]\S*)")
OF_PYTHON = re.compile(
    r"(?i)venv|site-packages|python|pysetup|poetry|wheels"
    r"|\.local|/uvx?$|^/(app|install|usr/local)?/?$"
)
SERVICE_COMMAND = re.compile(r"""(?m)^[ \t]+(?:command|args):[ \t]+([\["']*[\w./].*)""")
CRON = re.compile(
    r"(?m)^[ \t]*(?:(?:[\d*][\d*/,-]* +){5}|@(?:hourly|daily|weekly) +)(?:cd \S+ *(?:&&|;) *)?([a-z/.].*)"
)
NO_NEED = re.compile(
    r"\b(runserver|run|serve|server|start|dev|test|lint|build|shell|console|bash|sh|psql|pg_\w+|(?<!:)install|check"
    r"|as|do|of|and|format|typecheck|lint:fix|makemigrations|makemessages|wait_for_db|deps\.get)$|\b(psql|pg_dump\w*|pg_restore)\b"
)
"""For development, or what the site does itself."""
PROMPT = re.compile(r"^\s*(\(\w+\) *)?(\$ )?|\bsudo (-u \S+ )?")
WORK = re.compile(
    r"^(?!\S*:( |$)|drwx|.*([`(]|\b(the|an?|to|is|of|from)\b))"
    r"(\S+ .*(migrat|upgrade|create|init|setup|build|compile|collect|seed|worker|queue|cron|schedul|daemon|admin|user"
    r"|generate)"
    r"|(python3?|php|node|npx|(uv|poetry|pipenv) run|bundle exec) (-m |[^-])|\./\S+)"
)
OF_SYSTEM = re.compile(
    r"(git|docker\S*|podman\S*|apt\S*|dnf|yum|brew|pacman|pip\S*|cp|mv|rm|ln|ls|systemctl|service|journalctl|ch(own|mod|grp)"
    r"|mkdir|curl|wget|tar|unzip|nano|vim?|ssh|su|create(db|user)|mysql|openssl|certbot|user(add|mod)|adduser|touch|crontab"
    r"|fly|flyctl|kubectl|helm|cargo|go|pre-commit|(heroku|dokku)(?! run)|python3? -(c|m (venv|pip)))( |$)"
)
"""What sets up a server or a provider."""
IMAGE = re.compile(r"""(?m)^[ \t]*image:[ \t]*["']?([\w./-]+)""")


def ask_about_steps(app: FoundApp, texts: ProjectTexts, manifests: Texts) -> None:
    instructions = {source: CONTINUED.sub(" ", text) for source, text in texts.instructions.items()}
    _ask_about_commands(app, instructions, texts.passages)
    _ask_about_services(app, instructions)
    if not app.image:
        ask_about_system(app, instructions, manifests)


def _ask_about_commands(app: FoundApp, instructions: Texts, passages: Iterable[Passage]) -> None:
    asked = (entry.command for entry in app.account.questions if entry.command)
    known = {word for text in (*app.commands.values(), *asked) for word in (text, first_words(text), *text.split())}

    def ask(kind: Kind, names: Iterable[str], source: str, question: str, risk: Risk = Risk.FAILURE) -> None:
        for name in names:
            if name and name not in known:
                known.add(name)
                app.account.declare(kind, f"`{name}`", source).ask(question, risk)

    for source, text in instructions.items():
        ask("process", map(first_words, CRON.findall(text)), source, shared_questions.COMMAND)
        commands = (first_words(re.sub(r"""[]["',]""", "", command)) for command in SERVICE_COMMAND.findall(text))
        workers = (command for command in commands if not role_of(command) and not WEB_SERVER.search(command))
        ask("process", workers, source, shared_questions.COMMAND)
        if DOCKERFILE.search(source):
            if app.image:
                continue
            copied = (PurePosixPath(path).name for path in COPIED.findall(text) if not OF_PYTHON.search(path))
            ask("build step", (*BUILD.findall(text), *copied), source, shared_questions.OF_IMAGE)
        tasks = (c for c in _commands(text) if c.split()[-1] not in known and not NO_NEED.search(c))
        ask("process", tasks, source, shared_questions.TASK, Risk.REVIEW)
    for passage in (passage for passage in passages if passage.kind == "code"):
        steps = (step for step in _steps(passage.text) if not any(step.endswith(c) for c in app.commands.values()))
        ask("process", steps, passage.source, shared_questions.TASK, Risk.REVIEW)


def _steps(block: str) -> Iterator[str]:
    """Yield the commands of any program in a block, unless the block is a server's configuration."""
    lines = [] if re.search(r"(?m)[;{][ \t]*$", block) else CONTINUED.sub(" ", block).split("\n")
    # Between lines with a prompt is their output.
    for line in [line for line in lines if re.match(r"\s*(\(\w+\) *)?\$ ", line)] or lines:
        # An argument in quotes may be a password.
        for step in steps_in(PROMPT.sub("", re.split(r""" [#"']""", line)[0])):
            is_listed = TASK.search(step) or OF_SYSTEM.match(step) or NO_NEED.search(step)
            if WORK.search(step) and not is_listed and not WEB_SERVER.search(step):
                yield step


def _commands(text: str) -> Iterator[str]:
    yield from (
        command.lstrip("$` ").removeprefix("exec ").removeprefix("run ")
        for command in TASK.findall(re.sub(r"(?m)^COPY .*", "", text))
    )
    yield from filter(None, (first_words(c) for c in IN_CONTAINER.findall(text) if not TASK.search(c)))


def _ask_about_services(app: FoundApp, instructions: Texts) -> None:
    known = " ".join(entry.detail for entry in app.account.entries if entry.kind == "service")
    images = {image: source for source, text in reversed(instructions.items()) for image in IMAGE.findall(text)}
    for image, source in images.items():
        if role_of(image) == "store" and image not in known:
            add_service(app, image.rpartition("/")[2], image, source)
