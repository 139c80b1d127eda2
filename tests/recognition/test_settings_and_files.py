"""Settings that the site replaces, and those that are in files."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.recognition.projects import FLASK, NODE, django, initialised


@pytest.mark.parametrize("default", ["wiki.conf", "wiki.conf.base"])
def test_settings_for_production_count_before_a_part_of_them(tmp_path: Path, default: str) -> None:
    files = {
        "manage.py": f"import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', '{default}')",
        "wiki/conf/__init__.py": '"""Settings."""',
        "wiki/conf/base.py": "MEDIA_ROOT = 'media'",
        "wiki/conf/production.py": "from .base import *",
    }
    assert initialised(tmp_path, django() | files).app["uploads"] == {"path": "media"}
    assert "from wiki.conf.production import" in (tmp_path / "colonnade_settings.py").read_text()
