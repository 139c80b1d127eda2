"""Values that are right elsewhere and wrong on the site: examples, other hosts, and workarounds for a former host."""

from __future__ import annotations

import re

from colonnade.init.declarations import HOST

PLACEHOLDER = re.compile(
    r"(?i)\b(example|domain)\.(com|org|net|tld)|(your|my)-?(domain|provider)|change[_-]?me|^<[\w -]+>$"
)
HOST_NAME = re.compile(r"[a-z0-9-]*(\.[a-z0-9-]+)*\.[a-z]{2,}|(?!0\.)\d+(\.\d+){3}")
NAMES_CODE = re.compile(r"(MODULE|APP|SETTINGS|CONFIG|CONF|FILE|PATH|DIR|BACKEND|ENGINE|CLASS|VERSION)S?$")
FILE_NAME = re.compile(r"\.(py|js|json|toml|ya?ml|ini|conf|txt|log|html|css|png|jpg|svg|ico|pem)$")
REMAP_SIGTERM = "REMAP_SIGTERM"
"""For Heroku, which sends SIGTERM to all processes of a dyno. Celery then takes SIGTERM for a cold shutdown."""
REMAPS_SIGTERM = re.compile(rf"(?:\bexport +)?\b{REMAP_SIGTERM}=\S*?(?: *(?:;|&&) *| +)")
LOSES_TASKS = "with it, Celery drops its running tasks at each deploy and failover"
UNGUARDED = re.compile(
    r"(?i)(?!\w*(DISABLE|NO)_(DUMMY|FAKE|MOCK|DEV|DEMO))(\w+_)?"
    r"((DUMMY|FAKE|MOCK|DEV|DEMO|AUTO)_(LOGIN|AUTH)|(DISABLE|SKIP|NO|BYPASS)_(AUTH|AUTHENTICATION|CSRF)"
    r"|AUTH_(DISABLED|BYPASS))(_ENABLED)?=(true|1|yes|on)"
)
"""Switches for demos and tests that turn the login off."""
DEBUG = re.compile(r"(?:\w+_)?DEBUG")
OFF = {"true": "false", "True": "False", "TRUE": "FALSE", "yes": "no", "on": "off", "1": "0"}
IN_FILE = re.compile(r"^sqlite|\.(sqlite3?|db)$")
PASSWORD = re.compile(r"(^|_)(PASSWORD|PASSWD|PASS|PWD|SECRET|TOKEN)$")
OWN_KEY = re.compile(r"(\w+_)?((JWT|SESSION|COOKIE|ENCRYPTION|SIGNING|\w*AUTH|APP)_SECRET(_KEY)?|ENCRYPTION_KEY|SALT)")
"""A default for such a key is in the project's source, where everybody with that source can read it."""
ENVIRONMENT = re.compile(r"(^|_)(ENV|ENVIRONMENT)$")


def means_development(name: str, value: str) -> bool:
    return bool(ENVIRONMENT.search(name)) and value.lower() in ("development", "dev", "local", "test")


def is_example(value: str) -> bool:
    return bool(PLACEHOLDER.search(value))


def foreign_host(name: str, value: str) -> str | None:
    """Returns the first host that a value names. A dotted name is a host, unless it names a module or a file."""
    for word in re.findall(r"""[^\s,;"'\[\]]+""", value):
        address = HOST.fullmatch(word.removeprefix("*"))
        if not address:
            continue
        host = address[1]
        if "://" in word and "." in host.strip("."):
            return host
        is_code = NAMES_CODE.search(name.upper()) or FILE_NAME.search(host)
        is_network = re.fullmatch(r"[\d.]+/\d+", word)
        if HOST_NAME.fullmatch(host) and not is_code and not is_network:
            return host
    return None
