"""`python`, from each file in which a project declares its version."""

import pytest

from tests.init.projects import django, flask, initialised


def requires(text):
    return {"pyproject.toml": f'[project]\nname = "shop"\nrequires-python = "{text}"\ndependencies = ["flask"]\n'}


@pytest.mark.parametrize(
    ("files", "version"),
    [
        ({}, None),
        ({".python-version": "# pyenv\n3.12.4\n3.11\n"}, "3.12"),
        ({".python-version": "cpython@3.14\r\n"}, "3.14"),
        ({".python-version": "3.13.1\n"}, None),
        ({".python-version": "shop-venv\n"}, None),
        ({"runtime.txt": "python-3.11.9"}, "3.11"),
        ({"Pipfile": '[requires]\npython_version = "3.10"\n'}, "3.10"),
        (requires(">=3.9"), None),
        (requires(">=3.14, <4.0"), "3.14"),
        (requires("==3.14.*"), "3.14"),
        (requires(">=3.10,<3.13"), "3.12"),
        (requires("~=3.11.0"), "3.11"),
        (requires(">=3.13.9"), "3.13"),
        (requires("any"), None),
        (requires(">=3.10") | {".python-version": "3.11"}, "3.11"),
        ({"pyproject.toml": '[tool.poetry.dependencies]\npython = "~3.11"\n'}, "3.11"),
        ({"pyproject.toml": '[tool.poetry.dependencies]\npython = "^3.11"\n'}, None),
    ],
)
def test_the_version_satisfies_the_project(tmp_path, files, version):
    result = initialised(tmp_path, flask("flask") | files)
    assert (result.app.get("python"), result.risks) == (version, {})


def test_a_pin_above_the_apps_folder_counts(tmp_path):
    result = initialised(tmp_path, django(folder="src/") | {".python-version": "3.12", "requirements.txt": "django"})
    assert 'python = "3.12"  # from .python-version' in result.text


@pytest.mark.parametrize(
    ("files", "version", "asked"),
    [
        ({"runtime.txt": "python-3.8.10"}, "3.10", "Python 3.8"),
        (requires(">=3.7,<3.10"), "3.13", "Python >=3.7,<3.10"),
        (requires(">=3.12") | {".python-version": "3.11"}, "3.12", "Python 3.11"),
        ({"runtime.txt": "python-3.11.1", ".python-version": "3.12"}, "3.11", "Python 3.12"),
    ],
)
def test_a_pin_that_the_app_does_not_get_is_a_question(tmp_path, files, version, asked):
    result = initialised(tmp_path, flask("flask") | files)
    assert (result.app["python"], result.risks) == (version, {asked: "failure"})
