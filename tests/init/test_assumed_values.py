"""What a spec takes for granted: the contents of an image, paths and addresses."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import NODE, assert_only_faulty_is_asked, compose, django, initialised

Files = dict[str, str]


def image(lines: str) -> Files:
    return {"Dockerfile": f"{NODE['Dockerfile']}{lines}\n"}


CASES: list[tuple[str, str, Files, Files]] = [
    ("ADMIN_PWD", "exposure", image("ENV ADMIN_PWD=admin"), image("ENV ADMIN_NAME=admin")),
]


@pytest.mark.parametrize(("name", "risk", "faulty", "sound"), CASES, ids=[case[0] for case in CASES])
def test_it_is_asked_without_evidence(tmp_path: Path, name: str, risk: str, faulty: Files, sound: Files) -> None:
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)


@pytest.mark.parametrize("stated", ["Host=db;Username=a;Password=hush;", "host=db user=a password=hush dbname=a"])
def test_a_connection_string_with_a_password_is_a_secret(tmp_path: Path, stated: str) -> None:
    result = initialised(tmp_path, compose({"environment": {"STORE": stated}}))
    assert result.app["secrets"] == ["STORE"] and "hush" not in result.text


def test_variables_are_read_through_a_helper(tmp_path: Path) -> None:
    settings = "DEBUG = from_env('DEBUG', '1')\nCELERY_BROKER_URL = from_env('QUEUE', 'a')"
    env = initialised(tmp_path, django(settings)).app["env"]
    assert (env["DEBUG"], env["QUEUE"]) == ("0", "${REDIS_URL}")


def test_django_below_src(tmp_path: Path) -> None:
    files = django("MEDIA_ROOT = env.str('MEDIA_ROOT', TOP / 'files')", folder="src/")
    files["manage.py"] = files.pop("src/manage.py")
    app = initialised(tmp_path, files).app
    assert (app["path"], app["wsgi"], app["uploads"]) == (".", "wiki.wsgi:application", {"path": "files"})
