"""The file with which a Django project runs on a site: its own settings, and on top what only the site knows.

The file changes keys of the project's tables. To replace a table would lose the keys that the file does not know.
"""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.init.python.django_files import Settings
from colonnade.init.python.sources import name_of

STATIC = "staticfiles"
OTHER_ENGINES = ("sqlite", "spatialite", "mysql", "mssql", "oracle", "dummy")
"""Words in the name of an engine that is not for PostgreSQL. Other engines, such as django-tenants', are kept."""

TEXT = '''"""Settings for the site: those of {settings}, and what only the site knows."""

import os
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from {settings} import *  # noqa: F403

DEBUG = False
SECRET_KEY = {own_key}os.environ["SECRET_KEY"]

# Load balancers end TLS, and pass on the name that the browser asked for.
ALLOWED_HOSTS = [host.removeprefix("*") for host in os.environ["DOMAINS"].split(",")]
CSRF_TRUSTED_ORIGINS = [origin for origin in globals().get("CSRF_TRUSTED_ORIGINS", ()) if "://" in origin]
CSRF_TRUSTED_ORIGINS += ["https://" + host for host in os.environ["DOMAINS"].split(",")]
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
SESSION_COOKIE_SECURE = True
CSRF_COOKIE_SECURE = True

# Without DEBUG, Django prints no exception of a view. Delete these lines if your own LOGGING prints them too.
LOGGING = globals().get("LOGGING") or {{"version": 1, "disable_existing_loggers": False}}
LOGGING.setdefault("handlers", {{}})["site"] = {{"class": "logging.StreamHandler", "level": "ERROR"}}
_request_logger = LOGGING.setdefault("loggers", {{}}).setdefault("django.request", {{}})
_request_logger["handlers"] = [*_request_logger.get("handlers", ()), "site"]


def _use_site_database(database):
    """Give an entry of DATABASES the site's address and login. Its other keys, such as ATOMIC_REQUESTS, stay."""
    engine = database.get("ENGINE") or "dummy"
    if any(word in engine for word in {other_engines}):
        database["ENGINE"] = "{engine}"
        database.pop("OPTIONS", None)
    for key in ("HOST", "PORT", "NAME", "USER", "PASSWORD"):
        database[key] = os.environ["DATABASE_" + key]
    # A Unix socket costs less processor time than TCP.
    database["HOST"] = os.environ.get("DATABASE_SOCKET_HOST") or database["HOST"]
    # The site does the TLS.
    login = ("service", "passfile", "host", "hostaddr", "port", "dbname", "user", "password", "assume_role")
    for option in list(database.get("OPTIONS", ())):
        if option.startswith(("ssl", "gss", "channel_binding")) or option in login:
            del database["OPTIONS"][option]
    # A failover closes the connections that Django keeps. Without a check, each of them fails one request or task.
    database["CONN_HEALTH_CHECKS"] = True
    # With pool = "transaction" each transaction gets another connection, which lacks the cursors of the last.
    if f":{{database['PORT']}}/" not in os.environ["DATABASE_SESSION_URL"]:
        database["DISABLE_SERVER_SIDE_CURSORS"] = True
    _use_direct_path(database)


def _use_direct_path(database):
    """Let the queries of workers skip the proxy, unless a variable has led the entry to another database."""
    url = urlsplit(os.environ.get("DATABASE_DIRECT_URL", ""))
    options = dict(parse_qsl(url.query))
    if options.get("host", "").endswith("," + database["HOST"]) and url.path == "/" + database["NAME"]:
        database.update({{key: options.pop(key.lower()) for key in ("HOST", "PORT", "USER", "PASSWORD")}})
        database["OPTIONS"] = {{**database.get("OPTIONS", {{}}), **options}}


def _address(database):
    return [database.get(key) for key in ("HOST", "PORT", "NAME")]


# An alias of the default database moves with it. An alias of another database keeps its address.
DATABASES = globals().get("DATABASES", {{}})
_default = _address(DATABASES.setdefault("default", {{}}))
for _database in [database for database in DATABASES.values() if _address(database) == _default]:
    _use_site_database(_database)


def _folder(setting, name):
    """Return a folder beside this file, as a string if the project's own setting is a string. A folder in it stays."""
    path = Path(__file__).parent / name
    if path.resolve() in Path(str(globals().get(setting))).resolve().parents:
        return globals()[setting]
    return str(path) if isinstance(globals().get(setting), str) else path


def _url(setting, path):
    """Return the project's own value if a variable has set it, or if it is a whole URL of this site. Else the path."""
    value = str(globals().get(setting) or "")
    is_of_site = value.startswith("https://" + os.environ["DOMAIN"] + "/")
    return value if is_of_site or (len(value) > 1 and value in os.environ.values()) else path


# nginx serves what collectstatic writes there.
STATIC_URL = _url("STATIC_URL", "{static_url}")
STATIC_ROOT = _folder("STATIC_ROOT", "{static}")
'''

UPLOADS = """
# What visitors upload is the same on all app servers.
MEDIA_ROOT = _folder("MEDIA_ROOT", "{folder}")
"""

CACHE_SOCKET = '''

def _use_cache_socket(cache):
    """Give an entry of CACHES the Unix socket, if the entry has the site's Valkey and no option that may need TCP."""
    address = os.environ.get("REDIS_SOCKET_URL", "")
    login = address.partition("://")[2].partition("@")[0]
    # REDIS_URL itself may be set to another server, or to another database.
    url = os.environ["REDIS_URL"]
    is_of_site = cache.get("LOCATION") == url and url.startswith(f"redis://{login}@") and url.endswith("/0")
    backends = ("django.core.cache.backends.redis.RedisCache", "django_redis.cache.RedisCache")
    options = set(cache.get("OPTIONS") or ()) - {"CLIENT_CLASS", "IGNORE_EXCEPTIONS"}
    if address and is_of_site and cache.get("BACKEND") in backends and not options:
        cache["LOCATION"] = address


for _cache in globals().get("CACHES", {}).values():
    _use_cache_socket(_cache)
'''

WAGTAIL = """
# Wagtail's search index needs this app on PostgreSQL.
INSTALLED_APPS = list(dict.fromkeys([*INSTALLED_APPS, "django.contrib.postgres"]))  # noqa: F405
# Links in mails begin with it.
WAGTAILADMIN_BASE_URL = _url("WAGTAILADMIN_BASE_URL", "https://" + os.environ["DOMAIN"])
"""


def site_settings(settings: str, own: Settings, uploads: str | None, url: str | None) -> str:
    """Returns the site's settings file for a project whose settings are in the module `settings`.

    `uploads` is the folder for the files of visitors, who get those at `url`.
    """
    text = TEXT.format(
        settings=settings,
        other_engines=str(OTHER_ENGINES).replace("'", '"'),
        engine="django.contrib.gis.db.backends.postgis" if own.is_spatial else "django.db.backends.postgresql",
        own_key=f'os.environ.get("{own.key_variable}") or ' if own.key_variable else "",
        static=STATIC,
        static_url=own.static_url,
    )
    moved = ["STATIC_URL", "STATIC_ROOT"]
    if lines := list(_local_static(own)):
        text += "\n# nginx serves the static files, in place of an object store.\n" + "".join(lines)
    if uploads:
        text += UPLOADS.format(folder=uploads)
        moved.append("MEDIA_ROOT")
    if url:
        text += f'MEDIA_URL = _url("MEDIA_URL", "{url}")\n'
        moved.append("MEDIA_URL")
    if copies := [f"{name} = {name_of(value)}\n" for name, value in own.values.items() if name_of(value) in moved]:
        text += "\n# The project's settings copy these values.\n" + "".join(copies)
    return text + (CACHE_SOCKET if own.has_redis_cache else "") + (WAGTAIL if "wagtail" in own.texts else "")


def _local_static(own: Settings) -> Iterator[str]:
    """Yields the lines that keep static files in a folder, if the project sends them to an object store."""
    setting, backend = own.static_storage
    if not backend.startswith("storages."):
        return
    local = f"django.contrib.staticfiles.storage.{'Manifest' if 'Manifest' in backend else ''}StaticFilesStorage"
    if setting == "STORAGES":
        yield f'STORAGES["staticfiles"] = {{"BACKEND": "{local}"}}  # noqa: F405\n'
    else:
        yield f'{setting} = "{local}"\n'
    # These apps replace collectstatic by an upload.
    yield from (f"{name.upper()}_ENABLED = False\n" for name in ("collectfast", "collectfasta") if name in own.texts)
