"""Variables that only a project's guides or its configuration code name, and that a site needs."""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import islice
from pathlib import Path, PurePosixPath

from colonnade.components.app.api import SET
from colonnade.recognition.account import Risk
from colonnade.recognition.deployment_files import FOR_DEVELOPERS
from colonnade.recognition.documents import read_text
from colonnade.recognition.found_app import FoundApp
from colonnade.recognition.site_values import OWN_ADDRESS, own_prefixes
from colonnade.recognition.sources import MOST_FOLDERS, SKIPPED

GUIDE = re.compile(
    r"(?i)README(\.\w+)?|\.env|[^/]*env[^/]*(example|sample|template|dist)|config/(runtime|releases|prod)\.exs"
    r"|(docs?/(.*/)?)?[^/]*(install|deploy|config|docker|host|environment|setup)[^/]*(/[^/]*)?\.(mdx?|rst|adoc)"
)
SETTINGS = re.compile(r"(?i)(.*/)?((config|env|settings)\w*|config/[\w/]+)\.(go|[cm]?[jt]s|rb|exs|rs)|config/\w+\.php")
"""Code that reads variables. Python is parsed instead."""
MOST_GUIDES = 100
DEEPEST = 3
NAME = re.compile(r"\b[A-Z][A-Z0-9]*(?:_+[A-Z0-9]+)+\b")
KINDS = {
    "key": (
        r"(?:HTTP_)?SECRET(?:_KEY(?:_BASE)?)?|(?:JWT|SESSION|COOKIE|(?:NEXT)?AUTH)_SECRET(?:_KEY)?",
        "Its default may be public, or differ between workers. Does the app need it in secrets?",
    ),
    "address": (
        OWN_ADDRESS,
        'Links may point to localhost. Does the app need it in env, as "https://${DOMAIN}"?',
    ),
    "host": (
        r"(?:URL|PUBLIC|CANONICAL|EXTERNAL)_HOST(?:NAME)?",
        'Links may point to localhost. Does the app need it in env, as "${DOMAIN}"?',
    ),
    "second port": (
        r"(?:ADMIN|METRICS|GRPC|SSH|WS|WEBSOCKET)_PORT",
        "Workers on one server cannot share a second port. Does the app open it? Then turn that off",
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
OWN_KEY = re.compile(
    r"(?!(?:\w+_)?(?:CLIENT|API|ACCESS|PUBLIC|SITE|WEBHOOK|OAUTH|STRIPE|PUSHER|AWS|S3|\w*CAPTCHA|CACHE|TEST)_)"
    r"\w+_(?:KEY|SECRET|SALT|PEPPER)"
)
"""Keys that an operator makes, as far as a name tells them from those of other services."""
MOST_NAMED = 12
MOUNT = re.compile(r"""(?m)(?:^[ \t]*-|[ \t]-v|--volume)[ \t=]+["']?[\w./~${}()-]+:(/[\w/-]+)(?=["'\s]|$)""")
OF_SERVICE = re.compile(r"/(var/lib/(postgres|mysql|redis)|var/run|etc/|bitnami)")
MAIL = re.compile(r"\w*(?:SMTP|MAIL|MAILER)_(?:HOST|SERVER|SERVER_HOST|ADDRESS|RELAY|URL|DSN)")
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
    # Code may name a variable without the prefix that its library adds.
    endings = {name.partition("_")[2] for name in sources}
    for source in _settings(root) if app.image else ():
        in_code = NAME.findall(re.sub(r"(?m)^[ \t]*(#|//).*", "", read_text(root / source)))
        sources = {name: source for name in in_code if name not in endings} | sources
    _ask_about_mail(app, sources)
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
    _ask_about_keys(app, sources)
    _ask_about_mounts(app, root)


def _ask_about_keys(app: FoundApp, sources: Mapping[str, str]) -> None:
    """The source of a Python app tells which it reads."""
    settled = {*SET, *app.env, *app.secrets, *(entry.name for entry in app.account.questions)}
    names = sorted(name for name in sources if OWN_KEY.fullmatch(name) and name not in settled)
    if names and app.image:
        listed = ", ".join(names[:MOST_NAMED]) + (f" and {len(names) - MOST_NAMED} more" if names[MOST_NAMED:] else "")
        question = f"the spec lacks {listed}. A default may be public, or differ between workers. Which go in secrets?"
        app.account.declare("setting", "keys", sources[names[0]]).ask(question, Risk.FAILURE)


def _ask_about_mounts(app: FoundApp, root: Path) -> None:
    """Some projects have their compose file or `docker run` only in a guide."""
    if not app.image or app.uploads:
        return
    known = {entry.name.rstrip("/") for entry in app.account.entries if entry.kind == "volume"}
    for source in islice(_guides(root), MOST_GUIDES):
        for folder in (folder.rstrip("/") for folder in MOUNT.findall(read_text(root / source))):
            if folder not in known and not OF_SERVICE.match(folder):
                known.add(folder)
                question = "a guide mounts it. Does the app keep files there? Then name it in uploads"
                app.account.declare("volume", folder, source).ask(question, Risk.FAILURE)


def _ask_about_mail(app: FoundApp, named: Mapping[str, str]) -> None:
    sources = {entry.name: entry.source for entry in app.account.entries if entry.kind == "variable"} | dict(named)
    name = next((name for name in sources if MAIL.fullmatch(name) and not name.endswith("MAIL_ADDRESS")), None)
    if name and not app.egress:
        question = f"the firewall blocks it. Does the app send mail? Then set {name}, and its port in [firewall] egress"
        app.account.declare("port", "for mail", sources[name]).ask(question, Risk.FAILURE)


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


def _settings(root: Path) -> list[str]:
    paths = list[str]()
    for folder, folders, names in islice(os.walk(root), MOST_FOLDERS):
        relative = Path(folder).relative_to(root)
        is_deepest = len(relative.parts) == DEEPEST
        folders[:] = [n for n in folders if not is_deepest and n not in (*SKIPPED, "vendor", "deps") and n[0] != "."]
        paths += (path for name in names if SETTINGS.fullmatch(path := (relative / name).as_posix()))
    return sorted(path for path in paths if not FOR_DEVELOPERS.search(path))[:MOST_GUIDES]
