"""Commands, packages and services that a project's guides and images have, and the spec does not."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import PurePosixPath

from colonnade.recognition import shared_questions
from colonnade.recognition.account import Kind, Risk
from colonnade.recognition.dockerfile import read_stages
from colonnade.recognition.found_app import FoundApp
from colonnade.recognition.guides import Passage
from colonnade.recognition.processes import WEB_SERVER
from colonnade.recognition.project_texts import DOCKERFILE, ProjectTexts, Texts
from colonnade.recognition.services import add_service, role_of
from colonnade.recognition.start_scripts import first_words, steps_in
from colonnade.release.build.wheels import DEBIAN_13

CONTINUED = re.compile(r"[ \t]*\\\n(?:\s*#.*\n)*\s*")
"""The end of a line that goes on, with the comments before its next part."""
INSTALL = re.compile(r"\b(?:apt-get|apt|apk|gem)[ \t]+(?:-\S+[ \t]+)*(?:install|add)[ \t]([^&;|`#\n]*)")
NOT_AT_RUN_TIME = re.compile(
    r"-dev$|^(build-|python|py3-|postgres|libpq|libc\d|musl|linux-|netcat|ca-cert|apt-|nginx|supervisor|node|redis)"
    r"|wsgi|gunicorn|apache|virtualenv"
    r"|^(gcc|g\+\+|make|cargo|rust|pkg-?conf(ig)?|curl|wget|git|bash|tini|dumb-init|gosu|su-exec|tzdata|gnupg|npm)$"
    r"|docker|certbot"
)
"""Compilers, tools of a container, and what wheels or the servers have."""
WRAPPER = re.compile(
    r"(?i)(?<![\w-])(python.magic|weasyprint|cairo(?:svg|cffi)|pyzbar|pytesseract|ocrmypdf|pdf2image|pdfkit|wand|pyvips"
    r"|ffmpeg.python|pydub|pyenchant|gitpython|pypandoc|playwright|pyexiftool)(?![\w-])"
)
"""Packages that install without what they wrap."""
BASE_PYTHON = re.compile(r"(?m)^(?:FROM .*\bpython:|ARG \w+=.*\bpython:|ARG PYTHON\w*=\D*|ARG IMAGE\w*=)3\.(\d\d?)\b")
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
    r"|as|do|format|typecheck|lint:fix|makemigrations|makemessages|wait_for_db|deps\.get)$|\b(psql|pg_dump\w*|pg_restore)\b"
)
"""For development, or what the site does itself."""
PROMPT = re.compile(r"^\s*(\(\w+\) *)?(\$ )?|\bsudo (-u \S+ )?")
WORK = re.compile(
    r"^(?!\S*:( |$)|.*([`(]|\b(the|an?|to|is|of|from)\b))"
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
        _ask_about_packages(app, instructions)
        _ask_about_python(app, instructions)
        for name, source in {n.lower(): s for s, text in manifests.items() for n in WRAPPER.findall(text)}.items():
            question = "it calls a program or library that the servers lack. Does the app use it? Then use dockerfile"
            app.account.declare("build step", name, source).ask(question, Risk.FAILURE)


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
    """Commands of any program, unless the block is a server's configuration."""
    for line in () if re.search(r"(?m)[;{][ \t]*$", block) else CONTINUED.sub(" ", block).split("\n"):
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


def _ask_about_packages(app: FoundApp, instructions: Texts) -> None:
    known = set[str]()
    for source, text in instructions.items():
        if DOCKERFILE.search(source):
            # Earlier stages only build; what is copied from them is asked by itself.
            text = "\n".join(argument for _, argument in next(reversed(read_stages(text).values()), ()))
        words = (word.partition("=")[0] for listed in INSTALL.findall(text) for word in listed.split())
        for name in words:
            if re.fullmatch(r"[a-z][\w.+-]+", name) and name not in known and not NOT_AT_RUN_TIME.search(name):
                known.add(name)
                app.account.declare("build step", name, source).ask(shared_questions.OF_IMAGE, Risk.FAILURE)


def _ask_about_python(app: FoundApp, instructions: Texts) -> None:
    minor = int(DEBIAN_13.python.split(".")[1])
    versions = {source: m[1] for source, text in instructions.items() if (m := BASE_PYTHON.search(text))}
    if versions and all(int(version) < minor for version in versions.values()):
        source, version = next(iter(versions.items()))
        question = f"the servers have {DEBIAN_13.python}. Do the app's packages run on that? If not, use dockerfile"
        app.account.declare("setting", f"Python 3.{version}", source).ask(question)
