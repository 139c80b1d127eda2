"""Which file names an app's requirements, and what it names."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.build import app_servers as servers
from colonnade.build.packages import Site
from colonnade.build.requirements import Requirements, find
from colonnade.build.wheels import DEBIAN_13
from colonnade.errors import UserError
from colonnade.model.app import App
from tests.build.conftest import Write

PROJECT = '[project]\nname = "shop"\nversion = "1"\ndependencies = ["flask>=3"]\n'


def look(folder: Path) -> Requirements:
    return find(folder, folder.parent, "3.13")


def test_none_is_fine(folder: Path, write: Write) -> None:
    assert look(folder) == Requirements("no requirements", None, (), folder, folder)


def test_requirements_before_pyproject(folder: Path, write: Write) -> None:
    write("pyproject.toml", PROJECT)
    assert look(folder).lines == ("flask>=3",)
    write("requirements.txt", "Flask_Login==1 ; python_version > '3'  # why\n\n# only a comment\n")
    assert look(folder).lines == ("Flask_Login==1 ; python_version > '3'",)
    assert look(folder).names == {"flask-login"}


@pytest.mark.parametrize("line", ['-r "base list.txt"', "--requirement='base list.txt'", r"-r base\ list.txt"])
def test_an_included_name_may_be_quoted(folder: Path, write: Write, line: str) -> None:
    write("base list.txt", "flask==3.1.3")
    write("requirements.txt", line)
    assert look(folder).names == {"flask"}


def test_tools_of_developers_are_not_mistaken_for_requirements(folder: Path, write: Write) -> None:
    write("pyproject.toml", PROJECT)
    write("requirements-dev.txt", "pytest\n")
    assert look(folder).origin == "pyproject.toml"


def test_one_file_of_another_name_will_do(folder: Path, write: Write) -> None:
    write("requirements-prod.txt", "flask==3.1.3\n")
    assert look(folder).names == {"flask"}


def test_two_of_them_are_a_question(folder: Path, write: Write) -> None:
    write("requirements-prod.txt")
    write("requirements-dev.txt")
    with pytest.raises(UserError, match=r"cannot choose between requirements-dev\.txt, requirements-prod\.txt"):
        look(folder)


def test_includes_are_followed_constraints_are_no_requirements(folder: Path, write: Write) -> None:
    write("requirements.txt", "-r more/base.txt\n-c limits.txt\n")
    write("more/base.txt", "flask==3.1.3 \\\n    --hash=sha256:00\n-r ../requirements.txt\n")
    write("limits.txt", "granian==2.8.1\n")
    assert look(folder).lines == ("flask==3.1.3      --hash=sha256:00", "-c granian==2.8.1")
    assert look(folder).names == {"flask"}


def test_include_that_is_not_there(folder: Path, write: Write) -> None:
    write("requirements.txt", "-r base.txt\n")
    with pytest.raises(UserError, match=r"base\.txt: there is no such file, and requirements\.txt includes it"):
        look(folder)


def test_broken_project_file(folder: Path, write: Write) -> None:
    write("pyproject.toml", "[project\n")
    with pytest.raises(UserError, match="not TOML"):
        look(folder)


def test_loose_versions_are_named(folder: Path, write: Write) -> None:
    write("requirements.txt", "flask\nvalkey==6.2.0\n./wheels/x-1-py3-none-any.whl\nh11>=0.16\n--prefer-binary\n")
    assert look(folder).loose == ("flask", "h11>=0.16")


def test_own_app_server_wins() -> None:
    app = App("web", Path(), asgi="shop.main:app")
    assert servers.missing_server(app, frozenset()) == servers.PACKAGES["granian"]
    assert servers.missing_server(app, frozenset({"granian", "uvloop"})) == ()


def test_command_brings_its_own_server() -> None:
    assert servers.missing_server(App("web", Path(), command="./serve"), frozenset()) == ()


def test_only_an_exact_version_is_a_pin() -> None:
    loose = ("a==3.*", 'b; os_name == "posix"', "c>=1")
    exact = ("d==1  --hash=sha256:00", "e @ https://example.com/e.zip", "wheels/f-1-py3-none-any.whl")
    assert Requirements("", None, (*loose, *exact)).loose == loose


@pytest.mark.parametrize(
    ("lines", "added"), [("celery\nredis", ("packaging",)), ("celery\nredis\npackaging==24", ()), ("redis", ())]
)
def test_celery_gets_what_its_transport_for_valkey_imports(folder, write, cache, lines, added):
    write("requirements.txt", lines)
    app = App("web", folder, command="true")
    assert Site(app, find(folder, cache, "3.13"), DEBIAN_13, cache).added == added


@pytest.mark.parametrize(
    ("lines", "broker", "added"),
    [
        ("celery", "${REDIS_URL}", ("redis", "packaging")),
        ("celery\nredis==5\npackaging", "${REDIS_URL}", ()),
        ("celery", "amqp://queue.example.com", ()),
    ],
)
def test_celery_gets_a_client_if_the_spec_makes_valkey_its_broker(folder, write, cache, lines, broker, added):
    write("requirements.txt", lines)
    app = App("web", folder, command="true", env=(("CELERY_BROKER_URL", broker),))
    assert Site(app, find(folder, cache, "3.13"), DEBIAN_13, cache).added == added
