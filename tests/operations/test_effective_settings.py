"""The real program reads the settings of made-up apps, and its answer is judged."""

import subprocess
import sys

import pytest

from colonnade.design.mail_ports import closed_mail_ports
from colonnade.operations.effective_settings import parsed, problems, program_with
from tests.init.projects import write
from tests.sites import designed

CONSOLE = "'django.core.mail.backends.console.EmailBackend'"
MAILERS = f"MAILERS = {{'default': {{'BACKEND': {CONSOLE}}}}}"


def problems_of(folder, files, *target, **variables):
    write(folder, files)
    program = program_with(variables)
    output = subprocess.check_output([sys.executable, "-", *target], input=program, cwd=folder, env={}, text=True)
    return [f"{text}: {cure}" for text, cure in problems(designed("trio").layout.site, parsed(output))]


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        (f"DEBUG = True\nprint('hello', end='')\n{MAILERS}", []),
        (f"DEBUG = True\nif DEBUG:\n    EMAIL_BACKEND = {CONSOLE}", ["DEBUG = True in shop", "no mail is sent"]),
        (f"{MAILERS}\nINSTALLED_APPS = ['allauth']", ["no mail is sent"]),
        ("INSTALLED_APPS = ['allauth']", ["mail goes to localhost"]),
        ("EMAIL_HOST, EMAIL_PORT = 'smtp.example.com', 587", []),
        (
            "EMAIL_HOST, EMAIL_PORT = 'smtp.example.com', 25",
            ['egress = ["465/tcp", "587/tcp", "25/tcp"] in [firewall]'],
        ),
        ("EMAIL_BACKEND = 'anymail.backends.mailgun.EmailBackend'", []),
        ("ENVIRONMENT, SITE_ROOT = 'local', 'http://localhost:8000'", ["ENVIRONMENT = local", "localhost: SITE_ROOT"]),
    ],
)
def test_djangos_settings(tmp_path, settings, expected):
    files = {"shop.py": f"INSTALLED_APPS = []\n{settings}", "on_site.py": "from shop import *\nDEBUG = False"}
    texts = problems_of(tmp_path, files, DJANGO_SETTINGS_MODULE="on_site")
    assert all(part in text for part, text in zip(expected, texts, strict=True))


def test_the_settings_behind_a_factory_that_starts_a_thread(tmp_path):
    source = """import threading
class BaseSettings: ...
def make():
    threading.Thread(target=threading.Event().wait).start()
    settings = BaseSettings()
    settings.frontend_host = "http://localhost:5173"
    return lambda: settings
"""
    (text,) = problems_of(tmp_path, {"shop.py": source}, "shop:make()")
    assert text.startswith("settings lead to localhost: FRONTEND_HOST")


MODE = """import os, tempfile
class Flask: ...
DEVELOPMENT = {"DEBUG": True, "SQLALCHEMY_DATABASE_URI": os.environ.get("DEV_URL") or "sqlite:///dev.sqlite"}
app = Flask()
app.config = {"default": DEVELOPMENT, "production": {}}[os.getenv("SHOP_CONFIG") or "default"]
tempfile.gettempdir()
"""


def test_a_switch_that_only_the_former_host_had_is_named(tmp_path):
    debug, sqlite = problems_of(tmp_path, {"shop.py": MODE}, "shop:app")
    assert debug.startswith("the app chooses its settings for development: DEBUG = True")
    assert sqlite.startswith("the app keeps its data in a local SQLite file: SQLALCHEMY_DATABASE_URI")
    assert debug.endswith("the app has read, and not found, DEV_URL, SHOP_CONFIG")
    assert problems_of(tmp_path, {}, "shop:app", SHOP_CONFIG="production") == []


def test_djangos_settings_are_found_by_the_module_that_is_served(tmp_path):
    files = {
        "wsgi.py": "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop')\napplication = None",
        "shop.py": "DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3'}}",
    }
    (text,) = problems_of(tmp_path, files, "wsgi:application")
    assert text.startswith("the app keeps its data in a local SQLite file: DATABASES")


def test_a_variable_with_a_closed_port_is_named_without_its_value():
    variables = {"MAIL_PORT": "25", "EMAIL_URL": "smtp+ssl://a:secret@example.com:2525", "PAGES": "25"}
    texts = list(closed_mail_ports(designed("trio").layout.site, variables))
    assert [text.partition(",")[0] for text in texts] == ["MAIL_PORT names port 25", "EMAIL_URL names port 2525"]
    assert "secret" not in str(texts)


def test_pythons_own_library_in_an_image_is_not_the_apps_source(tmp_path):
    library = {"usr/local/lib/python3.13/tempfile.py": "names = ('TMPDIR', 'TEMP', 'TMP')"}
    debug, _ = problems_of(tmp_path, {"shop.py": MODE} | library, "shop:app")
    assert debug.endswith("the app has read, and not found, DEV_URL, SHOP_CONFIG")
