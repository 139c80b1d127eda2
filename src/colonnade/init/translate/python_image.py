"""A short Dockerfile for a Python app that needs a compiler, or a Python that `python` does not offer."""

from __future__ import annotations

import re
import shlex
from pathlib import PurePosixPath

from colonnade.components.app.api import SET
from colonnade.init.formats.deployment import Deployment
from colonnade.init.python.compiled_packages import ImageNeed
from colonnade.init.stacks.written_image import apt_install, new_image
from colonnade.init.translate.draft import Draft
from colonnade.init.translate.translate import translate

IN_DOCKERFILE = ("python", "packages", "build", "collect")
COMPILER = ("build-essential", "pkg-config", "libpq-dev")
SERVERS = {
    "wsgi": (
        "gunicorn",
        "gunicorn {} --bind 0.0.0.0:$PORT --keep-alive 75 --forwarded-allow-ips '*' --threads {threads}",
    ),
    "asgi": ("uvicorn", "uvicorn {} --host 0.0.0.0 --port $PORT --forwarded-allow-ips '*'"),
}
PLACEHOLDERS = (
    (r"DATABASE\w*_URL", "postgresql://build:build@localhost:1/build"),
    (r"(REDIS|VALKEY)\w*_URL", "redis://localhost:1"),
    (r"\w+_PORT", "1"),
    (r"DOMAINS?|\w+_HOST", "localhost"),
    (r"\w+", "build"),
)
"""Values for `collect`, which imports the app's settings while the image is built."""


def move_into_image(draft: Draft, deployment: Deployment, need: ImageNeed, *, is_django: bool) -> None:
    """Writes a Dockerfile that does what the draft's keys did, and replaces those keys by it."""
    keys = draft.keys
    kind = next((kind for kind in SERVERS if kind in keys), None)
    added = [*([SERVERS[kind][0]] if kind else []), *(["psycopg2-binary"] if is_django else [])]
    node = ("nodejs", "npm") if "build" in keys else ()
    lines = [
        f"FROM docker.io/library/python:{need.python}-slim",
        *apt_install((*COMPILER, *need.libraries, *node, *keys.get("packages", ()))),
        "ENV PYTHONUNBUFFERED=1 PIP_NO_CACHE_DIR=1",
        "COPY . /app",
        f"RUN {need.install}",
        *([f"RUN pip install {' '.join(added)}"] if added else []),
        f"WORKDIR {PurePosixPath('/app', draft.path)}",
    ]
    if build := keys.get("build"):
        lines += [f"RUN npm install --global {tool}" for tool in ("pnpm", "yarn", "bun") if f"{tool} run" in build]
        lines.append(f"RUN {build if re.search(r' (install|ci)( |$)', build) else _with_install(build)}")
    if collect := keys.get("collect"):
        lines += ["# Placeholders, so that the settings can be imported.", f"RUN export {_variables(draft)} \\"]
        lines.append(f"    && {collect}")
    if kind:
        is_factory = kind == "asgi" and keys[kind].endswith("()")
        target = f"{keys[kind].removesuffix('()')} --factory" if is_factory else shlex.quote(keys[kind])
        keys["command"] = SERVERS[kind][1].format(target, threads=keys.get("concurrency", 4))
    for key in (*IN_DOCKERFILE, *SERVERS):
        keys.pop(key, None)
        for entry in draft.account.used_for(key):
            entry.use("command" if key in SERVERS else "dockerfile")
    uploads = [str(PurePosixPath(draft.path, keys["uploads"]))] if "uploads" in keys else []
    draft.path, draft.in_image = ".", True
    draft.notes.insert(0, f"{need.reason}, so the app runs in an image, which podman or docker builds")
    translate(draft, list(new_image(deployment, lines, uploads)))


def _with_install(build: str) -> str:
    return re.sub(r"(\w+) run [\w-]+$", r"\1 install && \g<0>", build)


def _variables(draft: Draft) -> str:
    """Returns the app's variables as the words of a shell, with a placeholder for each secret and value of the site."""
    unset = (entry.name for entry in draft.account.questions if entry.kind == "variable")
    values = {name: f"${{{name}}}" for name in (*SET, *draft.keys.get("secrets", ()), *unset)} | draft.below("env")

    def placeholder(reference: re.Match[str]) -> str:
        return next(value for pattern, value in PLACEHOLDERS if re.fullmatch(pattern, reference[1]))

    filled = {name: re.sub(r"\$\{(\w+)\}", placeholder, " ".join(value.split())) for name, value in values.items()}
    words = [f"{name}={shlex.quote(value)}" for name, value in filled.items()]
    return " \\\n    ".join(" ".join(words[start : start + 3]) for start in range(0, len(words), 3))
