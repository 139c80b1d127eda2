from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.operations.deploy.build import source_tree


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
