"""Django's effective settings with and without the file that `init` writes: only what the site decides differs."""

import json
import subprocess

import pytest
import uv

from colonnade.components.app.environment import environment
from colonnade.components.shared.postgres.direct import host_names
from colonnade.design import lay_out
from colonnade.spec import load
from tests.init.projects import django, initialised
from tests.sites import VAULT

PACKAGES = ("--from", "django==5.2.9", "--with", "dj-database-url==3.0.1", "--with", "django-environ==0.12.0")
EFFECTIVE = """
import json
from django.conf import settings
from django.db import connections

def leaves(path, value):
    if isinstance(value, dict):
        return [leaf for key, inner in value.items() for leaf in leaves(f"{path}.{key}", inner)]
    return [(path, repr(value))]

connections.settings  # Fills in the defaults of each database.
names = (name for name in dir(settings) if name.isupper() and name != "SETTINGS_MODULE")
print(json.dumps(dict(leaf for name in names for leaf in leaves(name, getattr(settings, name)))))
"""
DIRECT_PATH = (
    *("sslmode", "sslrootcert", "sslcert", "sslkey", "target_session_attrs"),
    *("keepalives_idle", "keepalives_interval", "keepalives_count"),
)
CONNECTION = (
    *("HOST", "PORT", "NAME", "USER", "PASSWORD", "CONN_HEALTH_CHECKS"),
    *(f"OPTIONS.{option}" for option in DIRECT_PATH),
)
OF_THE_SITE = {
    *("DEBUG", "SECRET_KEY", "ALLOWED_HOSTS", "CSRF_TRUSTED_ORIGINS", "STATIC_ROOT"),
    *("SECURE_PROXY_SSL_HEADER", "SESSION_COOKIE_SECURE", "CSRF_COOKIE_SECURE"),
    *(f"DATABASES.default.{key}" for key in CONNECTION),
    *("LOGGING.handlers.site.class", "LOGGING.handlers.site.level", "LOGGING.loggers.django.request.handlers"),
}
"""What may differ in every project."""
COMMON = """
SECRET_KEY, DEBUG, STATIC_URL = "old", True, "/static/"
LOGGING = {"version": 1, "handlers": {"mail": {"class": "django.utils.log.AdminEmailHandler"}},
           "loggers": {"django.request": {"handlers": ["mail"], "level": "ERROR", "propagate": False}}}
CACHES = {"default": {"BACKEND": "django.core.cache.backends.db.DatabaseCache", "LOCATION": "cache", "TIMEOUT": 9}}
"""
SQLITE = """
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": TOP / "db.sqlite3", "ATOMIC_REQUESTS": True,
                         "OPTIONS": {"timeout": 20}}}
"""
ENVIRON = """
import environ
env = environ.Env()
DATABASES = {"default": env.db("DATABASE_URL")}
DATABASES["default"]["ATOMIC_REQUESTS"] = True
DATABASES["default"]["CONN_MAX_AGE"] = env.int("CONN_MAX_AGE", default=60)
MEDIA_ROOT, MEDIA_URL = str(TOP / "media"), "/media/"
STORAGES = {"default": {"BACKEND": "django.core.files.storage.FileSystemStorage"},
            "staticfiles": {"BACKEND": "whitenoise.storage.CompressedManifestStaticFilesStorage"}}
"""
HEROKU = """
import dj_database_url
DATABASES = {"default": dj_database_url.config(conn_max_age=600, conn_health_checks=True, ssl_require=True)}
STATIC_URL, STATIC_ROOT = "/assets/", TOP / "collected"
COMPRESS_ROOT = STATIC_ROOT
"""
TENANTS = """
DATABASES = {
    "default": {"ENGINE": "django_tenants.postgresql_backend", "HOST": "db.example.net", "NAME": "wiki",
                "TIME_ZONE": "Europe/Oslo",
                "OPTIONS": {"sslmode": "verify-full", "options": "-c statement_timeout=5000", "pool": {"max_size": 4}}},
    "reports": {"ENGINE": "django.db.backends.postgresql", "HOST": "reports.example.net", "NAME": "reports",
                "OPTIONS": {"sslmode": "require"}},
}
DATABASES["audit"] = {**DATABASES["default"], "OPTIONS": {"isolation_level": 4}}
CSRF_TRUSTED_ORIGINS = ["https://editor.example.net"]
"""
BUCKET = """
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "wiki"}}
INSTALLED_APPS = ["collectfasta"]
STORAGES = {"default": {"BACKEND": "storages.backends.s3.S3Storage", "OPTIONS": {"location": "media"}},
            "staticfiles": {"BACKEND": "storages.backends.s3.S3ManifestStaticStorage"}}
STATIC_URL, MEDIA_URL = "https://cdn.example.net/static/", "https://cdn.example.net/media/"
"""
REDIS = """
import os
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "wiki"}}
CACHES["site"] = {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}
CACHES["package"] = {**CACHES["site"], "BACKEND": "django_redis.cache.RedisCache",
                     "OPTIONS": {"CLIENT_CLASS": "django_redis.client.DefaultClient"}}
CACHES["tcp"] = {**CACHES["site"], "OPTIONS": {"socket_keepalive": True}}
CACHES["elsewhere"] = {**CACHES["site"], "LOCATION": "redis://cache.example.net/0"}
"""
SHAPES = {
    "Redis": (REDIS, {"CACHES.site.LOCATION", "CACHES.package.LOCATION"}),
    "SQLite": (SQLITE, {"DATABASES.default.ENGINE", "DATABASES.default.OPTIONS.timeout"}),
    "django-environ": (ENVIRON, set()),
    "dj-database-url": (HEROKU, {"COMPRESS_ROOT"}),
    "aliases": (TENANTS, {f"DATABASES.audit.{key}" for key in CONNECTION}),
    "object store": (BUCKET, {"STATIC_URL", "STORAGES.staticfiles.BACKEND", "COLLECTFASTA_ENABLED"}),
}
"""Each with what must differ besides."""


def site_of(folder, settings):
    initialised(folder, django(COMMON + settings))
    return load(folder / "colonnade.toml").site


def effective(site, module):
    """Return each leaf of Django's settings by its path, with the variables of the site's workers."""
    (app,) = site.apps
    variables = dict(environment(lay_out(site, VAULT, {}), app)) | {"DJANGO_SETTINGS_MODULE": module}
    assignments = [f"{name}={value}" for name, value in variables.items()]
    command = [uv.find_uv_bin(), "tool", "run", *PACKAGES, "env", *assignments, "python", "-B", "-c", EFFECTIVE]
    result = subprocess.run(command, cwd=app.path, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


def differences(before, after):
    return {path for path in before.keys() | after.keys() if before.get(path) != after.get(path)}


@pytest.mark.slow
@pytest.mark.parametrize("shape", SHAPES)
def test_only_what_the_site_decides_differs(tmp_path, shape):
    settings, of_shape = SHAPES[shape]
    site = site_of(tmp_path, settings)
    before, after = effective(site, "wiki.settings"), effective(site, "colonnade_settings")
    assert differences(before, after) - OF_THE_SITE == of_shape
    assert after["DATABASES.default.HOST"] == repr(f"{host_names(site)[0]},/run/colonnade-endpoints")
    assert (after["DATABASES.default.NAME"], after["DATABASES.default.OPTIONS.sslmode"]) == ("'web'", "'verify-full'")
    assert after["DATABASES.default.CONN_HEALTH_CHECKS"] == "True"
    assert after["STATIC_URL"] == repr(site.apps[0].static_url)
    assert after["LOGGING.loggers.django.request.handlers"] == "['mail', 'site']"
    assert before["CSRF_TRUSTED_ORIGINS"].strip("[]") in after["CSRF_TRUSTED_ORIGINS"]


@pytest.mark.slow
def test_a_cache_keeps_a_redis_url_that_is_not_the_sites(tmp_path):
    site = site_of(tmp_path, REDIS)
    assert effective(site, "colonnade_settings")["CACHES.site.LOCATION"].startswith("'unix://web:")
    spec, url = tmp_path / "colonnade.toml", "redis://web:other@cache.example.net/0"
    spec.write_text(spec.read_text().replace("[apps.web.env]\n", f'[apps.web.env]\nREDIS_URL = "{url}"\n'))
    assert effective(load(spec).site, "colonnade_settings")["CACHES.site.LOCATION"] == repr(url)


@pytest.mark.slow
def test_a_pool_of_transactions_turns_server_side_cursors_off(tmp_path):
    site_of(tmp_path, ENVIRON)
    spec = tmp_path / "colonnade.toml"
    spec.write_text(spec.read_text() + '[apps.web.database]\npool = "transaction"\n')
    assert effective(load(spec).site, "colonnade_settings")["DATABASES.default.DISABLE_SERVER_SIDE_CURSORS"] == "True"


@pytest.mark.slow
def test_a_key_under_another_name_is_djangos_key(tmp_path):
    site_of(tmp_path, 'SECRET_KEY = os.environ["SECRET"]\n')
    spec = tmp_path / "colonnade.toml"
    spec.write_text(spec.read_text().replace('SECRET = "${SECRET_KEY}"', 'SECRET = "old key"'))
    assert effective(load(spec).site, "colonnade_settings")["SECRET_KEY"] == "'old key'"
