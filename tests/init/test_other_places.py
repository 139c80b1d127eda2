"""What a project states in a place or a form other than the usual one, each beside a like project that does not."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import NODE, compose, django, initialised

Files = dict[str, str]

PAIRS: dict[str, tuple[Files, Files]] = {
    "crontab.yml": (NODE | {"crontab.yml": "jobs: []"}, NODE | {"crontab.test.yml": "jobs: []"}),
    "DJANGO_SETTINGS_MODULE": (
        django() | {"wiki/settings.py": "from .dev import *", "wiki/dev.py": "ROOT_URLCONF = 1"},
        django(),
    ),
}


@pytest.mark.parametrize("name", PAIRS)
def test_only_the_project_that_states_it_is_asked(tmp_path: Path, name: str) -> None:
    stating, other = PAIRS[name]
    assert name in initialised(tmp_path / "stating", stating).risks
    assert name not in initialised(tmp_path / "other", other).risks


def test_the_compose_file_of_browser_tests_is_not_the_deployment(tmp_path: Path) -> None:
    text = "services:\n  db: {image: postgres}\n  web: {build: .., command: /bin/bash}"
    assert "command" not in initialised(tmp_path, NODE | {"playwright/compose.yml": text}).app


def test_a_volume_of_two_files_blocks_once(tmp_path: Path) -> None:
    files = compose({"volumes": ["kept:/data"]}) | {"Dockerfile": "FROM a\nVOLUME /data"}
    assert initialised(tmp_path, files).text.count("# UNANSWERED:") == 1
