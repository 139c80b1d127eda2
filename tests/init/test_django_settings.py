"""The settings that `init` writes, in a real Django on loopback."""

import http.client
import os
import runpy
import subprocess
import sys
from contextlib import closing, contextmanager
from dataclasses import replace
from types import SimpleNamespace

import pytest
import uv

from colonnade.components.app.environment import environment
from colonnade.components.shared.postgres.clients import Client
from colonnade.design import lay_out
from colonnade.init.python.django_settings import TEXT
from colonnade.spec import load
from tests.init.projects import django, initialised
from tests.sites import VAULT

DJANGO = "django==5.2.9"
SETTINGS = """
MIDDLEWARE = ["django.contrib.sessions.middleware.SessionMiddleware", "django.middleware.csrf.CsrfViewMiddleware"]
MIDDLEWARE += ["django.middleware.common.CommonMiddleware"]
SESSION_ENGINE = "django.contrib.sessions.backends.signed_cookies"
"""
QUIET_LOGGING = """
LOGGING = {"version": 1, "handlers": {"none": {"class": "logging.NullHandler"}},
           "loggers": {"django": {"handlers": ["none"], "propagate": False}}}
"""
URLS = """
from django.http import HttpResponse
from django.middleware.csrf import get_token
from django.urls import path

def form(request):
    request.session["seen"] = True
    return HttpResponse(get_token(request))

urlpatterns = [path("", form), path("broken", lambda request: 1 / 0)]
"""
SERVE = """
from wsgiref.simple_server import make_server
import colonnade_settings
from django.core.wsgi import get_wsgi_application

colonnade_settings.DATABASES = {}
server = make_server("127.0.0.1", 0, get_wsgi_application())
print(server.server_port, flush=True)
server.serve_forever()
"""


def site_with_three_hosts(folder, settings):
    text = initialised(folder, django(settings, URLS)).text
    hosts = 'host = ["shop.example.com", "shop.example.org", "*.shop.example.net"]'
    (folder / "colonnade.toml").write_text(text.replace("[apps.web]\n", f"[apps.web]\n{hosts}\n"))
    return load(folder / "colonnade.toml").site


@contextmanager
def serving(site, log):
    """Yield the port of a Django that has the variables of the site's workers."""
    (app,) = site.apps
    variables = [f"{name}={value}" for name, value in environment(lay_out(site, VAULT, {}), app)]
    command = [uv.find_uv_bin(), "tool", "run", "--from", DJANGO, "env", *variables, "python", "-c", SERVE]
    with (
        log.open("w") as errors,
        subprocess.Popen(command, cwd=app.path, stdout=subprocess.PIPE, stderr=errors) as process,
    ):
        try:
            port = process.stdout.readline()
            assert port, log.read_text()
            yield int(port)
        finally:
            process.terminate()


def get(port, host, path="/"):
    with closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", path, headers={"Host": host, "X-Forwarded-Proto": "https"})
        return connection.getresponse()


def assert_django_works(site, log):
    with serving(site, log) as port:
        hosts = ("shop.example.com", "shop.example.org", "ada.shop.example.net", "other.example.com")
        assert [get(port, host).status for host in hosts] == [200, 200, 200, 400]
        cookies = get(port, hosts[0]).headers.get_all("Set-Cookie")
        assert ["; Secure" in cookie for cookie in cookies] == [True, True]
        assert get(port, hosts[0], "/broken").status == 500
    assert log.read_text().count("ZeroDivisionError: division by zero") == 1


@pytest.mark.slow
@pytest.mark.parametrize("logging", ["", QUIET_LOGGING], ids=["no LOGGING", "its own LOGGING"])
def test_django_works_as_generated(tmp_path, logging):
    site = site_with_three_hosts(tmp_path, SETTINGS + logging)
    assert_django_works(site, tmp_path / "log")


@pytest.mark.parametrize(
    ("client", "own_variables", "port"),
    [
        (None, (), "5432,6433"),
        (Client.SESSIONS, (), "6433"),
        (Client.MIGRATIONS, (), "6434"),
        (None, (("DATABASE_SOCKET_HOST", "db.example.org"),), "6433"),
        (None, (("DATABASE_NAME", "web_replica"),), "6433"),
    ],
)
def test_only_workers_on_the_sites_primary_take_the_direct_path(tmp_path, monkeypatch, client, own_variables, port):
    site = site_with_three_hosts(tmp_path, SETTINGS)
    app = replace(site.apps[0], env=(*site.apps[0].env, *own_variables))
    monkeypatch.setattr(os, "environ", dict(environment(lay_out(replace(site, apps=(app,)), VAULT, {}), app, client)))
    own = {"default": {"ENGINE": "postgresql", "OPTIONS": {"sslmode": "require", "options": "-c jit=off"}}}
    monkeypatch.setitem(sys.modules, "own", SimpleNamespace(__all__=["DATABASES"], DATABASES=own))
    blanks = dict.fromkeys(("own_key", "static", "static_url", "engine"), "")
    (tmp_path / "site.py").write_text(TEXT.format(settings="own", other_engines="()", **blanks))
    database = runpy.run_path(str(tmp_path / "site.py"))["DATABASES"]["default"]
    assert (database["PORT"], database["OPTIONS"]["options"]) == (port, "-c jit=off")
    assert ("target_session_attrs" in database["OPTIONS"]) == ("," in port)
