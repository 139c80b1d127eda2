"""The command line of gunicorn, uvicorn or daphne, if `wsgi` or `asgi` loses nothing of it."""

from __future__ import annotations

import re
from argparse import ArgumentError, ArgumentParser
from typing import NamedTuple

from colonnade.model.shell_commands import steps_of, words_of

KINDS = {"gunicorn": "wsgi", "uvicorn": "asgi", "daphne": "asgi"}
OF_SITE = (
    *("--bind -b", "--host", "--port -p", "--workers -w", "--timeout -t", "--graceful-timeout", "--keep-alive"),
    *("--worker-tmp-dir", "--forwarded-allow-ips", "--access-logfile", "--error-logfile --log-file", "--log-level"),
)
"""Options for addresses, processes, time limits and request logs, for which the site has its own settings."""
FLAGS_OF_SITE = ("--preload", "--proxy-headers", "--capture-output")
UVICORN_WORKERS = ("uvicorn.workers.UvicornWorker", "uvicorn_worker.UvicornWorker")
TARGET = re.compile(r"([A-Za-z_][\w.]*)(?::([A-Za-z_][\w.]*(?:\(\))?))?")


class ServerLine(NamedTuple):
    kind: str
    module: str
    name: str
    threads: int | None
    replaced: list[str]
    """The options that the site's own settings replace."""


def read_server_line(command: str) -> ServerLine | None:
    """Returns None unless the command starts a known server with known options, and does nothing else."""
    steps = steps_of(command)
    words = words_of(re.sub(r"^(exec )?(python3? -m )?", "", steps[0].text)) if len(steps) == 1 else []
    if not words or words[0] not in KINDS:
        return None
    try:
        options, unknown = _parser().parse_known_args(words[1:])
    except ArgumentError:
        return None
    if unknown or not (target := TARGET.fullmatch(options.target)):
        return None
    kind = "asgi" if options.worker_class in UVICORN_WORKERS else KINDS[words[0]]
    name = f"{target[2] or 'application'}{'()' if options.factory else ''}"
    replaced = [f"{words[0]} {key}" for key, value in vars(options).items() if key.startswith("--") and value]
    return ServerLine(kind, target[1], name, options.threads, replaced)


def _parser() -> ArgumentParser:
    parser = ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    parser.add_argument("target", nargs="?", default="")
    parser.add_argument("--factory", action="store_true")
    parser.add_argument("--threads", type=int)
    parser.add_argument("--worker-class", "-k", choices=("gthread", *UVICORN_WORKERS))
    for names in map(str.split, OF_SITE):
        parser.add_argument(*names, dest=names[0])
    for flag in FLAGS_OF_SITE:
        parser.add_argument(flag, dest=flag, action="store_true")
    return parser
