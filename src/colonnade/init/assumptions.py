"""What a spec takes for granted. A claim that a guide puts in doubt is a question, and the others are stated."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from colonnade.init import shared_questions
from colonnade.init.account import Kind, Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.guides import Passage, outside_guides
from colonnade.init.project_texts import ProjectTexts
from colonnade.init.several_workers import ONE_PROCESS

MOST_PLACES = 3
UNREAD = "init does not understand prose. Does this guide ask for more than the spec has?"


@dataclass(frozen=True, slots=True)
class Assumption:
    kind: Kind
    claim: str
    otherwise: str
    doubts: str = ""
    """Words of a guide."""
    applies: Callable[[FoundApp], object] = lambda _: True


ASSUMPTIONS = (
    Assumption(
        "volume",
        "the app keeps no files",
        "name their folder in uploads; all else is read-only or lost",
        r"persist\w*|writ(e?able|e (access|permissions?))|(data|uploads?|media|storage) (folder|director(y|ies))",
        lambda app: not app.uploads and not _is_asked(app, shared_questions.FOLDER),
    ),
    Assumption(
        "volume",
        "the app serves its uploads itself",
        "give uploads a url, which makes all of them public",
        r"alias(?= /)|x-accel-redirect|x-sendfile",
        lambda app: app.uploads and not app.uploads_url and app.framework != "Django",
    ),
    Assumption(
        "process",
        "nothing runs in the background",
        "add it to processes",
        r"(background|task|job|queue) (workers?|jobs?|tasks?|process\w*|queues?|runners?)"
        r"|(?<!-)daemon(?![ -](off|reload))",
        lambda app: not app.processes,
    ),
    Assumption(
        "process",
        "nothing runs on a schedule",
        "add it to jobs",
        r"cron ?(jobs?|tabs?)?|schedul(er|ed (jobs?|tasks?))|periodic\w*|systemd timers?",
        lambda app: not app.jobs,
    ),
    Assumption(
        "build step",
        "the app needs no migration",
        "set migrate",
        r"migrat(e|ions?)|initiali[sz]e (the |your )?(database|db)",
        lambda app: "migrate" not in app.keys and not _has_entry(app, "^migration"),
    ),
    Assumption(
        "build step",
        "migrate also sets up an empty database",
        "import one with db import, or let migrate create the tables",
        r"initiali[sz]e (the |your )?(database|db)|create (the )?(database )?(tables|schema)|init_?db|db.init",
        lambda app: "migrate" in app.keys and app.framework != "Django",
    ),
    Assumption(
        "build step",
        "the app needs no build of scripts, styles or translations",
        "set build or collect",
        r"(npm|yarn|pnpm|bower) (install|ci|run|build)|webpack|compilemessages|pybabel",
        lambda app: not app.image and "build" not in app.keys and not _has_entry(app, "^build"),
    ),
    Assumption(
        "build step",
        "it needs no program or library of the system",
        "use dockerfile",
        r"system (packages|dependencies|libraries)",
        lambda app: not app.image and not _is_asked(app, shared_questions.OF_IMAGE),
    ),
    Assumption(
        "build step",
        "the image builds from this folder alone, without variables",
        "set build_args or build_secrets, or name a ready image",
        r"build.(time|args?)",
        lambda app: "dockerfile" in app.image and not app.build_args,
    ),
    Assumption(
        "variable",
        "the app needs no setting for its address",
        'give it "https://${DOMAIN}" in env',
        r"(base|public|external|site|root).url",
        lambda app: "${DOMAIN}" not in str(app.env) and not _is_asked(app, shared_questions.ADDRESS),
    ),
    Assumption(
        "variable",
        "the app needs no key for its sessions",
        'give it "${SECRET_KEY}" in env, so that all workers have the same',
        r"(secret|encryption|signing|session).key",
        lambda app: app.framework != "Django" and not _has_entry(app, "SECRET"),
    ),
    Assumption(
        "variable",
        "the values that env copies from the project are right for production",
        "change them",
        applies=lambda app: app.copied,
    ),
    Assumption(
        "variable",
        "the site's SECRET_KEY, of 64 characters, is long enough",
        "name the variable in secrets, and set your own",
        r"(at least|minimum( of)?) (6[5-9]|[7-9]\d|\d{3}) (char\w*|bytes)",
        lambda app: "${SECRET_KEY}" in str(app.env) or _has_entry(app, "^SECRET_KEY$"),
    ),
    Assumption(
        "database",
        "it has one database, and needs no superuser",
        "run those steps with psql --admin, or use a database elsewhere",
        r"(?<=\w )(?-i:CREATEDB|CREATEROLE|SUPERUSER)",
    ),
    Assumption(
        "service",
        "it needs only PostgreSQL, Valkey and servers on the ports 80 and 443",
        "open the port in [firewall] egress; the service runs elsewhere",
        r"(elastic|open|meili)search|solr|typesense|rabbitmq|kafka|minio|memcached|mongodb|clickhouse"
        r"|clamav|imap|mqtt|keycloak",
    ),
    Assumption(
        "process",
        "the image starts read-only and without root",
        "set writable, or entrypoint and command",
        applies=lambda app: app.image,
    ),
    Assumption(
        "port",
        "it has one port, for HTTP, and does not call itself at localhost",
        "connect its parts through a Unix socket, or make it listen on $PORT",
        applies=lambda app: app.image,
    ),
    Assumption(
        "setting",
        "its workers need no common memory",
        "run workers = 1 on one app server",
        r"(?<!least )(?<!than )(single|one) (instance|process|worker|replica)|sticky sessions?",
        lambda app: not _is_asked(app, ONE_PROCESS),
    ),
    Assumption(
        "setting",
        "it trusts the proxy's X-Forwarded headers, and requests stay below 16 MB and 60 s",
        "set the app's variable for proxies, max_body or timeout",
        r"trusted.prox\w+|client_max_body_size|proxy_read_timeout",
    ),
    Assumption(
        "setting",
        "it has a login, and no stranger can become its first user or admin",
        "close the site with [access] until you have set that up",
        r"(first|initial|default) (account|admin\w*|login|password|credentials|user(name| account))"
        r"|admin(istrator)? (user|account|password)|createsuperuser|setup wizard|(first|initial) user"
        r"|(disable|close) (\w+ )?(registrations?|sign.?ups?)",
    ),
)


def assumed(app: FoundApp) -> list[Assumption]:
    return [
        assumption
        for assumption in ASSUMPTIONS
        if assumption.applies(app) and not _is_asked(app, _question(assumption))
    ]


def ask_about_guides(app: FoundApp, root: Path, texts: ProjectTexts) -> None:
    for assumption in (assumption for assumption in ASSUMPTIONS if assumption.doubts and assumption.applies(app)):
        for words, passage in islice(_mentions(assumption.doubts, texts.passages).items(), MOST_PLACES):
            entry = app.account.declare(assumption.kind, f'"{words}" in {passage.place}', passage.source)
            entry.ask(_question(assumption), Risk.FAILURE if passage.is_of_deployment else Risk.REVIEW)
    starts = dict[str, Passage]()
    for passage in texts.passages:
        starts.setdefault(passage.source, passage)
    for passage in islice(starts.values(), MOST_PLACES):
        app.account.declare("file", passage.place, passage.source).ask(UNREAD)
    for source in (source for source in texts.guides if source.upper().startswith("README")):
        for url in islice(dict.fromkeys(outside_guides(texts.guides[source], root.name)), MOST_PLACES):
            app.account.declare("file", url, source).ask(UNREAD)


def _is_asked(app: FoundApp, question: str) -> bool:
    return any(entry.detail == question for entry in app.account.questions)


def _has_entry(app: FoundApp, pattern: str) -> bool:
    return any(re.search(pattern, entry.name) for entry in app.account.entries)


def _question(assumption: Assumption) -> str:
    return f"the spec assumes that {assumption.claim}. Is that so? Otherwise {assumption.otherwise}"


def _mentions(pattern: str, passages: Iterable[Passage]) -> dict[str, Passage]:
    """Return the first passage with each of the words."""
    mentions = dict[str, Passage]()
    for passage in passages:
        for match in re.finditer(rf"(?i)\b({pattern})\b", passage.text):
            mentions.setdefault(match[1].lower().strip(), passage)
    return mentions
