"""The spec for a recognised app: the starter, with what was found in place of its example."""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from colonnade.init.account import Entry, printable
from colonnade.init.found_app import FoundApp
from colonnade.init.questions import FIRST_USER
from colonnade.spec.checks.unanswered import MARK
from colonnade.spec.template import with_servers

TABLE = "[apps.web]"
SERVERS = """[servers]                             # every role on each; a larger site has servers for each role
all = { a = "203.0.113.2", b = "203.0.113.3", c = "203.0.113.4" }
"""
ORDER = ("wsgi", "asgi", "command", "python", "health", "warm", "static", "static_url", "build", "collect", "migrate")
TABLES = {
    "build_args": "",
    "env": "",
    "processes": "",
    "jobs": "",
    "database": "",
}
"""The tables below `[apps.web]`, each with its comment."""
DEFAULTS = {
    "static_immutable": "# each file has a hash in its name, so browsers keep it for a year",
    "concurrency": "# requests of a worker at once, each with its own connection to the database",
}
"""Comments of keys that no file of the project states."""


WIDTH = 120


def spec_text(starter: str, folder: str, app: FoundApp, notes: Sequence[str]) -> str:
    """Returns the text of the spec. The site is named after `folder`, which is the project's."""
    head, _, rest = starter.partition(f"{TABLE}\n")
    name = re.sub(r"[^a-z0-9]+", "-", folder.lower()).strip("-") or "shop"
    name = (name if name[0].isalpha() else f"site-{name}")[:32].strip("-")
    head = head.replace('name = "shop" ', f'name = "{name}" ').replace('"shop.example.com" ', f'"{name}.example.com" ')
    head = with_servers(head, SERVERS)
    _, _, after = rest.partition("\n# [balance]")
    return "\n".join((f"{head}{TABLE}", *_lines(app), *_closing_comments(app, notes), "", f"# [balance]{after}"))


def app_table(app: FoundApp) -> dict[str, Any]:
    """Returns `[apps.web]` as plain data."""
    url = {"url": app.uploads_url} if app.uploads_url else {}
    optional = {
        "static_immutable": app.has_hashed_static,
        "packages": list(app.packages),
        "timeout": app.timeout,
        "concurrency": app.concurrency,
        "long_requests": list(app.long_requests),
        "sticky": app.is_sticky,
        "uploads": app.uploads and {"path": app.uploads, **url},
        "secrets": list(app.secrets),
        "build_secrets": list(app.build_secrets),
        "build_args": dict(app.build_args),
        "env": dict(app.env),
        "processes": {name: _process(app, name) for name in app.processes},
        "jobs": {name: _job(app, name) for name in app.jobs},
        "database": dict(app.database),
    }
    return {
        "path": app.path,
        **{key: list(value) if isinstance(value, list) else value for key, value in app.image.items()},
        **{key: app.keys[key] for key in ORDER if key in app.keys},
        **{key: value for key, value in optional.items() if value},
    }


def _process(app: FoundApp, name: str) -> str | dict[str, Any]:
    options = app.options[f"processes.{name}"]
    return {"command": app.processes[name], **options} if options else app.processes[name]


def _job(app: FoundApp, name: str) -> dict[str, Any]:
    return {"command": app.jobs[name], "at": "minutely", **app.options[f"jobs.{name}"]}


def _lines(app: FoundApp) -> Iterator[str]:
    """Yields the spec's lines for the app, its closed paths and the firewall, with comments on their origin."""
    origin = partial(_origin, app, app.account.sources, {entry.name for entry in app.account.questions})
    table = app_table(app)
    if unset := [name for name in dict.fromkeys(app.unset) if name not in app.env and name not in app.secrets]:
        table.setdefault("env", {})
    for key, value in table.items():
        if key in TABLES:
            yield from ("", f"[apps.web.{key}]{TABLES[key]}")
            yield from (f"{name} = {_toml(item)}  {origin(f'{key}.{name}')}" for name, item in value.items())
            yield from (printable(f'# {name} = "VALUE"  # see the open questions') for name in unset if key == "env")
        elif key == "path":
            yield f"path = {_toml(value)}"
        else:
            size = "; the same on all app servers, up to 10 GB" if key == "uploads" else ""
            yield f"{key} = {_toml(value)}  {origin(key)}{size}"
    for name, path in app.closed_paths.items():
        yield from ("", f"[access.{name}]  {origin(f'access.{name}')}", f"path = {_toml(path)}")
        yield 'allow = ["127.0.0.1"]  # no visitor: the app decides who gets these files'
    if app.egress:
        yield from ("", "[firewall]", f"egress = {_toml(app.egress)}  {origin('firewall.egress')}")


def _origin(app: FoundApp, sources: Mapping[str, Iterable[str]], open_names: set[str], key: str) -> str:
    """Returns the comment that says where the value of `key` comes from."""

    if key in sources:
        doubt = "; see the open questions" if key in open_names else ""
        return printable(f"# from {', '.join(dict.fromkeys(sources[key]))}{doubt}")
    if key == "static_url" and app.image and "static" in sources:
        return _origin(app, sources, open_names, "static")
    if key in DEFAULTS:
        return DEFAULTS[key]
    is_asked = key == "build_secrets" or bool({key, key.removeprefix("env.")} & open_names)
    # With the project's own image, init guesses no key from the source.
    has_own_image = bool(app.image) and not app.has_written_dockerfile
    return "# see the open questions" if is_asked or has_own_image else "# from the source"


def _closing_comments(app: FoundApp, notes: Sequence[str]) -> Iterator[str]:
    """Yields the questions, what is left out, and the notes. Each dangerous entry has its own line."""
    if groups := app.account.grouped_questions:
        yield from ("", "# Open questions, the worst first. Change the spec as each needs, then delete its line.")
    for first, *others in groups:
        if first.is_dangerous:
            yield from (f"# {MARK} {entry}" for entry in (first, *others))
        else:
            also = f"  # also for {', '.join(entry.name for entry in others)}" if others else ""
            yield printable(f"# open: {first}{also}")
    yield ""
    yield from _left_out(app)
    yield from (printable(f"# note: {note}") for note in notes)
    yield f"# assumed: {FIRST_USER}. Otherwise close the site with [access]"


def _left_out(app: FoundApp) -> Iterator[str]:
    """Yields comments that name all that is not used. Entries with the same file and reason share a comment."""
    groups = dict[tuple[str, str], list[Entry]]()
    for entry in app.account.unused:
        groups.setdefault(("" if entry.kind == "file" else entry.origin, entry.detail), []).append(entry)
    for (origin, reason), entries in groups.items():
        names = ", ".join(dict.fromkeys(entry.name for entry in entries))
        text = printable(f"{names}{origin}: {reason}") if entries[1:] else str(entries[0])
        yield from textwrap.wrap(
            text,
            WIDTH,
            initial_indent="# left out: ",
            subsequent_indent="#   ",
            break_long_words=False,
            break_on_hyphens=False,
        )


def _toml(value: Any) -> str:
    if isinstance(value, dict):
        return f"{{ {', '.join(f'{key} = {_toml(item)}' for key, item in value.items())} }}"
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
