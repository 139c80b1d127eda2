"""What a Python app expects of the system. Without an image it gets Debian's Python and its own packages."""

from __future__ import annotations

import re

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.dockerfile import read_stages
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import DOCKERFILE, Texts
from colonnade.operations.deploy.build.requirements import PLAIN
from colonnade.operations.deploy.build.wheels import DEBIAN_13

INSTALL = re.compile(r"\b(?:apt-get|apt|apk|gem)[ \t]+(?:-\S+[ \t]+)*(?:install|add)[ \t]([^&;|`#\n]*)")
NOT_AT_RUN_TIME = re.compile(
    r"-dev$|^(build-|python|py3-|postgres|libpq|libc\d|musl|linux-|netcat|ca-cert|apt-|nginx|supervisor|node|redis)"
    r"|wsgi|gunicorn|apache|virtualenv"
    r"|^(gcc|g\+\+|make|cargo|rust|pkg-?conf(ig)?|curl|wget|git|bash|tini|dumb-init|gosu|su-exec|tzdata|gnupg|npm)$"
    r"|^(vim|nano|less|procps|sudo)$"
    r"|docker|certbot"
)
"""Compilers, tools of a container, and what wheels or the servers have."""
WRAPPER = re.compile(
    r"(?i)(?<![\w-])(python.magic|weasyprint|cairo(?:svg|cffi)|pyzbar|pytesseract|ocrmypdf|pdf2image|pdfkit|wand|pyvips"
    r"|ffmpeg.python|pydub|pyenchant|gitpython|pypandoc|playwright|pyexiftool)(?![\w-])"
)
"""Packages that install without what they wrap."""
FOR_PRODUCTION = re.compile(r"\bpip3? install .*-r +([\w./-]*prod[\w./-]*\.txt)")
BASE_PYTHON = re.compile(r"(?m)^(?:FROM .*\bpython:|ARG \w+=.*\bpython:|ARG PYTHON\w*=\D*|ARG IMAGE\w*=)3\.(\d\d?)\b")


def ask_about_system(app: FoundApp, instructions: Texts, manifests: Texts) -> None:
    _ask_about_packages(app, instructions)
    _ask_about_python(app, instructions)
    files = {name: source for source, text in instructions.items() for name in FOR_PRODUCTION.findall(text)}
    for name, source in ((name, source) for name, source in files.items() if not name.endswith(PLAIN)):
        question = "the site may install another file. Can a requirements.txt include this one with -r?"
        app.account.declare("build step", name, source).ask(question, Risk.FAILURE)
    wrappers = {name.lower(): source for source, text in manifests.items() for name in WRAPPER.findall(text)}
    for name, source in wrappers.items():
        question = "it calls a program or library that the servers lack. Does the app use it? Then use dockerfile"
        app.account.declare("build step", name, source).ask(question, Risk.FAILURE)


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
