"""Questions whose answer is in the project."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, compose, django, initialised

STAGES = "FROM node AS front\nRUN apt install -y zip\nFROM python\nRUN apt install -y ffmpeg"


@pytest.mark.parametrize(
    ("name", "files"),
    [
        (".env", compose({"env_file": ".env"}) | {".env.example": "THEME=dark"}),
        ("SIGN_KEY_FILE", NODE | {"README.md": "SIGN_KEY or SIGN_KEY_FILE"}),
        ("CSRF_TRUSTED_ORIGINS", django() | {"README.md": "It sets CSRF_TRUSTED_ORIGINS"}),
        ("zip", django() | {"Dockerfile": STAGES}),
        ("BROWSER_URL", {"app.py": FLASK, "e2e/pages.py": "import os\nos.getenv('BROWSER_URL')"}),
    ],
)
def test_it_is_not_asked(tmp_path: Path, name: str, files: dict[str, str]) -> None:
    assert name not in initialised(tmp_path, files).risks


def test_a_package_of_the_stage_that_runs_is_asked(tmp_path: Path) -> None:
    assert "ffmpeg" in initialised(tmp_path, django() | {"Dockerfile": STAGES}).risks


def test_what_the_image_of_a_python_app_adds_is_one_question(tmp_path: Path) -> None:
    result = initialised(tmp_path, django() | {"Dockerfile": f"{STAGES}\nRUN make build\nCMD warm up"})
    assert (len(result.risks), result.text.count("# open:")) == (3, 1)


def test_a_usual_command_has_a_comment(tmp_path: Path) -> None:
    result = initialised(tmp_path, django("INSTALLED_APPS = ['django_q']"))
    assert ("qcluster\"  # the framework's usual command" in result.text, result.risks) == (True, {})


@pytest.mark.parametrize("file", ["docker/shop.dockerfile", "compose.dokku.yaml"])
def test_a_file_that_the_spec_is_not_made_from_is_compared(tmp_path: Path, file: str) -> None:
    result = initialised(tmp_path, django() | {file: "x: bin/console warm:up"})
    assert (result.state(file), list(result.risks)) == ("left out", ["`bin/console warm:up`"])


def test_a_comment_requires_nothing(tmp_path: Path) -> None:
    text = "services:\n  web:\n    build: .\n    # - THEME=${THEME:?set it}\n"
    assert initialised(tmp_path, NODE | {"compose.yaml": text}).risks["THEME"] == "review"


def test_values_that_look_like_examples_share_a_question(tmp_path: Path) -> None:
    files = compose({"environment": {"SENDER": "a@example.org", "IMAP": "imap.example.org"}})
    assert initialised(tmp_path, files).text.count("may be an example") == 1


@pytest.mark.parametrize(
    ("name", "files"),
    [
        ("PATH", {"app.py": f"{FLASK}os.environ['PATH']"}),
        ("HTTP_200_OK", NODE | {"README.md": "It answers HTTP_200_OK.\nNOTE: it is new"}),
        ("NOTE", NODE | {"README.md": "NOTE: it is new"}),
        ("XDIST_WORKER", {"app.py": FLASK, "conftest.py": "os.getenv('XDIST_WORKER')"}),
        ("`npm run typecheck`", NODE | {"README.md": "npm run typecheck"}),
        (".gitpod.Dockerfile", NODE | {".gitpod.Dockerfile": "FROM node"}),
        ("/usr/local/bundle/gems", compose({"volumes": ["gems:/usr/local/bundle/gems"]})),
        ("/code/app", compose({"volumes": ["./src/app:/code/app"]})),
        ("/code/migrations", compose({"volumes": ["./migrations:/code/migrations"]})),
        (
            "`alembic upgrade head`",
            {"app.py": FLASK, "alembic.ini": "", "Dockerfile": "FROM python\nCMD alembic upgrade head"},
        ),
    ],
)
def test_what_belongs_to_tools_or_is_in_the_spec_is_not_asked(tmp_path: Path, name: str, files: dict[str, str]) -> None:
    assert name not in initialised(tmp_path, files).risks
