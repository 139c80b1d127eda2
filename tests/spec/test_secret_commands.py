"""Secrets whose values come from commands."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.operations.operator import refuse
from colonnade.spec import Loaded
from colonnade.spec.secrets.commands import pull_secrets
from colonnade.spec.secrets.store import list_names, read_vault
from tests.spec.conftest import ALL, APP, HEAD, Loads


def with_commands(loads: Loads, second: str = "echo two") -> Loaded:
    commands = f"[secrets]\nONE = {{ command = 'cat vault' }}\nTWO = {{ command = '''{second} ''' }}\n"
    return loads(f'{HEAD}{ALL}{APP}secrets = ["ONE"]\n{commands}')


def test_only_a_new_value_changes_the_file(loads: Loads, tmp_path: Path) -> None:
    loaded = with_commands(loads)
    (tmp_path / "vault").write_text("line\nline\n")
    with pytest.raises(UserError, match="try: colonnade secrets pull ONE"):
        read_vault(loaded, datetime.now(UTC))
    assert pull_secrets(loaded, (), refuse) == {"ONE": True, "TWO": True}
    assert read_vault(loaded, datetime.now(UTC)).value("ONE") == "line\nline"
    sealed = loaded.secrets_path.read_bytes()
    assert pull_secrets(loaded, (), refuse) == {"ONE": False, "TWO": False}
    assert loaded.secrets_path.read_bytes() == sealed
    (tmp_path / "vault").write_text("new")
    assert pull_secrets(loaded, ["ONE"], refuse) == {"ONE": True}


@pytest.mark.parametrize(
    ("command", "problem"),
    [("cat vault; exit 3", "status 3"), ("true", "empty"), (r"printf '\377'", "not UTF-8"), (r"printf 'a\0'", "zero")],
)
def test_a_command_that_fails_changes_no_secret(loads: Loads, tmp_path: Path, command: str, problem: str) -> None:
    loaded = with_commands(loads, command)
    (tmp_path / "vault").write_text("s3cret")
    with pytest.raises(UserError, match=rf"secrets\.TWO\.command: .*{problem}") as caught:
        pull_secrets(loaded, (), refuse)
    assert "s3cret" not in str(caught.value)
    assert list_names(loaded) == ()


def test_a_name_without_a_command_is_refused(loads: Loads) -> None:
    with pytest.raises(UserError, match="no command for THREE"):
        pull_secrets(with_commands(loads), ["THREE"], refuse)


def test_line_ends_of_windows_are_not_a_part_of_the_value(loads: Loads, tmp_path: Path) -> None:
    loaded = with_commands(loads)
    (tmp_path / "vault").write_bytes(b"line\r\nline\r\n")
    pull_secrets(loaded, ["ONE"], refuse)
    assert read_vault(loaded, datetime.now(UTC)).value("ONE") == "line\nline"
