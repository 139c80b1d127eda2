"""Two apps on one server, each with conda-forge's build of another Python."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.lab.conftest import example
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

SPEC = """
domain = "old.example.com"
servers.all.a = "10.0.0.11"

[apps.new]
path = "app"
wsgi = "facts:app"
server = "gunicorn"
host = "new.example.com"
python = "3.15"
writable = ["cache"]
uploads = { path = "media", url = "/media/", public = "images" }
env = { FILES = "${UPLOADS}", DJANGO_SETTINGS_MODULE = "settings" }
database.schemas = ["queue"]
workers = 1
canary = 0

[apps.old]
path = "app"
wsgi = "facts:app"
python = "3.11"
writable = ["cache", "var/logs"]
static = "static"
collect = "python -m facts >collected.json"
migrate = "python3 -c 'import sys; assert sys.version_info < (3, 15)' >var/logs/migration"
jobs.version = { command = "touch cache/job && python -V", at = "yearly" }
workers = 1
canary = 0
"""
FACTS = """
import bz2, ctypes, datetime, hashlib, json, lzma, os, readline, sqlite3, ssl, sys, uuid, zlib, zoneinfo
import markupsafe._speedups

def facts():
    summer = datetime.datetime(2030, 7, 1, tzinfo=zoneinfo.ZoneInfo("Europe/Berlin"))
    return {
        "python": "%d.%d" % sys.version_info[:2],
        "is_own": "/layers/" in os.path.realpath(sys.executable),
        "offset": summer.strftime("%z"),
        "authorities": os.path.realpath(ssl.get_default_verify_paths().capath),
        "is_compiled": all(os.path.exists(module.__spec__.cached) for module in (json, markupsafe)),
    }

def app(environ, start_response):
    start_response("200 OK", [])
    if environ["PATH_INFO"] == "/write":
        with open("cache/first", "a") as file:
            file.write("+")
        return [open("cache/first", "rb").read()]
    text = open("collected.json").read() if "collected" in environ["PATH_INFO"] else json.dumps(facts())
    return [text.encode()]

if __name__ == "__main__":
    print(json.dumps(facts()))
"""
EXPECTED = {"is_own": True, "offset": "+0200", "authorities": "/etc/ssl/certs", "is_compiled": True}


def two_apps(site: LabSite) -> None:
    site.spec.write_text(f'name = "{site.name}"{SPEC}')
    (folder := site.spec.with_name("app")).mkdir()
    (folder / "settings.py").write_text("EMAIL_HOST, EMAIL_PORT = 'smtp.example.com', 2525")
    for name in ("cache", "static"):
        (folder / name).mkdir()
        (folder / name / "first").write_text("shipped")
    (folder / "facts.py").write_text(FACTS)
    (folder / "requirements.txt").write_text("markupsafe==3.0.4\n")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with example("trio", tmp_path_factory, two_apps) as site:
        yield site


def facts(site: LabSite, app: str, path: str = "/") -> dict[str, object]:
    return json.loads(asked(site, f"{app}.example.com", path)[2])


def test_each_app_runs_on_its_python_with_debians_time_zones_and_authorities(site: LabSite) -> None:
    assert facts(site, "new") == {**EXPECTED, "python": "3.15"}
    assert facts(site, "old") == facts(site, "old", "/collected") == {**EXPECTED, "python": "3.11"}


def test_commands_and_jobs_have_that_python(site: LabSite) -> None:
    assert site.run("exec", "-e", "lab", "--app", "new", "--", "python", "-V").stdout.startswith("Python 3.15.")
    assert site.run("exec", "-e", "lab", "--app", "new", "--", "gunicorn", "--version").stdout.startswith("gunicorn")
    assert "Python 3.11." in site.run("run-once", "version", "-e", "lab", "--app", "old").stdout


def in_app(site: LabSite, script: str) -> str:
    return site.run("exec", "-e", "lab", "--app", "new", "--", "sh", "-ec", script).stdout


def test_only_the_apps_python_has_its_packages_and_all_know_older_time_zones(site: LabSite) -> None:
    script = """env -i $(which python) -c 'import facts, zoneinfo; zoneinfo.ZoneInfo("Asia/Calcutta")'
        TERM=xterm-256color python -c 'import curses; curses.setupterm()'
        /usr/bin/python3 -c 'import gunicorn' 2>/dev/null || TZ=US/Eastern date -d @0 +%Z"""
    assert in_app(site, script) == "EST\n"


def test_each_program_changes_its_own_copy_of_a_writable_folder(site: LabSite) -> None:
    for app in ("new", "old"):
        assert [asked(site, f"{app}.example.com", "/write")[2] for _ in range(2)] == ["shipped+", "shipped++"]
    assert in_app(site, "echo ! >>cache/first; touch other 2>/dev/null || cat cache/first") == "shipped!\n"


def test_only_the_public_part_of_the_uploads_is_served(site: LabSite) -> None:
    in_app(site, 'cd "$FILES"; mkdir images; printf picture >images/a; printf invoice >b')
    assert asked(site, "new.example.com", "/media/a")[2] == "picture"
    for path in ("/media/b", "/media/..%2fb", "/media/%252e%252e/b", "/media/..%252fb", "/-/uploads/b"):
        assert "invoice" not in asked(site, "new.example.com", path)[2]


def test_the_app_owns_its_schema(site: LabSite) -> None:
    statement = "CREATE TABLE queue.jobs AS SELECT now() AT TIME ZONE 'Europe/Kiev'"
    assert "SELECT 1" in site.run("psql", "-e", "lab", "--app", "new", "--", "-c", statement).stdout


def test_visitors_write_nothing_to_the_daemons_journal(site: LabSite) -> None:
    assert asked(site, "old.example.com", "/static/not-there")[0] == 404
    read = "journalctl -q -u haproxy -u nginx -o with-unit"
    until(lambda: on(site, "a", f"{read} --namespace=requests").count("not-there") > 0, "the request is not logged", 30)
    assert "not-there" not in on(site, "a", read)
    assert "old.example.com/static/not-there" in site.run("logs", "-e", "lab", "--unit", "haproxy").stdout


def test_doctor_reads_the_effective_settings(site: LabSite) -> None:
    assert "mail goes to smtp.example.com:2525" in site.run("doctor", "-e", "lab", "-o", "json", check=False).stdout


def test_doctor_names_an_old_build(site: LabSite) -> None:
    def problems() -> list[str]:
        findings = json.loads(site.run("doctor", "-e", "lab", "-o", "json", check=False).stdout)["findings"]
        return [finding["problem"] for finding in findings if "the Python of" in finding["problem"]]

    assert problems() == []
    on(
        site,
        "a",
        """sed -i 's/"python": "[^"]*"/"python": "3.15.0"/' /srv/colonnade/new/current/python/versions.json""",
    )
    (problem,) = problems()
    assert problem.startswith("the Python of new is an old build: python 3.15.0 (now 3.15.")


def test_a_deploy_changes_the_python_and_a_rollback_brings_it_back(site: LabSite) -> None:
    site.spec.write_text(site.spec.read_text().replace('python = "3.11"\n', ""))
    assert site.run("plan", "-e", "lab", check=False).returncode == 0
    site.run("deploy", "-e", "lab", "--app", "old")
    assert facts(site, "old") == facts(site, "old", "/collected") == {**EXPECTED, "python": "3.13", "is_own": False}
    site.run("rollback", "-e", "lab", "--app", "old")
    assert facts(site, "old") == facts(site, "old", "/collected") == {**EXPECTED, "python": "3.11"}
    assert facts(site, "new")["python"] == "3.15"
