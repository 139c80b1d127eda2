"""Every variable that a project names and the spec lacks is a question. Its name only decides which one."""

from __future__ import annotations

import re
from collections.abc import Iterator

from colonnade.components.app.api import SET
from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.environment import NOT_SET
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import DOCKERFILE, ProjectTexts
from colonnade.init.site_values import SECOND_DATABASE
from colonnade.init.variables import is_secret

NAME = r"[A-Z][A-Z0-9_]{1,60}[A-Z0-9]"
WITH_PARTS = re.compile(r"\b[A-Z][A-Z0-9]*(?:_+[A-Z0-9]+)+\b(?![*_]|\.\w)")
ASSIGNED = re.compile(rf"""(?m)(?:^[ \t]*(?:- |export |ENV )?|(?:-e|--env)[ =])["']?({NAME})(?:=| = |: )""")
SHOWN = re.compile(rf"(?m)^[ \t]*#[ -]*({NAME})[=:]|^\| *`?({NAME})`? *\||`({NAME})=")
READ = re.compile(rf"""(?i:env)[\w.!:]{{0,20}}(?:[(\[]\s*|:| = )["']({NAME})["',](?!\] = )|\benv\.({NAME})\b""")
"""`getenv("NAME")`, `ENV["NAME"]`, `process.env.NAME`, Go's `env:"NAME"`, and helpers with `env` in their name."""
SETTINGS = re.compile(r"(?i)(.*/)?(config|env|settings)\w*(/\w+)?\.(go|[cm]?[jt]s|rs)|.*\.(properties|ya?ml|toml)")
"""Code that may read variables by a table or a helper of any name."""
LISTED = re.compile(r"""(?m)(?:["']|\$\{|^[ \t]+(?=\w+: ))([A-Z][A-Z0-9]*_[A-Z0-9_]*[A-Z0-9])["':,}]""")
STOPS = re.compile(
    r"""(?:fetch_env!|ENV\.fetch)\(["'](\w+)["']\)(?! *(?:\{|do\b))|get_env\("(\w+)"\) \|\|\s+raise"""
    r"""|env::var\("(\w+)"\)\s*\.(?:expect|unwrap)\(|env:"(\w+),required|\$\{(\w+):\?"""
)
"""How programs read a variable without which they stop."""
SAYS_REQUIRED = re.compile(r"(?i)(?<!not )\b(required|mandatory|must be set)\b(?! (if|when|for|to|only|by|with))")
OF_TOOLS = re.compile(
    r"PORT|HOME|PATH|PWD|USER|LANG|LC_\w+|TERM|TMPDIR|CI|P?[UG]ID|NODE_ENV|PYTHON\w+|PIP_\w+|UV_\w+|BUNDLE_\w+"
    r"|DEBIAN_\w+|COLONNADE_\w+|COMPOSE_\w+|DOCKER_\w+|PGDATA|(MYSQL|MARIADB)_\w+|XDG_\w+|CARGO_\w+|OUT_DIR"
    r"|(YOUR|SOME|INSERT|PUT_AN?)_\w+|HTTP_(X_|ACCEPT|CLIENT)\w*|PATH_INFO|REQUEST_(URI|METHOD|SCHEME|FILENAME)"
    r"|GET|POST|QUERY_STRING|CONTENT_(TYPE|LENGTH)|REMOTE_(ADDR|PORT)|SCRIPT_FILENAME|HTTP_(REFERER|AUTHORIZATION)"
    r"|LD_\w+|POETRY_\w+|VIRTUAL_\w+|HTTP_\d{3}_\w+"
    r"|NOTE|TODO|WARNING|IMPORTANT|ERROR|OPTIONAL|PKG_CONFIG\w*|OPENSSL_\w+|CAP_\w+|ISO_\d+|CHANGE_ME\w*"
)
OF_POSTGRES_IMAGE = re.compile(r"POSTGRES_(USER|PASSWORD|DB|HOST_AUTH_METHOD|INITDB_ARGS)")
OPTIONAL_FEATURE = re.compile(
    r"(^|_)(CLIENT|OAUTH2?|OIDC|OPENID|SAML|SSO|LDAP|S3|AWS|AZURE|GCS|GOOGLE|GITHUB|STRIPE|SENTRY|SLACK|OPENAI|PUSHER"
    r"|WEBHOOK|\w*CAPTCHA|TEST|API_KEY|MAILGUN|SENDGRID|POSTMARK|MEMCACHED|SQS|DYNAMODB|OTEL)(_|$)"
)
ENGINE = re.compile(r"(\w+_)?(DB|DATABASE)_(TYPE|ENGINE|DRIVER|ADAPTER|CLIENT|DIALECT|BACKEND)")
TOPICS = {
    r"^(NEXT_PUBLIC|VITE|REACT_APP|VUE_APP)": "the build puts it into the scripts. Does it need a value in build_args?",
    r"AUTH_(\w+_)?ENABLED?|ENABLE_AUTH\w*|(ADMIN_(EMAIL|USER\w*|PASS\w*)$|SUPERUSER|REGISTRATIONS?|SIGN_?UPS?)": (
        "the spec lacks it. Does it decide who may log in or sign up?"
    ),
    r"SMTP|^(\w+_)?E?MAIL(ER)?(?=_(?!.*(CONFIRM|VERIF)))|FROM_EMAIL": shared_questions.MAIL,
    r"(DB|DATABASE|POSTGRES(QL)?|REDIS|VALKEY)_(\w+_)?"
    r"(UR[LI]|DSN|HOST(NAME)?|PORT|USER\w*|PASS\w*|NAME|SSL\w*|CONNECTION)": (
        "the spec lacks it. Does the app need it to reach PostgreSQL or Valkey?"
    ),
    r"SECRET|([A-Z]*KEY|SALT|PEPPER|PASSWORD|PASS)$": (
        "the spec lacks it. A default may be public, or differ between workers. Is it a secret?"
    ),
    r"(URL|URI|HOSTS?|HOSTNAME|DOMAIN|ORIGINS?|SCHEM[AE]|PROTOCOL)$|HTTPS|SSL|SECURE\w*|\w*PROX(Y|IES)": (
        shared_questions.ADDRESS
    ),
    r"(\w*DIR|DIRECTORY|(?<!BASE_)(?<!URL_)(?<!SEARCH_)(?<!CHECK_)(?<!COOKIE_)PATH|FOLDER|ROOT)$|STORAGE": (
        shared_questions.FOLDER
    ),
    r"PORT$": shared_questions.PORT,
}
"""By a word of the name; the first that fits counts."""


def ask_about_variables(app: FoundApp, texts: ProjectTexts) -> None:
    sources = dict(_named(app, texts))
    unset = {entry.name: entry for entry in app.account.entries if entry.detail == NOT_SET}
    decided = (entry.name for entry in app.account.entries if entry.detail != NOT_SET)
    settled = {*SET, *app.env, *app.secrets, *app.build_args, *decided}
    required = set(_required(texts))
    has_engine = app.framework == "Django" or any(map(ENGINE.fullmatch, settled))
    for name in sorted((name for name in sources if name not in settled), key=lambda name: name not in required):
        entry = unset.get(name) or app.account.declare("variable", name, sources[name])
        topic = next((text for word, text in TOPICS.items() if re.search(rf"(^|_)({word})(_|$)", name)), None)
        if OF_TOOLS.fullmatch(name):
            entry.leave_out("it belongs to the system or a tool, or stands for a value")
        elif name.endswith("_FILE") and is_secret(name, None) and name.removesuffix("_FILE") in sources:
            entry.leave_out("secrets are variables on the site, and the name without _FILE is listed")
        elif app.framework == "Django" and name in ("ALLOWED_HOSTS", "CSRF_TRUSTED_ORIGINS"):
            entry.leave_out("colonnade_settings.py sets it")
        elif ENGINE.fullmatch(name) and not has_engine and not SECOND_DATABASE.match(name):
            question = "without it the app may keep its data in a file. Does it need a value in env to use PostgreSQL?"
            entry.ask(question, Risk.DATA_LOSS)
            has_engine = True
        elif name in required:
            entry.ask("the project calls it required, and the spec lacks it. What is its value?", Risk.FAILURE)
        elif topic and not OPTIONAL_FEATURE.search(name):
            entry.ask(topic, Risk.FAILURE)
        elif app.image and DOCKERFILE.search(entry.source):
            entry.leave_out("the image has it")
        else:
            entry.ask(shared_questions.DEFAULT)
    for entry in (
        entry for name, value in app.env.items() if not value for entry in app.account.used_for(f"env.{name}")
    ):
        entry.ask("it is empty in env. Does the site need a value?", Risk.FAILURE)


def _named(app: FoundApp, texts: ProjectTexts) -> Iterator[tuple[str, str]]:
    """Yield each variable's name with the first file that has it."""
    read = {entry.name: entry.source for entry in app.account.entries if entry.detail == NOT_SET}
    for source, text in texts.served.items():
        for name in (*_matches(READ, text), *(LISTED.findall(text) if SETTINGS.fullmatch(source) else ())):
            read.setdefault(name, source)
    stated = dict[str, str]()
    for source, text in texts.instructions.items():
        in_prose = WITH_PARTS.findall(text) if source in texts.guides else ()
        for name in (*ASSIGNED.findall(text), *_matches(SHOWN, text), *in_prose):
            if name in read or not OF_POSTGRES_IMAGE.fullmatch(name):
                stated.setdefault(name, source)
    # Code may name a variable without the prefix that its library adds.
    endings = {name.partition("_")[2] for name in stated}
    yield from stated.items()
    yield from ((name, source) for name, source in read.items() if name not in stated and name not in endings)


def _required(texts: ProjectTexts) -> Iterator[str]:
    for text in (texts.code | texts.deployment).values():
        yield from _matches(STOPS, re.sub(r"(?m)^[ \t]*#.*", "", text))
    for text in (texts.guides | texts.templates).values():
        for line in filter(SAYS_REQUIRED.search, text.split("\n")):
            yield from WITH_PARTS.findall(line)[:1]


def _matches(pattern: re.Pattern[str], text: str) -> Iterator[str]:
    return ("".join(groups) for groups in pattern.findall(text))
