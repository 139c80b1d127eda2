"""Prints what an app's effective settings say about development, data, mail and links. Runs in the app's own Python.

Reads Django's settings, or with an argument such as `shop:app` those of Flask and pydantic. Prints no secret.
"""

from __future__ import annotations

import ast
import gc
import json
import os
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from importlib import import_module
from pathlib import Path
from typing import Any, TypedDict

MARK = "colonnade settings: "
"""Before the answer, because settings may print too."""
LOCAL_URL = re.compile(r"https?://(localhost|127\.0\.0\.1|0\.0\.0\.0)\b")
SENDS_MAIL = re.compile(rb"send_mail|EmailMessage|EmailMultiAlt|EMAIL_(BACKEND|HOST)|auth\.urls|PasswordReset|allauth")
SQLITE_URL = re.compile(r"sqlite(\+\w+)?:///(?!:memory:).")
OF_WORKERS = re.compile(r"PORT|COLONNADE_\w+")
"""Workers have these variables, and this program does not."""
OF_OTHERS = re.compile(r"site-packages|dist-packages|node_modules|python3\.\d+t?|proc")
SMTP = "django.core.mail.backends.smtp.EmailBackend"


class Effective(TypedDict):
    development: list[str]
    """Settings with their values, such as `DEBUG = True in shop.settings`."""
    mail_backend: str
    mail_host: str
    """Empty unless the app sends mail by SMTP."""
    mail_port: str
    local_links: list[str]
    """Names of settings."""
    sqlite: list[str]
    """Names of the settings that keep a database in a file."""
    unset: list[str]
    """The variables that the app's source names, and that were looked up in vain while the app was imported."""


def of_django(name: str) -> Effective:
    """Imports a Django settings module, and returns what it says about development and mail."""
    values = vars(import_module(name))
    # Django itself uses no URL, and the site's file may have replaced the database that a URL named.
    effective: Effective = {**judged(values), "sqlite": []}
    effective["development"] += hidden_debug(name)
    default = (values.get("DATABASES") or {}).get("default") or {}
    if "sqlite" in str(default.get("ENGINE")):
        effective["sqlite"].append("DATABASES")
    mailer = (values.get("MAILERS") or {}).get("default", {})
    options = mailer.get("OPTIONS", {})
    if any(SENDS_MAIL.search(path.read_bytes()) for path in sources()):
        effective["mail_backend"] = str(mailer.get("BACKEND") or values.get("EMAIL_BACKEND", SMTP))
    if effective["mail_backend"] == SMTP:
        usual_port = 465 if options.get("use_ssl") else 25
        if options.get("use_tls"):
            usual_port = 587
        effective["mail_host"] = str(options.get("host") or values.get("EMAIL_HOST") or "localhost")
        effective["mail_port"] = str(options.get("port") or values.get("EMAIL_PORT") or usual_port)
    return effective


def sources() -> Iterator[Path]:
    """Yields the app's own modules. An image may have its packages, and Python itself, below the same folder."""
    for folder, folders, files in os.walk("."):
        folders[:] = [name for name in folders if not OF_OTHERS.fullmatch(name)]
        paths = (Path(folder, name) for name in files if name.endswith(".py"))
        yield from (path for path in paths if os.access(path, os.R_OK))


def hidden_debug(name: str) -> Iterator[str]:
    """Yields the modules of settings that chose other settings by a true DEBUG, before the site's file reset it."""
    if getattr(sys.modules[name], "DEBUG", False):
        return
    for module in list(sys.modules.values()):
        values = getattr(module, "__dict__", {})
        if values.get("DEBUG") and "INSTALLED_APPS" in values and values.get("__file__"):
            names = (
                node
                for node in ast.walk(ast.parse(Path(values["__file__"]).read_bytes()))
                if isinstance(node, ast.Name)
            )
            if any(node.id == "DEBUG" and isinstance(node.ctx, ast.Load) for node in names):
                yield f"DEBUG = True in {module.__name__}"


def load(target: str) -> Any:
    """Imports the application `module:name`, or makes it with `module:name()`."""
    module, _, path = target.partition(":")
    application: Any = import_module(module)
    for name in path.removesuffix("()").split("."):
        application = getattr(application, name)
    return application() if path.endswith("()") else application


def of_application() -> Effective:
    """Returns what the settings of the loaded application say about development and mail."""
    values: dict[str, Any] = {}
    # The target may be a wrapper around the framework's object.
    for candidate in gc.get_objects():
        classes = {base.__name__ for base in type(candidate).__mro__}
        if classes & {"Flask", "Quart"}:
            values |= candidate.config
        elif "Starlette" in classes and candidate.debug:
            values["DEBUG"] = True
        elif "BaseSettings" in classes:
            values |= {name.upper(): value for name, value in vars(candidate).items()}
    effective = judged(values)
    effective["mail_host"] = str(values.get("MAIL_SERVER") or values.get("SMTP_HOST") or "")
    effective["mail_port"] = str(values.get("MAIL_PORT") or values.get("SMTP_PORT") or 25)
    return effective


def judged(values: Mapping[str, Any]) -> Effective:
    """Returns what the settings of every framework show in the same way."""
    development = ["DEBUG = True"] if values.get("DEBUG") is True else []
    links, sqlite = [], []
    for name, value in values.items():
        # isinstance would evaluate Django's lazy objects.
        is_text = type(value) is str or type(value).__name__.endswith("Url")
        if not (is_text and name.isupper()):
            continue
        if re.fullmatch(r"(\w+_)?(ENV|ENVIRONMENT)", name) and str(value).lower() in ("development", "dev", "local"):
            development.append(f"{name} = {value}")
        elif LOCAL_URL.match(str(value)):
            links.append(name)
        elif SQLITE_URL.match(str(value)) and re.fullmatch(r"(SQLALCHEMY_)?(DATABASE|DB)_UR[IL]", name):
            sqlite.append(name)
    return {
        "development": development,
        "mail_backend": "",
        "mail_host": "",
        "mail_port": "",
        "local_links": links,
        "sqlite": sqlite,
        "unset": [],
    }


def watch_variables() -> dict[str, None]:
    """Returns a table that gets the name of each variable that is looked up in vain from now on."""
    missed: dict[str, None] = {}
    kind: Any = type(os.environ)
    look_up = kind.__getitem__

    def watched(environ: object, name: str) -> object:
        try:
            return look_up(environ, name)
        except KeyError:
            missed[os.fsdecode(name)] = None
            raise

    # `get`, `in` and `os.getenv` all come through here.
    kind.__getitem__ = watched
    return missed


def still_unset(missed: Iterable[str]) -> list[str]:
    """Returns the variables that the app's own source names. Libraries look for many variables that no app needs."""
    names = list(missed)
    named = {word.decode() for path in sources() for word in re.findall(rb"""["'](\w+)["']""", path.read_bytes())}
    return [name for name in names if name in named and name not in os.environ]


def main() -> None:
    missed = watch_variables()
    # The module of a Django app names its settings. The variable keeps the application alive.
    _application = None if os.environ.get("DJANGO_SETTINGS_MODULE") else load(sys.argv[1])
    django = os.environ.get("DJANGO_SETTINGS_MODULE")
    effective = of_django(django) if django else of_application()
    effective["unset"] = still_unset(name for name in missed if not OF_WORKERS.fullmatch(name))
    print(f"\n{MARK}{json.dumps(effective)}", flush=True)
    # Threads that the app has started would keep Python running.
    os._exit(0)


if __name__ == "__main__":
    main()
