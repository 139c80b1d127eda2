"""Variables that only a project's guides or its configuration code name, and that a site needs."""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Iterator
from itertools import islice
from pathlib import Path, PurePosixPath

from colonnade.components.app.api import SET
from colonnade.recognition.account import Risk
from colonnade.recognition.documents import read_text
from colonnade.recognition.found_app import FoundApp
from colonnade.recognition.site_values import own_prefixes
from colonnade.recognition.sources import MOST_FOLDERS

GUIDE = re.compile(
    r"(?i)README(\.\w+)?|\.env|[^/]*env[^/]*(example|sample|template|dist)|config/(runtime|releases|prod)\.exs"
    r"|(docs?/(.*/)?)?[^/]*(install|deploy|config|docker|host|environment|setup)[^/]*(/[^/]*)?\.(mdx?|rst|adoc)"
)
MOST_GUIDES = 100
NAME = re.compile(r"\b[A-Z][A-Z0-9]*(?:_+[A-Z0-9]+)+\b")
KINDS = {
    "key": (
        r"(?:HTTP_)?SECRET(?:_KEY(?:_BASE)?)?|(?:JWT|SESSION|COOKIE|(?:NEXT)?AUTH)_SECRET(?:_KEY)?",
        "Its default may be public, or differ between workers. Does the app need it in secrets?",
    ),
    "address": (
        r"(?:BASE|ROOT|PUBLIC|APP|SITE|EXTERNAL|NEXTAUTH)_URL",
        'Links may point to localhost. Does the app need it in env, as "https://${DOMAIN}"?',
    ),
    "scheme": (r"URL_(?:SCHEM[AE]|PROTOCOL)", 'Links may begin with http. Does the app need it in env, as "https"?'),
    "folder": (
        r"(?:USER_)?(?:DATA|UPLOAD|STORAGE|CONTENT|MEDIA|FILE)S?_(?:DIR|DIRECTORY|PATH|FOLDER)|DIR_DATA",
        "Only the folder of uploads is kept. Does the app store files? Then name one folder in both",
    ),
    "database": (
        r"(?:DB|DATABASE)_(?:TYPE|ENGINE|DRIVER|ADAPTER|CLIENT|DIALECT|BACKEND)",
        "Without it the app may keep its data in a file. Does it need a value in env to use PostgreSQL?",
    ),
}
"""The name after a prefix of the app, and the question."""
CONFIGURATION = (
    "config/runtime.exs",
    "config/releases.exs",
    "config/application.rb",
    "config/environments/production.rb",
)
REQUIRED = re.compile(
    r"""(?m)^[^#\n]*?(?:(?:fetch_env!|ENV\.fetch)\(["'](\w+)["']\)(?! *(?:\{|do\b))|get_env\("(\w+)"\) \|\|\s+raise)"""
)
"""How Elixir and Ruby read a variable without which they stop."""


def ask_about_required(app: FoundApp, root: Path) -> None:
    known = {*SET, "PORT", *app.env, *app.secrets, *(entry.name for entry in app.account.questions)}
    for source in (str(PurePosixPath(app.path, file)) for file in CONFIGURATION):
        names = dict.fromkeys(fetched or checked for fetched, checked in REQUIRED.findall(read_text(root / source)))
        for name in (name for name in names if name not in known):
            question = "the app stops where it reads this without a value. Does the site need it in env or secrets?"
            app.account.declare("variable", name, source).ask(question, Risk.FAILURE)


def ask_about_named(app: FoundApp, root: Path) -> None:
    """One question for each kind, unless the spec has a variable of that kind."""
    sources = {e.name: e.source for e in app.account.entries if e.kind == "variable" and e.state == "left out"}
    for source in islice(_guides(root), MOST_GUIDES):
        sources = dict.fromkeys(NAME.findall(read_text(root / source)), source) | sources
    prefixes = (*own_prefixes([root.name], sources), *_usual_prefix(list(sources)))
    settled = {*app.env, *app.secrets, *(entry.name for entry in app.account.questions)}
    for kind, (pattern, question) in KINDS.items():
        own = re.compile(rf"(?:{'|'.join(map(re.escape, prefixes))})(?:{pattern})")
        names = sorted(name for name in sources if own.fullmatch(name) and name not in SET)
        # Django's settings for the site replace its key and its database.
        is_replaced = app.framework == "Django" and kind in ("key", "database")
        if (
            names
            and not is_replaced
            and not any(map(own.fullmatch, settled))
            and not (kind == "folder" and app.uploads)
        ):
            risk = Risk.DATA_LOSS if kind == "database" else Risk.FAILURE
            app.account.declare("variable", names[0], sources[names[0]]).ask(f"the spec lacks it. {question}", risk)


def _usual_prefix(names: list[str]) -> list[str]:
    """That of most of the names, such as OG_."""
    counts = Counter(f"{name.partition('_')[0]}_" for name in names)
    return [prefix for prefix, count in counts.items() if count > max(4, len(names) / 3)]


def _guides(root: Path) -> Iterator[str]:
    paths = [*root.iterdir(), *root.glob("config/*.exs")]
    for top in ("doc", "docs"):
        paths += [
            Path(folder, name) for folder, _, names in islice(os.walk(root / top), MOST_FOLDERS) for name in names
        ]
    return (name for name in sorted(path.relative_to(root).as_posix() for path in paths) if GUIDE.fullmatch(name))
