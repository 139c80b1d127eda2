"""The file with which a Django project runs on a site: its own settings, and on top what only the site knows."""

from __future__ import annotations

DATABASE = ("DATABASE_HOST", "DATABASE_PORT", "DATABASE_NAME", "DATABASE_USER", "DATABASE_PASSWORD")
"""Variables that the file reads, besides DOMAIN and DOMAINS."""

TEXT = '''"""Settings for the site: those of {settings}, and what only the site knows."""

import os
from pathlib import Path

from {settings} import *  # noqa: F403

DEBUG = False
SECRET_KEY = os.environ["SECRET_KEY"]

# Load balancers end TLS, and pass on the name that the browser asked for.
ALLOWED_HOSTS = [host.removeprefix("*") for host in os.environ["DOMAINS"].split(",")]
CSRF_TRUSTED_ORIGINS = ["https://" + host for host in os.environ["DOMAINS"].split(",")]
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
SESSION_COOKIE_SECURE = True
CSRF_COOKIE_SECURE = True

# Without DEBUG, Django prints no exception of a view. Delete these lines if your own LOGGING prints them too.
LOGGING = globals().get("LOGGING") or {{"version": 1, "disable_existing_loggers": False}}
LOGGING.setdefault("handlers", {{}})["site"] = {{"class": "logging.StreamHandler", "level": "ERROR"}}
_request_logger = LOGGING.setdefault("loggers", {{}}).setdefault("django.request", {{}})
_request_logger["handlers"] = [*_request_logger.get("handlers", ()), "site"]

DATABASES = {{
    "default": {{
        "ENGINE": "{engine}",
        "HOST": os.environ["DATABASE_HOST"],
        "PORT": os.environ["DATABASE_PORT"],
        "NAME": os.environ["DATABASE_NAME"],
        "USER": os.environ["DATABASE_USER"],
        "PASSWORD": os.environ["DATABASE_PASSWORD"],
        # With pool = "transaction" each transaction gets another connection.
        "DISABLE_SERVER_SIDE_CURSORS": True,
    }}
}}

# nginx serves what collectstatic writes there.
STATIC_URL = "/static/"
STATIC_ROOT = Path(__file__).parent / "staticfiles"
'''

UPLOADS = """
# What visitors upload is the same on all app servers.
MEDIA_ROOT = Path(__file__).parent / "{folder}"
"""

OWN_STATIC = """
# Those of nginx, in place of an object store.
STORAGES["staticfiles"] = {{"BACKEND": "django.contrib.staticfiles.storage.StaticFilesStorage"}}  # noqa: F405
"""

WAGTAIL = """
# Wagtail's search index needs this app on PostgreSQL.
INSTALLED_APPS = list(dict.fromkeys([*INSTALLED_APPS, "django.contrib.postgres"]))  # noqa: F405
# Links in mails begin with it.
WAGTAILADMIN_BASE_URL = "https://" + os.environ["DOMAIN"]
"""


def site_settings(
    settings: str, spatial: bool, wagtail: bool, uploads: str | None, url: str | None, static_elsewhere: bool
) -> str:
    """Return the site's settings file for a project whose settings are in this module.

    `spatial`: it stores places on a map. `wagtail`: its pages are in this CMS. `uploads` is its folder for files of
    visitors. `static_elsewhere`: static files are in an object store.
    """
    media = (UPLOADS if uploads else "") + ('MEDIA_URL = "{url}"\n' if url else "")
    text = TEXT + (OWN_STATIC if static_elsewhere else "") + media + (WAGTAIL if wagtail else "")
    return text.format(
        settings=settings,
        folder=uploads,
        url=url,
        engine=f"django.{'contrib.gis.' if spatial else ''}db.backends.{'postgis' if spatial else 'postgresql'}",
    )
