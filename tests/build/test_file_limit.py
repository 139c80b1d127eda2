from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.build import source_tree
from colonnade.cli.check import check
from colonnade.errors import UserError
from tests.init.projects import write


@pytest.mark.parametrize("rule", ["data/", "data/*"])
def test_too_many_files_are_refused_unless_ignored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rule: str) -> None:
    monkeypatch.setattr(source_tree, "MOST_FILES", 5)
    (tmp_path / "data").mkdir()
    for name in ("app.py", *(f"data/{number}" for number in range(6))):
        (tmp_path / name).touch()
    with pytest.raises(UserError, match="too many files: expected at most 5") as error:
        source_tree.read_source(tmp_path)
    assert "most are in data/" in str(error.value.hint)
    (tmp_path / ".colonnadeignore").write_text(rule)
    assert "app.py" in [member.name for member in source_tree.read_source(tmp_path).members]


def test_check_refuses_the_same_folder(tmp_path, monkeypatch):
    monkeypatch.setattr(source_tree, "MOST_FILES", 5)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    spec = 'name = "a"\ndomain = "a.example.com"\nservers.all.a = "203.0.113.2"\n'
    spec += '[apps.web]\npath = "."\nwsgi = "app:app"\n'
    files = {"app.py": "app = 1", "colonnade.toml": spec} | {f"data/{number}": "" for number in range(6)}
    path = write(tmp_path / "shop", files)
    with pytest.raises(UserError, match="too many files: expected at most 5"):
        check(path)
    path.write_text(f'{spec}uploads = "data"\n')
    check(path)
